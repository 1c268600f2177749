import { hash } from 'node:crypto'
import { DeclarationError } from '../errors.ts'
import { callSiteLater } from '../text/call-site.ts'
import { amended } from './amended.ts'
import type { ApiRequest } from './api-request.ts'
import type { Barrier } from './barrier.ts'
import type { DeadMan } from './dead-man.ts'
import type { ResourceCheck } from './health.ts'
import type { Program } from './program.ts'
import type { Thing } from './thing.ts'

/**
 * One property that differs. An approval covers exactly these values of `from` and `to`, so equal states need equal
 * texts. `diff` holds the full texts for a unified diff.
 */
export type Change = Readonly<{
  property: string
  from: string
  to: string
  /** The state that `from` describes. Decisions read this, so `from` can be reworded. */
  was?: Was
  /** True: the thing is gone afterwards. Only a type's own hooks read this. */
  removes?: true
  /** The diff of a `sensitive` resource is dropped, unless `isMasked` promises that both texts have no secret. */
  diff?: Readonly<{ from: string; to: string; isMasked?: true }>
  /** Every path whose undeclared content the change deletes or overwrites. `apply` destroys nothing else. */
  loses?: readonly string[]
}>

/**
 * `absent`: the change creates the thing. `unknown`: it cannot be observed yet. `uninstalled`, `stopped` and `failed`:
 * the change starts a service. `expiring` and `expired`: it renews a certificate. `recurring`: the change is work
 * for every run, and not drift.
 */
export type Was = 'absent' | 'unknown' | 'uninstalled' | 'stopped' | 'failed' | 'expiring' | 'expired' | 'recurring'

/** The change of a thing that does not exist yet. */
export const creation = (to = 'present', property = 'state'): Change => ({
  property,
  from: 'absent',
  to,
  was: 'absent',
})

/** For compatibility, a type that does not set `was` can report a missing thing with the reserved word `absent`. */
export const creates = ({ was, from }: Change): boolean => (was ?? from) === 'absent'

/** Whether the change is to a program that does not run. */
export const wasDown = ({ was }: Readonly<{ was?: string | undefined }>): boolean =>
  was === 'uninstalled' || was === 'stopped' || was === 'failed'

/**
 * What a change affects, which decides whether its host can go back to earlier files.
 *
 * - `files`: putting the paths of `restarts.reverts` back undoes it.
 * - `data`: it stays, and earlier files fit only if the host's checks have passed after it.
 * - `code`: it stays, and earlier files may not fit. A program that still runs the former code proves nothing.
 * - `none`: it stays, and earlier files still fit.
 */
export type Effect = 'none' | 'files' | 'code' | 'data'

/** The effect of a type that installs code. No program runs a thing that is new, but its installation may change data. */
export const codeUnlessNew = (changes: readonly Change[]): Effect => (changes.some(creates) ? 'data' : 'code')

/**
 * `name`: for `acceptWarnings`. `orphan`: a thing that nothing declares any more, and that `hint` removes.
 */
export type Warning = Readonly<{ message: string; hint: string; name?: string; orphan?: string }>

/**
 * A reason why a declaration would have no effect, or do harm. `mayEndWith`: whether a planned change of the host may
 * remove that reason. The run then applies the plan, and fails at its end if the fault is still there.
 */
export type Fault = Readonly<{ message: string; hint: string; mayEndWith?: (change: Resource) => boolean }>

/** One thing on a host, the state that it should have, and the source line that declared it. */
// biome-ignore lint/suspicious/noExplicitAny: a list of resources holds types with different wants
export type Resource<Want = any> = Readonly<{
  // biome-ignore lint/suspicious/noExplicitAny: and with different haves
  type: ResourceType<Want, any>
  id: string
  want: Want
  /** `file:line`, relative to the project. */
  at: string
  /** True for a cluster resource: only one of the hosts that declare it owns it. See `onOne`. */
  one?: true
  /** The switch that undoes the change if it locks Caravan out. See `underDeadMan`. */
  deadMan?: DeadMan
  /** From 2, for the later steps of a thing that a run applies at several places. See steps.ts. */
  step?: number
  /** The other roles that have a later step of it. See `withLaterRoles`. */
  laterRoles?: readonly string[]
  /** @internal Further stamps that a run rewrites before it changes the thing. See `signalling`. */
  stampsToRenew?: readonly string[]
  /** @internal Each puts a script around its apply fragment, from the innermost. See ansible/tasks/wrapped.ts. */
  wrappers?: readonly ((fragment: string) => string)[]
  /** @internal A check before other changes of its host. */
  barrier?: Barrier<Resource>
  /** @internal True: the host does not record its things, so they stay once no role declares them. */
  isNeverRemoved?: true
  /** @internal True: it may change anything, so the rest of its play is observed again. See converge/apply/parts.ts. */
  endsPart?: true
  /** @internal True: its role has read the host before it, so another reply may not declare it. See undo/journal.ts. */
  followsReply?: true
  /** @internal The type without the tolerance of `attempt`. See ansible/tasks/attempted.ts. */
  strictType?: Resource['type']
  /** @internal How it relates to the earlier steps of a procedure, such as an imported role. */
  sequence?: Sequence
  /** @internal As an input, it stands for this path alone, which is usually a stamp. */
  watchedStamp?: string
  /** @internal As an input, only a part of it counts, such as one file of a tree. So the host decides whether it has changed. */
  isPartlyRead?: boolean
  /** @internal It removes a thing that no role declares any more. This is the thing's key in the host's record. */
  removes?: string
  /** @internal It stands for these resources, whose things stay and are forgotten. See `unmanaged`. */
  releases?: readonly Resource[]
  /** @internal It replaces the effect of its type. */
  effect?: Effect
  /** @internal It only passes on the changes of these resources, so a program with it as an input reads them. */
  relays?: readonly Resource[]
  /** @internal It stands for the rest of a role that this error has ended. `want.details` are those that the plan shows. */
  mistake?: DeclarationError
}>

/** @internal The steps of a procedure may depend on each other, and undo each other. See ansible/tasks/sequence.ts. */
export type Sequence = Readonly<{
  /** The identities of earlier resources whose change outdates its observation. */
  reobserveAfter?: readonly string[]
  /** The identities of the earlier states that it ends. Each run passes through them, so they are not drift. */
  supersedes?: readonly string[]
  /** Whether any earlier change outdates its observation. `unless planned`: only if that has found nothing to do. */
  beginsPart?: 'always' | 'unless planned'
  /** True: it is a script, which may undo any earlier step and need not meet its own guard. */
  isOpaque?: true
  /** `warn`: a difference in the last probe does not fail the host if a later step may be its cause. */
  onDifference?: 'warn'
}>

/** A declaration at its place. `position` is its index among all declarations of its host. */
export type Placed<Want = Resource['want']> = Readonly<{
  resource: Resource<Want>
  play: number
  role: string
  position: number
  isSelected: boolean
  /** Its role is imported. */
  isImported?: boolean | undefined
  /** The input directories in which the host has an undeclared link to its path. */
  linkedFrom?: readonly string[]
}>

/** A planned step of a thing. `isFollowedBy`: whether the plan has that resource's thing after it. */
type EarlierStep = Readonly<{
  resource: Resource
  changes: readonly Change[]
  isFollowedBy: (other: Resource) => boolean
}>

/** A state that cannot be observed, for example without its program or with an API down. Absence is *not* unknown. */
export class Unknown {
  /** The reason, printed after `cannot be observed: `. It may contain host output. */
  readonly why: string
  /** The directory that non-root users can change, if that is the reason. */
  readonly directory: string | undefined
  // A brand, so that no other object matches this type.
  readonly #unknown = true

  constructor(why: string, directory?: string) {
    this.why = why
    this.directory = directory
  }

  static is(have: unknown): have is Unknown {
    return typeof have === 'object' && have !== null && #unknown in have
  }
}

/** The output of an `apply` that found nothing to do. See `rechecks`. */
export const NOT_NEEDED = 'not needed'

/** `health`: the probe is that of `status`, so it also collects what only `health` reads. */
export type Purpose = 'plan' | 'health'

/** The observed state of each resource, in the same order. */
export type Observed<Have> = readonly (Have | Unknown)[]

/** Whether a resource that passes the test has an earlier change on the host. For `keys`, see search-keys.ts. */
export type Follows = (test: (earlier: Resource) => boolean, keys?: readonly string[]) => boolean

/** The host's plan up to the resource that is being compared. */
export type PlanSoFar = Readonly<{
  follows?: Follows
  /** Whether the resource changes in this or an earlier play, ignoring its type's `restarts.ignores`. */
  triggersRestart: (resource: Resource) => boolean
  /** The planned steps of the same thing. The observation does not show their changes yet. */
  earlierSteps?: readonly EarlierStep[]
  /** True if the run has no earlier change, so anything missing now will still be missing at apply. */
  nothingBefore?: boolean
  /** True if no earlier play has a change. Earlier resources of this play may have one. */
  nothingBeforePlay?: boolean
  /** Whether an earlier change may create this path. Default: any earlier change may. */
  mayCreate?: (path: string) => boolean
  /**
   * True if the thing's old values must stay hidden: a run once wrote a secret to it (see `recordsSecret`), or other
   * users cannot read its file.
   */
  heldSecret?: boolean
  /** @internal True: an imported role declares it, so it gets the result that Ansible gives. */
  isImported?: boolean | undefined
}>

/** A path that `apply` writes, and its resulting kind. */
export type Written = Readonly<{
  /** A trailing `/` means that files are written into this directory. */
  path: string
  /** `a mount` hides the current content. `as it is` writes nothing, but a link in the path would redirect it. */
  becomes: 'a file' | 'a directory' | 'a mount' | 'nothing' | 'as it is'
  /** True: missing parent directories are created. */
  parents?: boolean
  /** True: only a part of an existing file is changed. */
  edits?: boolean
  /** True: the file is only created. Other resources may edit it, and an archive leaves it alone. */
  isInitial?: boolean
  /** True: if the path is a link, its target is written. */
  follows?: boolean
  /** The user who may control its directory, because the type then works as that user. Default: only root may. */
  user?: string
  /** @internal True: the type enters the directory without a link and chooses its user there. See ansible/tasks/pinned.ts. */
  isPinned?: boolean
  /** Returns its whole content. Default: it is not known. */
  content?: () => Uint8Array
  /** @internal For a directory whose files the controller has, such as that of a `tree`. */
  files?: (have: unknown) => readonly Written[]
  /** True: the program that reads its directory need not read this file. */
  mayBeSkipped?: true | undefined
  /** Its owner, group and mode. Those in `kept` are not declared, so only a new path gets them. */
  ownership?: Readonly<{ owner?: string; group?: string; mode?: string; kept?: readonly string[] }>
}>

/** For `Written.user`: any single user. The probe then runs once more, as that user. */
export const ANY_USER = '*'

/** A path for the records of an id. Stamps of an older Caravan are there, and are still read. See stamps.ts. */
export const stampOf = (id: string): string => `/var/lib/caravan/changed/${hash('sha256', id).slice(0, 32)}`

/** `restarts.inputs` of a type that has no file with its state. */
export const stamped = (id: string): readonly string[] => [stampOf(id)]

/** The input for an apply fragment. */
export type ApplyInput<Want, Have> = Readonly<{
  id: string
  want: Want
  have: Have | Unknown
  /** The planned changes. Apply follows them and does not compare again. Empty for a wait that is checked again. */
  changes: readonly Change[]
  /** Uploads content that is too large for a script, before the script runs. Returns its path on the host. */
  upload: (content: Uint8Array) => Promise<string>
  /** For a wait: a condition that prints why it will never end. */
  givesUp?: string | undefined
  /** @internal See `PlanSoFar`. */
  isImported?: boolean | undefined
  /** @internal The resources between this one and the script's next change of its type. Undefined: none follows. */
  untilNext?: (() => readonly Resource[]) | undefined
  /** Like `upload`, in constant memory. Only a run provides it. */
  uploadStream?: (content: AsyncIterable<Uint8Array>) => Promise<string>
}>

/** A host's planned changes before a resource. `others` are those that cannot be staged. */
export type Earlier = Readonly<{
  staged: string
  /** The changes after it. */
  later?: readonly Resource[]
  all: readonly Resource[]
  others: readonly Readonly<{ resource: Resource; kind: string; have?: unknown; changes: readonly Change[] }>[]
}>

/** The controller's access to the run's hosts, for changes that could cut it off. */
export type Reach = Readonly<{
  /** The SSH connections as the hosts see them. Undefined if the run has no hosts. */
  connections: () => readonly Readonly<{ from: string; to: string; port: number }>[] | undefined
  /** The names of hosts that cannot be reached over a new connection any more. */
  unreachable: () => Promise<readonly string[]>
}>

/** Observes and changes resources behind a vendor's API, from the controller. `fetch` counts the requests. */
export type ApiAccess<Want, Have> = Readonly<{
  /** Read-only. If the API does not respond, it returns an `Unknown` with the reason, or throws. */
  observe: (all: readonly Resource<Want>[], fetch: typeof globalThis.fetch, reach: Reach) => Promise<Observed<Have>>
  /** Convergent, like `apply`. @throws ApplyError */
  change: (input: Omit<ApplyInput<Want, Have>, 'upload'>, fetch: typeof globalThis.fetch, reach: Reach) => Promise<void>
}>

/**
 * How things of one kind are observed, compared and changed. Every type has a name and four functions.
 *
 * A fragment is text for POSIX `sh` (dash): it runs in a subshell of its own with stdin from /dev/null. Every value in
 * it is quoted by `quote` of core/remote/shell.ts. Ids may hold spaces, quotes, newlines and `$()`.
 */
export type ResourceType<Want, Have> = Readonly<{
  /** The name shown to users, such as `file`. */
  name: string
  /** @internal Each type of Caravan declares it. Default: `data`. */
  effect?: Effect | ((changes: readonly Change[]) => Effect)
  /** One read-only fragment for all these resources. It must not hang: run slow programs under `timeout`. */
  probe: (all: readonly Resource<Want>[], purpose?: Purpose) => string
  /** Parses the fragment's stdout. @throws ProbeError for unexpected output */
  parse: (output: string, all: readonly Resource<Want>[]) => Observed<Have>
  /**
   * @internal The only paths, with all below them, whose change can outdate this observation. Default: any path.
   * A type that spreads another and observes more resets it. A link or a directory must not have it, because its change
   * can affect other paths. See converge/observe/outdated.ts.
   */
  observes?: ((id: string, want: Want, have: Have) => readonly string[]) | undefined
  /** The differences, in the order in which they are changed. Empty: nothing to do. */
  diff: (want: Want, have: Have, plan: PlanSoFar) => readonly Change[]
  /** A convergent fragment under `set -e`, safe to run if nothing differs. Its output is shown on failure. */
  apply: (input: ApplyInput<Want, Have>) => string | Promise<string>
  /** True if `want` holds a secret. Contents and values are then never shown. */
  sensitive?: (want: Want) => boolean
  /** True: the host records that a sensitive want was applied, because `diff` could show it later as an old value. */
  recordsSecret?: true
  /** True: its creation can affect what runs already, so even the summary of a host's first run lists it. */
  prominent?: true
  /**
   * @internal For a type that changes the running kernel or systemd. Returns what takes its place in the chroot of an
   * image, where only files may change. @throws DeclarationError if nothing can
   */
  inImage?: (resource: Resource<Want>) => readonly Resource[]
  /**
   * @internal It is an inquiry, and its observation is a reply. It runs again after all changes before it, or only
   * with its part of the play. See inquiry.ts.
   */
  inquires?: 'after changes' | 'with its part'
  /** The plan refuses a host with one of these. See converge/plan/faults.ts. */
  faults?: (want: Want, have: Have) => readonly Fault[]
  /** Advice about an observed state that harms nothing. Each plan prints it. */
  warnings?: (want: Want, have: Have) => readonly Warning[]
  /** Whether the thing works, which is more than being as declared. `status` reports each finding as a check. */
  health?: (id: string, want: Want, have: Have) => readonly ResourceCheck[]
  /** For resources behind a vendor's API. They are declared in a play on `controller` and have no fragments. */
  api?: ApiAccess<Want, Have>
  /** @internal What it puts on the host. A type that spreads another and declares other things resets it. Default: nothing. */
  things?: ((id: string, want: Want) => readonly Thing[]) | undefined
  owners?: Owners<Want, Have>
  paths?: Paths<Want>
  guards?: Guards<Want, Have>
  restarts?: Restarts<Want, Have>
  /** @internal */
  program?: Program<Want, Have, Resource, Change>
  order?: Order<Want, Have>
  batches?: Batches<Want, Have>
  waits?: Waits<Want, Have>
}>

/** Who owns a thing when several roles declare it, or when others change it too. */
type Owners<Want, Have> = Readonly<{
  /** A key that is unique per host. Default: `name:id`. Resources at a path use `path:<path>`. */
  identity?: (id: string) => string
  /** The identity of the whole that contains this part. Parts may share it, but conflict with an owner of the whole. */
  partOf?: (id: string) => string
  /** Merges two wants, or returns undefined if they conflict. Default: only equal wants merge. */
  merge?: (one: Want, other: Want) => Want | undefined
  /** @internal True: `merge` is associative, so a want that grows is not copied for each declaration. */
  mergesByHalves?: true
  /**
   * The places at which the thing is applied, in their order and each with its want. `site` has all declarations of the
   * host. Undefined: the merged want, at the first selected declaration.
   */
  steps?: (
    declarations: readonly Placed<Want>[],
    site: readonly Placed[],
    merged: Want,
  ) => readonly Placed<Want>[] | undefined
  /** Foreign changes that are kept: `from` is declared, `to` is actual. They are shown but do not count as changes. */
  foreign?: (want: Want, have: Have) => readonly Change[]
}>

/** What `apply` does to the host's paths. */
type Paths<Want> = Readonly<{
  /**
   * The paths that `apply` writes as root. Other users must not control them. Default: a file at the identity's path.
   */
  writes?: (id: string, want: Want) => readonly Written[]
  /** @internal Whether it edits a file that only its owner can read, and that `writes` does not list. */
  isPrivate?: (want: Want) => boolean
  /** @internal Whether its id has text of the file. A run hides such an id if the file is private. */
  isQuotedInId?: (want: Want) => boolean
  /** True: `apply` creates nothing but these paths and their parents, and no link. Default: it may create anything. */
  createsNothingElse?: true
  /** A directory that non-root users can change after the apply. Root writes nothing below it. */
  opens?: (id: string, want: Want) => string | undefined
  /** The paths that are deleted recursively. A run reports their size and age before it prompts for approval. */
  loses?: (id: string, want: Want) => readonly string[]
  /** @internal True: it may delete all that no resource declares in its directory. See removal/endangered.ts. */
  deletesOthers?: true
  /** Adapts a want to all resources of its host, in their order, as for a type that fills a directory. @throws ConflictError */
  among?: (resource: Resource<Want>, resources: readonly Resource[]) => Want
}>

/** Checks that stop a change before it is made. */
type Guards<Want, Have> = Readonly<{
  /**
   * A fragment that validates the planned content with the program that reads it. It runs after planning, before any
   * change. It may write only below `$CARAVAN_RUN_DIRECTORY`. On failure, its last line is the reason. Undefined: no
   * validation.
   */
  judge?: (input: Omit<ApplyInput<Want, Have>, 'upload'>) => string | undefined
  /**
   * Like `judge`, for a change that depends on those before it. `earlier.staged` is a script that shows their files in
   * /etc to this fragment alone. `thorough`: nothing will be applied, so a slow check is worth its time.
   */
  rehearse?: (input: Omit<ApplyInput<Want, Have>, 'upload'>, earlier: Earlier, thorough: boolean) => string | undefined
  /** A read-only fragment that fails if the resource changed after the probe. Default: `apply` may overwrite it. */
  stillIs?: (id: string, have: Have) => string
  /** @internal The switch for a change that can lock Caravan out of this host. Neighbours that get the same one share it. */
  deadMan?: (want: Want, have: Have | Unknown) => DeadMan | undefined
}>

/** What a change means for running programs. */
type Restarts<Want, Have> = Readonly<{
  /**
   * The paths whose former state undoes the planned change. Default, or undefined: nothing does.
   * `keepsContent`: only the owner and the mode go back.
   */
  reverts?: (
    resource: Resource<Want>,
    have: Have | Unknown,
  ) => readonly (Pick<Written, 'path' | 'follows'> & { keepsContent?: boolean })[] | undefined
  /**
   * The host paths whose content triggers a service's restart or reload. That of a directory ends with a slash.
   * Default: not usable in `restartOn`.
   */
  inputs?: (id: string, want: Want) => readonly string[]
  /** Properties whose changes never trigger a restart, even through `restartOn`. Default: none. */
  ignores?: readonly string[]
  /** Properties whose `from` is a reason rather than a state. The text may differ after earlier changes. */
  reasons?: readonly string[]
  /** Whether these changes stop no program, so that the server stays in its cluster. Default: false. */
  nonDisruptive?: (changes: readonly Change[]) => boolean
  /** @internal Whether only the mark of the host's first change shows that its inputs have changed. */
  needsFirstChange?: (want: Want) => boolean
}>

/** How earlier changes of a run outdate what was observed. */
type Order<Want, Have> = Readonly<{
  /** A `program` that probes query, or a `package`, which also brings files and units that no role declares. */
  installs?: (changes: readonly Change[]) => 'program' | 'package' | undefined
  /** True: the probe queries a program. If an earlier change installs one, the result is provisional. */
  asksProgram?: true
  /** @internal True: a change may lead to another, which is left to the next run. */
  mayDifferAgain?: true
  /** @internal Whether a later change of the run may have caused this difference, so that another run ends it. */
  followsLaterChange?: (have: Have, later: readonly Resource[]) => boolean
  /** The changes to make if an earlier package installs or starts something. Default: none. */
  ifInstalled?: (want: Want, have: Have) => readonly Change[]
  /** True if any earlier change of its role may outdate it. `apply` then runs, and may print `NOT_NEEDED` alone. */
  rechecks?: (want: Want) => boolean
  /** @internal The directories whose files it follows, also through links. A change that may write there outdates it. */
  directories?: (want: Want) => readonly string[]
  /** Like `rechecks`, for certain changes in any play. */
  isOutdated?: (want: Want, follows: Follows) => boolean
}>

type Eventually<T> = T | Promise<T>

export type Batched = Readonly<{ count: number; text: string }>

/** Work that is faster when it is done together or early. */
type Batches<Want, Have> = Readonly<{
  /**
   * @internal True: `apply` changes no program's configuration. Consecutive changes of such types share the files
   * `$caravan_memo.*`, in which they keep a slow answer.
   */
  sharesMemo?: true
  /** @internal Lines that an apply script has once before all fragments, such as a long list that each would repeat. */
  shared?: (want: Want) => string
  /** @internal Resources with the same key count as one when a probe is split, because each fragment would read the same. */
  sharesProbe?: (id: string, want: Want) => string
  /** The requests that the fragment always sends. A probe sends those of all types at once, each only once. */
  requests?: (id: string, want: Want) => readonly ApiRequest[]
  /**
   * A fragment that fills a cache for `apply`, such as a download. After approval it runs in parallel with earlier
   * plays, so it must change nothing else. `apply` must work without it. Undefined: nothing to fetch.
   */
  prefetch?: (input: Pick<ApplyInput<Want, Have>, 'id' | 'want' | 'changes'>) => string | undefined
  /**
   * One fragment for several consecutive resources, if that is faster. Or several, each for the next `count` of them.
   * Default: `apply` for each.
   */
  applyAll?: (inputs: readonly ApplyInput<Want, Have>[]) => Eventually<string | readonly Batched[]>
  /** For `packagesWith`: changes with the same key can share one `applyAll`. Undefined: they wait for their play. */
  transaction?: (want: Want, changes: readonly Change[]) => string | undefined
}>

/**
 * Marks a type whose `apply` only waits. It is listed as "waits for" and never counts as a change. `explain` gives the
 * reason of a failed wait from the current state and the wait's output, in its last line. Undefined: use that output.
 */
type Waits<Want, Have> = Readonly<{
  explain?: (want: Want, have: Have, output?: string) => string | undefined
  /** @internal The time limit of the wait. */
  seconds?: (want: Want) => number
  /** @internal The ids of the program that it waits for, if the role has named one. */
  programs?: (want: Want) => readonly string[]
}>

/** Defines a resource type behind a vendor's API. @throws DeclarationError if such a resource is declared for a host */
export const apiType = <Want, Have>({
  foreign,
  merge,
  waits,
  ...type
}: Pick<ResourceType<Want, Have>, 'name' | 'diff' | 'sensitive'> &
  Pick<Owners<Want, Have>, 'foreign' | 'merge'> & { api: ApiAccess<Want, Have>; waits?: true }): ResourceType<
  Want,
  Have
> => {
  const misplaced = (): never => {
    throw new DeclarationError(`${type.name} is behind an API: declare it in a play on controller`)
  }
  const owners = { ...(foreign && { foreign }), ...(merge && { merge }) }
  return { ...type, owners, ...(waits && { waits: {} }), probe: misplaced, parse: misplaced, apply: misplaced }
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

/** Marks resources as cluster-wide, such as a job of a scheduler. The first host that can observe them owns them. */
export const onOne = (...resources: readonly Resource[]): readonly Resource[] =>
  resources.map((resource) => amended(resource, { one: true }))

/** The key of a thing on its host, which all its steps share. */
export const thingOf = ({ type, id }: Resource): string => type.owners?.identity?.(id) ?? `${type.name}:${id}`

/** A resource's unique key on its host. */
export const identityOf = (resource: Resource): string =>
  resource.step === undefined ? thingOf(resource) : `step ${resource.step} of ${thingOf(resource)}`

export const isOfFiles = ({ type, effect }: Resource): boolean => (effect ?? type.effect) === 'files'

/** `type id`, for display. Escape it before printing it to a terminal. */
export const describe = ({ type, id }: Resource): string => `${type.name} ${id}`

/** The identity of any resource at a path. A path has one owner, regardless of type. */
export const pathIdentity = (path: string): string => `path:${path}`

export const writtenBy = (resource: Resource): readonly Written[] => {
  const { type, id, want } = resource
  if (type.paths?.writes !== undefined) return type.paths.writes(id, want)
  const identities = [thingOf(resource), type.owners?.partOf?.(id) ?? '']
  const own = identities.find((identity) => identity.startsWith(pathIdentity('')))
  return own === undefined ? [] : [{ path: own.slice(pathIdentity('').length), becomes: 'a file' }]
}
