import { DeclarationError } from '../errors.ts'
import { callSiteLater } from '../text/call-site.ts'
import { amended } from './amended.ts'
import type { DeadMan } from './dead-man.ts'

/** One property that differs. `from` and `to` are for people; `diff` holds whole texts to show as a unified diff. */
export type Change = Readonly<{
  property: string
  from: string
  to: string
  diff?: Readonly<{ from: string; to: string }>
}>

/** One thing on a host, the state that it should have, and the source line that declared it. */
// biome-ignore lint/suspicious/noExplicitAny: a list of resources holds types with different wants
export type Resource<Want = any> = Readonly<{
  // biome-ignore lint/suspicious/noExplicitAny: and with different haves
  type: ResourceType<Want, any>
  id: string
  want: Want
  /** `file:line`, relative to the project. */
  at: string
  /** One thing of the whole cluster: of all hosts that declare it, one owns it. See `onOne`. */
  one?: true
  /** The switch that undoes the change when it cuts us off. See `underDeadMan`. */
  deadMan?: DeadMan
}>

/** The observer itself is missing or does not answer (no `docker`, an API that is down). Absence is *not* unknown. */
export class Unknown {
  /** Why, as it goes on after `cannot be observed: `; it may be the host's own words. */
  readonly why: string
  /** The path of a directory that users other than root can change, where that is the reason. */
  readonly directory: string | undefined
  // so that nothing else looks like one
  readonly #unknown = true

  constructor(why: string, directory?: string) {
    this.why = why
    this.directory = directory
  }

  static is(have: unknown): have is Unknown {
    return typeof have === 'object' && have !== null && #unknown in have
  }
}

/** What was observed: a have for each resource, in their order. */
export type Observed<Have> = readonly (Have | Unknown)[]

/** What the plan of one host says already when a type is asked for a resource's changes. */
export type PlanSoFar = Readonly<{
  /** Whether this resource changes, in this play or an earlier one, in more than what its type's `restartIgnores` names. */
  triggersRestart: (resource: Resource) => boolean
  /** Nothing changes before it in this run: what is missing now will be missing when it is applied. */
  nothingBefore?: boolean
}>

/** A path at which `apply` writes as root, and what is there afterwards. */
export type Written = Readonly<{
  /** With a final `/`: files are put into this directory. */
  path: string
  /** `a mount`: what is there now is hidden. `as it is`: nothing is written, but a link on the way would lead elsewhere. */
  becomes: 'a file' | 'a directory' | 'a mount' | 'nothing' | 'as it is'
  /** True: directories that are missing above it are made. */
  parents?: boolean
}>

/** What an apply fragment is made from. */
export type ApplyInput<Want, Have> = Readonly<{
  id: string
  want: Want
  have: Have | Unknown
  /** What the plan decided; apply obeys it and does not decide again. Empty for a wait that is evaluated once more. */
  changes: readonly Change[]
  /** Puts content on the host before the script runs; gives the path there. For what is too large for a script. */
  upload: (content: Uint8Array) => Promise<string>
}>

/** How this computer reaches the hosts of the run, for what might cut it off. */
export type Reach = Readonly<{
  /** SSH connections as the hosts see them. Undefined: no host takes part in the run. */
  connections: () => readonly Readonly<{ from: string; to: string; port: number }>[] | undefined
  /** The names of hosts that cannot be reached over a new connection any more. */
  unreachable: () => Promise<readonly string[]>
}>

/** How things behind a vendor's API are observed and changed, on the controller. `fetch` counts the requests. */
export type ApiAccess<Want, Have> = Readonly<{
  /** Reads only. What does not answer is an `Unknown` that says why, or an error. */
  observe: (all: readonly Resource<Want>[], fetch: typeof globalThis.fetch, reach: Reach) => Promise<Observed<Have>>
  /** Convergent, as `apply` is. @throws ApplyError */
  change: (input: Omit<ApplyInput<Want, Have>, 'upload'>, fetch: typeof globalThis.fetch, reach: Reach) => Promise<void>
}>

/**
 * How things of one kind are observed, compared and changed.
 *
 * A fragment is text for POSIX `sh` (dash): it runs in a subshell of its own with stdin from /dev/null. Every value in
 * it is quoted by `quote` of core/remote/shell.ts. Ids may hold spaces, quotes, newlines and `$()`.
 */
export type ResourceType<Want, Have> = Readonly<{
  /** The word that people see, such as `file`. */
  name: string
  /** What two resources must not share on one host. Default: `name:id`. For anything at a path: `path:<path>`. */
  identity?: (id: string) => string
  /** The identity of the whole that this is one part of: parts share it, but a resource that owns the whole is a conflict. */
  partOf?: (id: string) => string
  /** One read-only fragment for all of them. It must not write or hang: slow programs run under `timeout`. */
  probe: (all: readonly Resource<Want>[]) => string
  /** Understands the fragment's stdout. @throws ProbeError when it is not what the fragment prints. */
  parse: (output: string, all: readonly Resource<Want>[]) => Observed<Have>
  /** What differs, in the order in which it is changed. Empty: nothing to do. */
  diff: (want: Want, have: Have, plan: PlanSoFar) => readonly Change[]
  /**
   * A fragment in which the program that reads the thing judges what `apply` would write. It fails with the reason on its last
   * line, and writes only below `$CARAVAN_RUN_DIRECTORY`. It runs once the plan is known, before anything is changed.
   * Undefined: no program judges it.
   */
  judge?: (input: Omit<ApplyInput<Want, Have>, 'upload'>) => string | undefined
  /**
   * A fragment that fills a cache for `apply`, such as with a download. It runs beside earlier plays once the plan is approved,
   * so it must change nothing else. `apply` must work without it. Undefined: nothing to fetch.
   */
  prefetch?: (input: Pick<ApplyInput<Want, Have>, 'id' | 'want' | 'changes'>) => string | undefined
  /** Foreign changes that stay: `from` as declared, `to` as it is. It is shown, and is not a change. */
  foreign?: (want: Want, have: Have) => readonly Change[]
  /** A convergent fragment under `set -e`: safe when the thing is already right. Shows its output on failure. */
  apply: (input: ApplyInput<Want, Have>) => string | Promise<string>
  /** A read-only fragment that fails where somebody changed the thing since. Default: `apply` may overwrite it. */
  stillIs?: (id: string, have: Have) => string
  /** One fragment for several that follow each other, where that is faster than one each; else `apply` is used. */
  applyAll?: (inputs: readonly ApplyInput<Want, Have>[]) => string | Promise<string>
  /** One want that holds for both, or undefined when they contradict each other. Default: only equal wants merge. */
  merge?: (one: Want, other: Want) => Want | undefined
  /** What `apply` writes as root. Refused where others control the path. Default: a file at its identity's path. */
  writes?: (id: string, want: Want) => readonly Written[]
  /** The path of a directory that users other than root can change once this is applied: root writes nothing below it. */
  opens?: (id: string, want: Want) => string | undefined
  /** The paths that it deletes with all that is in them. A run reports them with size and age before it asks. */
  loses?: (id: string, want: Want) => readonly string[]
  /** The paths on the host whose content a service restarts or reloads on. Default: it cannot be restarted on. */
  inputs?: (id: string, want: Want) => readonly string[]
  /** Properties that no service needs a restart for, whatever it lists in `restartOn`. Default: none. */
  restartIgnores?: readonly string[]
  /** Properties of changes whose `from` is a reason and no state: it may read otherwise once earlier changes were made. */
  reasons?: readonly string[]
  /** Whether these changes end no program, so that they need no server taken out of its cluster. Default: they may. */
  nonDisruptive?: (changes: readonly Change[]) => boolean
  /** Whether these changes replace a program that answers questions, such as Nomad with a newer release. Default: no. */
  replacesProgram?: (changes: readonly Change[]) => boolean
  /** True: a program such as Nomad answers. Once a change replaces the program, the answer is provisional. */
  asksProgram?: true
  /** Whether these changes install files and units that no role declares, as a package does. Default: no. */
  installsFiles?: (changes: readonly Change[]) => boolean
  /** The changes to make if an earlier package installs what must be absent or off. Default: none. */
  ifInstalled?: (want: Want) => readonly Change[]
  /** True: applying it is waiting for it. It is listed as "waits for" and never counts as a change. */
  waits?: true
  /** Why a wait for it failed, by what is there now; the last line is the reason. Undefined: what the wait printed. */
  explain?: (want: Want, have: Have) => string | undefined
  /** Where the thing is behind a vendor's API; then it is declared in a play on `controller`, and has no fragments. */
  api?: ApiAccess<Want, Have>
  /** True: `want` holds a secret; neither contents nor values are ever shown. */
  sensitive?: (want: Want) => boolean
}>

/** A type of things behind a vendor's API. @throws DeclarationError when one is declared for a host. */
export const apiType = <Want, Have>(
  type: Pick<ResourceType<Want, Have>, 'name' | 'diff' | 'foreign' | 'merge' | 'sensitive' | 'waits'> & {
    api: ApiAccess<Want, Have>
  },
): ResourceType<Want, Have> => {
  const misplaced = (): never => {
    throw new DeclarationError(`${type.name} is behind an API: declare it in a play on controller`)
  }
  return { ...type, probe: misplaced, parse: misplaced, apply: misplaced }
}

/** Declares one resource of a type. Use it in the factory function that a resource file exports. */
export const declare = <Want, Have>(type: ResourceType<Want, Have>, id: string, want: Want): Resource<Want> => {
  const place = callSiteLater()
  return Object.freeze({
    type,
    id,
    want: Object.freeze(want),
    get at() {
      return place()
    },
  })
}

/** Things of the whole cluster, such as a Nomad job. The first host that can observe them owns them. */
export const onOne = (...resources: readonly Resource[]): readonly Resource[] =>
  resources.map((resource) => amended(resource, { one: true }))

/** What two resources must not share on one host. */
export const identityOf = ({ type, id }: Resource): string => type.identity?.(id) ?? `${type.name}:${id}`

/** `type id`, as people read it. Whatever prints it to a terminal must make it safe first. */
export const describe = ({ type, id }: Resource): string => `${type.name} ${id}`

/** The identity of anything that lives at a path: one owner per path, whatever the type. */
export const pathIdentity = (path: string): string => `path:${path}`

/** What is written as root to apply a resource. */
export const writtenBy = (resource: Resource): readonly Written[] => {
  const { type, id, want } = resource
  if (type.writes !== undefined) return type.writes(id, want)
  const identities = [identityOf(resource), type.partOf?.(id) ?? '']
  const own = identities.find((identity) => identity.startsWith(pathIdentity('')))
  return own === undefined ? [] : [{ path: own.slice(pathIdentity('').length), becomes: 'a file' }]
}
