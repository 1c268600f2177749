import type { ResourceCheck } from '../declare/health.ts'
import { type Facts, type Host, isController } from '../declare/host.ts'
import type { Reply } from '../declare/inquiry.ts'
import type { Play } from '../declare/play.ts'
import type { Undo } from '../declare/program.ts'
import type { Providers } from '../declare/providers.ts'
import type { Remains } from '../declare/remains.ts'
import type { Effect, Reach, Resource } from '../declare/resource.ts'
import type { Removers } from '../declare/things.ts'
import { asCaravanError, CaravanError } from '../errors.ts'
import type { Emit } from '../events/schema.ts'
import type { Inventory } from '../inventory/read.ts'
import { poll } from '../local/poll.ts'
import { localTransport } from '../remote/local.ts'
import type { Fleet } from '../remote/ssh.ts'
import type { Transport } from '../remote/transport.ts'
import type { SecretsFile } from '../secrets/file.ts'
import type { Origin } from './checkout.ts'
import { type Api, countingFetch } from './controller.ts'
import type { DeclaredThings } from './host-record.ts'
import { type Entry, NO_SITE, type Site } from './observe/compile.ts'
import type { ObservedFacts } from './observe/facts.ts'
import type { FactsCache } from './observe/facts-cache.ts'
import type { InputLinks } from './observe/input-links.ts'
import type { Strain } from './observe/overload.ts'
import type { Haves } from './observe/probe.ts'
import type { Planned } from './plan/plan.ts'
import type { Staying } from './removal/staying.ts'
import { NO_RECORDS, type Records } from './script/records.ts'
import type { LeftUndo } from './script/undos.ts'

export type OwnedFinding = ResourceCheck & Readonly<{ role: string; resource: string }>

/** What a run needs to compare itself with the hosts' records, and to add itself to them. */
export type Recording = Readonly<{
  /** Runs git once. A run without changes does not call it. */
  origin: () => Promise<Origin>
  /** Whether the user wants to take back a change that this checkout has not seen. */
  takesBack: (problem: string) => Promise<boolean>
  /** True: secrets.age may be older than the hosts' records, or missing. */
  replacesSecrets: boolean
  /** True for the steps of a procedure, such as a repair. They do not follow from the code, so only the history has them. */
  isProcedure: boolean
  /** Default: the run does not record what it declares, and removes nothing. */
  removing?: Removing | undefined
}>

/** The playbook and inventory of a run that removes undeclared things. */
export type Removing = Pick<DeclaredThings, 'playbook' | 'call' | 'inventory'> &
  Readonly<{
    /** False: the run has only some of the playbook's roles, so one that is missing need not be deleted. */
    isWhole: boolean
    removers: Removers
    /** Whether the project still has this playbook, inventory and host. */
    exists: (declared: DeclaredThings) => boolean
    /** The keys that the project's other playbooks claim today. Both are by host, and one that is left out loses nothing. */
    claimsOfOthers: (facts: Readonly<Record<string, Facts>>) => Promise<ReadonlyMap<string, ReadonlySet<string>>>
  }>

export type Disposition = NonNullable<Remains['left']> | 'forgotten'

/** A host's things that are no longer declared. See removal/find.ts. */
type Removal = {
  /** By key, for the things that the run does not remove. A thing without an entry stays in the record as it is. */
  readonly dispositions: Map<string, Disposition>
  /** The keys of the things that only their marks show to be Caravan's. */
  marked: readonly string[]
  /** The keys of Caravan's things at the first change. Undefined: the host does not note what the run creates. */
  created?: ReadonlySet<string>
  staying: readonly Staying[]
  due: readonly Readonly<{ remains: Remains; removal: Resource }>[]
  /** Adds those to the declared resources. */
  addTo: (entries: readonly Entry[]) => readonly Entry[]
}

export type RunInput = Readonly<{
  /** The run's name, used for its lease, logs and record. */
  id: string
  playbook: string
  inventory: Inventory
  providers?: Providers
  /** Called once, after all hosts are leased and before the first change. */
  beforeApply?: () => Promise<void>
  plays: readonly Play[]
  /** Indices of the plays that `--roles` selects. */
  selected: ReadonlySet<number>
  hosts: readonly Host[]
  check: boolean
  /** True: change nothing if a host has already left the run. Default: the other hosts continue. */
  together?: boolean
  /**
   * True: a check that fails after a change stops the play, and the change is undone. Default: no check is run, because
   * procedures such as a rotation pass through states that fail some.
   */
  undoes?: boolean | undefined
  /** True: also report what requires no action. */
  verbose?: boolean
  /** Called if the roles declare more with the facts that this run has changed. Default: that is a failure. */
  repeat?: (() => void) | undefined
  /** Whether a check beside the probe failed on this host. An overloaded host then leaves the run. */
  failedBeside?: (host: Host) => boolean
  /** Receives the health of a host's resources, once the host is observed. */
  onFindings?: ((host: Host, findings: readonly OwnedFinding[]) => void) | undefined
  /** Maximum number of hosts to work on in parallel. */
  forks: number
  /** Seconds to wait for another run that holds a host. */
  lockWait: number
  fleet: Fleet
  cache: FactsCache
  /** The secrets file of the selected roles. Each host that gets a secret keeps a record of it. */
  secretsFile?: SecretsFile | undefined
  /** Default: the run ignores the hosts' records. */
  recording?: Recording
  emit: Emit
  /** Set by `run`. After a call, `emit` redacts the secrets in this value. */
  conceal?: (value: unknown) => void
  /** Set by `run`. Removes those secrets from plain data. */
  redact?: <Data>(data: Data) => Data
  /** Prompts the user to approve the plan, or a host's changed plan. `laterChanges`: the lines of a plan's later part. */
  approve: (prompt: 'plan' | 'changed since the plan', laterChanges?: readonly string[]) => Promise<boolean>
  /** Aborted when the user stops the run. Running changes finish, and no new ones start. */
  stop: AbortSignal
}>

/** `name` is that of its records on the host. */
export type NotedChange = Readonly<{ name: string; work: Planned; effect: Exclude<Effect, 'none'> }>

/** `scripts` is undefined after an opt-out. `hasWorked`: it passed its own checks before the change. */
export type NotedProgram = Readonly<{ name: string; entry: Entry; scripts: Undo | undefined; hasWorked: boolean }>

/** What has happened since the host's checks last passed. See undo/journal.ts. */
type Journal = {
  /** These four are by identity. */
  readonly changes: Map<string, NotedChange>
  readonly programs: Map<string, NotedProgram>
  readonly begun: Set<string>
  readonly finished: Set<string>
  /** The number of all changes that were noted. */
  count: number
  /** The number of changes of data that the run has made here. */
  dataChanges: number
  /** The keys of the checks that passed at that point, and that a later play must fix. */
  owed: ReadonlySet<string>
  /** Whether a new login worked before the first change. Undefined: it was not tried. */
  hadLogin?: Promise<boolean>
  /** `open`: the host has a change that the run has yet to confirm. `cut off`: the run waits for it to go back. */
  state: 'closed' | 'open' | 'cut off'
  /** Whether the host takes that change back by itself. */
  isGuarded: boolean
  /** When a program last ended a reload or restart, in milliseconds since the epoch. */
  renewedAt: number
  /** The unconfirmed changes of other runs. */
  left: readonly LeftUndo[]
  /** The programs that did not run when the host was first observed, by `thingOf`. */
  stoppedAtStart: ReadonlySet<string>
}

/** The state of plays that are applied in parts, as those of imported roles are. See apply/parts.ts. */
type Parts = {
  /** The replies from which `compiled` was declared, by inquiry. */
  replies: Map<string, Reply>
  /** Renews `compiled` and `entries` after a change of `replies`. */
  declareAgain: () => void
  /** The identities of the resources whose place the apply has passed. */
  readonly passed: Set<string>
  /** The identities of the resources that are planned anew after a part. */
  readonly replanned: Set<string>
}

/** A host's state in a run. Only the run's functions modify it. */
export type HostRun = {
  readonly host: Host
  readonly transport: Transport
  /** Only for the controller: its access to APIs and hosts. */
  readonly api: Api | undefined
  /** The resources that the selected roles declare for this host. */
  compiled: readonly Entry[]
  site: Site
  readonly removal: Removal
  /** `compiled` without the cluster resources that another host owns. */
  entries: readonly Entry[]
  /** The facts from which `compiled` was declared, by host. */
  usedFacts: ReadonlyMap<string, Facts>
  readonly parts: Parts
  /** Its facts after the run's changes. */
  latestFacts?: Facts
  /** Whether a run has changed it before. */
  isManaged: boolean
  /** Its records of earlier runs. */
  records: Records
  /** When this run added itself to those, in ISO 8601. */
  recordedAt?: string
  /** The targets of the links among the files that facts and probes read. */
  linkedInputs?: readonly string[]
  /** The undeclared links that its resources were compiled with. */
  compiledLinks?: InputLinks
  haves: Haves
  /** The observations of the checks after the run's last change. After a change of files alone, they have the final probe. */
  finalLook?: Haves | undefined
  unchanged: number
  /** The approved changes, by identity. */
  approved: ReadonlyMap<string, Planned>
  /** The indices of the plays that began to apply here. */
  readonly begun: Set<number>
  /** The indices of the plays whose packages an earlier play installs here. */
  readonly early: Set<number>
  readonly undo: Journal
  /** The changes that were made. */
  readonly made: Planned[]
  /** The identities of those that went back. */
  readonly undone: Set<string>
  touched: boolean
  /** Whether another run applied changes after this host was observed. */
  stale: boolean
  applied: string
  connection: ObservedFacts['connection']
  /** Set if the host was overloaded during its first probe. */
  overload?: Strain
  changed: number
  failures: CaravanError[]
  readonly seconds: { connect: number; probe: number; apply: number; wait: number }
}

/** `hostRuns` returns the run's hosts once they are all created. */
export const newHostRun = (host: Host, fleet: Fleet, hostRuns: () => readonly HostRun[]): HostRun => ({
  host,
  ...(isController(host)
    ? { transport: localTransport(), api: { ...countingFetch(), ...reachOf(hostRuns) } }
    : { transport: fleet.transport(host), api: undefined }),
  compiled: [],
  site: NO_SITE,
  removal: { dispositions: new Map(), marked: [], staying: [], due: [], addTo: (entries) => entries },
  entries: [],
  usedFacts: new Map(),
  parts: { replies: new Map(), declareAgain: () => {}, passed: new Set(), replanned: new Set() },
  isManaged: false,
  records: NO_RECORDS,
  haves: new Map(),
  unchanged: 0,
  approved: new Map(),
  begun: new Set(),
  early: new Set(),
  undo: newJournal(),
  made: [],
  undone: new Set(),
  touched: false,
  stale: false,
  applied: '',
  connection: undefined,
  changed: 0,
  failures: [],
  seconds: { connect: 0, probe: 0, apply: 0, wait: 0 },
})

const newJournal = (): Journal => ({
  changes: new Map(),
  programs: new Map(),
  begun: new Set(),
  finished: new Set(),
  count: 0,
  dataChanges: 0,
  owed: new Set(),
  state: 'closed',
  isGuarded: false,
  renewedAt: 0,
  left: [],
  stoppedAtStart: new Set(),
})

/** Timeout for a host to respond over a new connection. */
const TIMEOUT_SECONDS = 10

const reachOf = (hostRuns: () => readonly HostRun[]): Reach => ({
  connections: () =>
    hostRuns().every(({ api }) => api !== undefined)
      ? undefined
      : hostRuns().flatMap(({ connection }) => connection ?? []),
  unreachable: async () => {
    const deadline = Date.now() + TIMEOUT_SECONDS * 1000
    const connected = active(hostRuns()).filter(({ api }) => api === undefined)
    const attempts = connected.map(({ transport }) =>
      poll(deadline, () => transport.run(':', { fresh: true, timeout: TIMEOUT_SECONDS }).catch(() => undefined)),
    )
    const reached = await Promise.all(attempts)
    return connected.flatMap(({ host }, index) => (reached[index] === undefined ? [host.name] : []))
  },
})

/** Indices of the selected plays, in the order of the playbook. */
export const selectedPlays = ({ selected }: Pick<RunInput, 'selected'>): readonly number[] =>
  [...selected].sort((a, b) => a - b)

export const active = (hostRuns: readonly HostRun[]): readonly HostRun[] =>
  hostRuns.filter(({ failures }) => failures.length === 0)

/** Whether this run or another one has changed the host since the plan. */
export const isOutdated = ({ touched, stale }: HostRun): boolean => touched || stale

/** Removes a failed host from the run. The other hosts continue. */
export const leaveRun = (hostRun: HostRun, thrown: unknown, emit: Emit): void => {
  const error = asCaravanError(thrown).with({ host: hostRun.host.name })
  hostRun.failures.push(error)
  emit({ event: 'error', error: { message: error.message, ...error.details } })
}

/** @throws CaravanError if the user has stopped the run */
export const refuseStopped = ({ stop }: Pick<RunInput, 'stop'>): void => {
  if (stop.aborted) throw new CaravanError('stopped by you', { hint: 'run it again to resume' })
}

/** Runs `work` on each active host, at most `forks` at once. A host leaves the run if `work` throws. */
export const eachActive = async (
  hostRuns: readonly HostRun[],
  input: RunInput,
  work: (hostRun: HostRun) => Promise<unknown>,
): Promise<void> => {
  const queue = [...active(hostRuns)]
  const worker = async (): Promise<void> => {
    for (let hostRun = queue.shift(); hostRun !== undefined; hostRun = queue.shift()) {
      try {
        refuseStopped(input)
        await work(hostRun)
      } catch (error) {
        leaveRun(hostRun, error, input.emit)
      }
    }
  }
  await Promise.all(Array.from({ length: Math.min(input.forks, queue.length) }, worker))
}
