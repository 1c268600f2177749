import { CONTROLLER, type Host } from '../declare/host.ts'
import type { Play } from '../declare/play.ts'
import type { Providers } from '../declare/providers.ts'
import type { Reach } from '../declare/resource.ts'
import { asCaravanError, CaravanError } from '../errors.ts'
import type { Emit } from '../events/schema.ts'
import type { Inventory } from '../inventory/read.ts'
import { poll } from '../local/poll.ts'
import { localTransport } from '../remote/local.ts'
import type { Fleet } from '../remote/ssh.ts'
import type { Transport } from '../remote/transport.ts'
import type { SecretsFile } from '../secrets/file.ts'
import type { Entry } from './compile.ts'
import { type Api, countingFetch } from './controller.ts'
import type { ObservedFacts } from './facts.ts'
import type { FactsCache } from './facts-cache.ts'
import type { Planned } from './plan.ts'
import type { Haves } from './probe.ts'

export type RunInput = Readonly<{
  /** The name of the run: what its lease, logs and record are called. */
  id: string
  playbook: string
  inventory: Inventory
  providers?: Providers
  /** Called once, when all hosts are leased and before anything is changed on any of them. */
  beforeApply?: () => Promise<void>
  plays: readonly Play[]
  /** Indices of the plays that `--roles` leaves. */
  selected: ReadonlySet<number>
  hosts: readonly Host[]
  check: boolean
  /** Nothing is changed where a host has left the run by then. Default: the others go on. */
  together?: boolean
  /** How many hosts are worked on at once. */
  forks: number
  /** Seconds to wait for another run that holds a host. */
  lockWait: number
  fleet: Fleet
  cache: FactsCache
  /** The file of the secrets that the selected roles use; established servers keep which one it is. */
  secretsFile?: SecretsFile | undefined
  emit: Emit
  /** Set by `run`: from now on, `emit` removes the secrets within this value. */
  conceal?: (value: unknown) => void
  /** Asks whether the plan shall be applied, or a host's changed one. False: no. */
  approve: (question: 'plan' | 'changed since the plan') => Promise<boolean>
  /** Aborted when the person wants the run to end: what is being applied is finished, and nothing else begins. */
  stop: AbortSignal
}>

/** A host in a run. Only the functions of the run write it. */
export type HostRun = {
  readonly host: Host
  readonly transport: Transport
  /** Of the controller only: how it reaches APIs, and the hosts. */
  readonly api: Api | undefined
  /** What the roles declare for it and was selected. */
  compiled: readonly Entry[]
  /** That, without the cluster resources that another host owns. */
  entries: readonly Entry[]
  haves: Haves
  unchanged: number
  /** What the approved plan changes, by identity. */
  approved: ReadonlyMap<string, Planned>
  /** The index of the last play that began to apply here; -1 before the first. */
  play: number
  touched: boolean
  /** Whether another run applied something since it was observed. */
  stale: boolean
  applied: string
  connection: ObservedFacts['connection']
  changed: number
  failures: CaravanError[]
  readonly seconds: { connect: number; probe: number; apply: number; wait: number }
}

/** `all`: those of the run, once they are made. */
export const newHostRun = (host: Host, fleet: Fleet, all: () => readonly HostRun[]): HostRun => ({
  host,
  ...(host.name === CONTROLLER
    ? { transport: localTransport(), api: { ...countingFetch(), ...reachOf(all) } }
    : { transport: fleet.transport(host), api: undefined }),
  compiled: [],
  entries: [],
  haves: new Map(),
  unchanged: 0,
  approved: new Map(),
  play: -1,
  touched: false,
  stale: false,
  applied: '',
  connection: undefined,
  changed: 0,
  failures: [],
  seconds: { connect: 0, probe: 0, apply: 0, wait: 0 },
})

/** Seconds that a host has to answer over a new connection. */
const TIMEOUT_SECONDS = 10

const reachOf = (all: () => readonly HostRun[]): Reach => ({
  connections: () =>
    all().every(({ api }) => api !== undefined) ? undefined : all().flatMap(({ connection }) => connection ?? []),
  unreachable: async () => {
    const deadline = Date.now() + TIMEOUT_SECONDS * 1000
    const asked = active(all()).filter(({ api }) => api === undefined)
    const answers = asked.map(({ transport }) =>
      poll(deadline, () => transport.run(':', { fresh: true, timeout: TIMEOUT_SECONDS }).catch(() => undefined)),
    )
    const reached = await Promise.all(answers)
    return asked.flatMap(({ host }, index) => (reached[index] === undefined ? [host.name] : []))
  },
})

/** Indices of the selected plays, in the order in which they run. */
export const selectedPlays = ({ selected }: RunInput): readonly number[] => [...selected].sort((a, b) => a - b)

export const active = (hostRuns: readonly HostRun[]): readonly HostRun[] =>
  hostRuns.filter(({ failures }) => failures.length === 0)

/** A host leaves the run; the others go on. */
export const leaveRun = (hostRun: HostRun, thrown: unknown, emit: Emit): void => {
  const error = asCaravanError(thrown).with({ host: hostRun.host.name })
  hostRun.failures.push(error)
  emit({ event: 'error', error: { message: error.message, ...error.details } })
}

/** @throws CaravanError once the person wants the run to end. */
export const refuseStopped = ({ stop }: Pick<RunInput, 'stop'>): void => {
  if (stop.aborted) throw new CaravanError('stopped by you', { hint: 'run it again to resume' })
}

/** Does something with each host that is still in the run, at most `forks` at once; one that throws leaves the run. */
export const eachActive = async (
  hostRuns: readonly HostRun[],
  input: RunInput,
  work: (hostRun: HostRun) => Promise<void>,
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
