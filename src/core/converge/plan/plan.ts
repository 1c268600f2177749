/**
 * A plan is made from one observation, which its own earlier changes may outdate. It allows for that in five ways:
 *
 * | name          | the resource is    | an earlier change may            | the plan shows       |
 * |---------------|--------------------|----------------------------------|----------------------|
 * | `provisional` | unknown or differs | bring or replace its program     | a provisional change |
 * | `mayAppear`   | absent, down, part | bring it, or start it            | a firm change        |
 * | `ifInstalled` | known              | start or enable it by a package  | a provisional change |
 * | `isRecheck`   | up to date         | make its guard fail              | "checked again"      |
 * | `unconfirmed` | up to date         | replace the program that answers | nothing              |
 *
 * In each case a yes covers any change of that resource, except a loss that the plan did not list (approval.ts).
 */

import { basename } from 'node:path/posix'
import { namedBy } from '../../declare/merge.ts'
import {
  type Change,
  creates,
  identityOf,
  type PlanSoFar,
  type Resource,
  thingOf,
  Unknown,
  wasDown,
  writtenBy,
} from '../../declare/resource.ts'
import { writingAt } from '../../declare/search-keys.ts'
import type { Thing } from '../../declare/thing.ts'
import { asCaravanError, type CaravanError, ForeignError, ProbeError } from '../../errors.ts'
import { cachedFor } from '../../local/cached.ts'
import { type Entry, originOf } from '../observe/compile.ts'
import { NEEDS_ROOT, NO_SYSTEMD } from '../observe/local-limits.ts'
import { writesPrivateFile } from '../observe/private-files.ts'
import { type Haves, heldSecretIn, placesIn } from '../observe/probe.ts'
import { refuseObstacles } from '../paths/obstacles.ts'
import { entriesIn, followsIn, isOutdatedAfter } from './follows.ts'
import { withoutPrivateText } from './private-text.ts'
import { cannotObserve, type Earlier, mayBecomeObservable } from './unobserved.ts'

/** The plan for one resource. `provisional`: it depends on an earlier change, so the result may differ. */
export type Planned = Entry &
  Readonly<{
    kind: 'firm' | 'provisional' | 'wait'
    changes: readonly Change[]
    have: unknown
    /** The resource is absent, down or a part of a file, and an earlier change may start it or give it other content. */
    mayAppear?: true
    /** The resource is up to date now, but an earlier change of its role may outdate it. */
    isRecheck?: true
    /** Its changes and errors may quote a private file. */
    isPrivate?: boolean
    /** Set for its apply: the things that the host notes if they are missing. See removal/noting.ts. */
    newThings?: readonly Thing[]
  }>

/** Foreign changes to a resource that are kept. */
export type Foreign = Entry & Readonly<{ changes: readonly Change[]; isPrivate?: boolean }>

export type HostState = Readonly<{ host: string; entries: readonly Entry[]; haves: Haves }>

export type HostPlan = Readonly<{
  /** In apply order. Omits resources that are up to date. */
  planned: readonly Planned[]
  unchanged: number
  /** Resources with foreign changes that are kept. They also count in `planned` or `unchanged`. */
  foreign: readonly Foreign[]
  /** Resources that are up to date according to a program that an earlier change replaces. */
  unconfirmed: readonly Entry[]
  /** Errors that make this plan impossible. */
  problems: readonly CaravanError[]
}>

/** By host. Only `validatePlan` replaces an entry, before the plan is shown. */
export type Plan = Map<string, HostPlan>

type Progress = {
  planned: Planned[]
  /** The indices in `planned`, by thing. */
  places: Map<string, number[]>
  problems: CaravanError[]
  hiding: Set<string>
  unchanged: number
  foreign: Foreign[]
  unconfirmed: Entry[]
  /** The changes planned so far in all plays, by identity. */
  changed: Map<string, readonly Change[]>
  /** Whether any of these changes replaces a program, or installs undeclared files. */
  replaces: boolean
  installs: boolean
  /** The names in the paths that these changes create, or `ANYTHING`. */
  creates: Set<string>
  /** The identities of the files of which they change a part. */
  wholes: Set<string>
  /** The identities of the files from which they remove a block. It may have a line that another part has found. */
  losingBlocks: Set<string>
}

/**
 * Plans each play across all hosts, since later plays may need earlier changes. `earlier`: changes were already
 * applied.
 */
export const makePlan = (states: readonly HostState[], earlier = false): Plan => {
  const plays = [...new Set(states.flatMap(({ entries }) => entries.map(({ play }) => play)))].sort((a, b) => a - b)
  const progress = new Map(states.map(({ host }) => [host, newProgress()]))
  const hostPlans = [...progress.values()]
  const before = { changes: earlier, replaces: false, creates: new Set(earlier ? [ANYTHING] : []) }
  for (const play of plays) {
    for (const state of states) planPlay(state, play, { ...before }, progress.get(state.host) as Progress)
    before.changes ||= hostPlans.some(({ changed }) => changed.size > 0)
    before.replaces ||= hostPlans.some(({ replaces }) => replaces)
    for (const name of hostPlans.flatMap(({ creates }) => [...creates])) before.creates.add(name)
  }
  return progress
}

/** The plan of a host on its own. */
export const planHost = (state: HostState, earlier = false): HostPlan =>
  makePlan([state], earlier).get(state.host) as HostPlan

const newProgress = (): Progress => ({
  planned: [],
  places: new Map(),
  problems: [],
  unchanged: 0,
  foreign: [],
  unconfirmed: [],
  changed: new Map(),
  hiding: new Set(),
  replaces: false,
  installs: false,
  creates: new Set(),
  wholes: new Set(),
  losingBlocks: new Set(),
})

type Before = Readonly<{ changes: boolean; replaces: boolean; creates: ReadonlySet<string> }>

const ANYTHING = '/'

const namesCreatedBy = (resource: Resource): readonly string[] =>
  resource.type.paths?.createsNothingElse ? writtenBy(resource).flatMap(({ path }) => path.split('/')) : [ANYTHING]

// Only the last name is compared, because a link or a share can give a directory a second path.
const creatorIn = (before: Before, progress: Progress) => (path: string) =>
  [before, progress].some(({ creates }) => creates.has(ANYTHING) || creates.has(basename(path)))

const planPlay = (state: HostState, play: number, before: Before, progress: Progress): void => {
  const atStart = progress.changed.size
  const mayCreate = creatorIn(before, progress)
  for (const entry of state.entries.filter((candidate) => candidate.play === play)) {
    const earlier = before.changes || progress.changed.size > 0
    const replaced = entry.resource.type.order?.asksProgram === true && (before.replaces || progress.replaces)
    const isRedone = entry.resource.sequence?.supersedes?.some((identity) => progress.changed.has(identity))
    const have = isRedone ? new Unknown('an earlier task changes it') : state.haves.get(entry.identity)
    const heldSecret = heldSecretIn(state.haves, entry.identity)
    try {
      const planned =
        planEntry(entry, have, { earlier, replaced, before, heldSecret, mayCreate }, progress) ??
        planRecheck(entry, have, progress.changed.size > atStart, progress)
      if (planned !== undefined && !isRedone && changeOfPath(entry, progress.planned) === undefined)
        refuseObstacles(planned, placesIn(state.haves, entry.identity), { hiding: progress.hiding, mayCreate })
      if (planned === undefined) addUpToDate(entry, have, replaced, progress)
      else addPlanned(markIfPrivate(addChangesAfterInstall(planned, progress), state), progress)
      const changes = findForeignChanges(entry, have, state.entries)
      if (changes.length > 0) progress.foreign.push({ ...entry, changes, isPrivate: writesPrivateFile(entry, state) })
    } catch (error) {
      const details = { host: state.host, ...originOf(entry), type: entry.resource.type.name }
      const problem = asCaravanError(error).with(details)
      progress.problems.push(writesPrivateFile(entry, state) ? withoutPrivateText(problem) : problem)
      for (const { path } of writtenBy(entry.resource)) progress.hiding.add(path)
    }
  }
}

const byIdentity = cachedFor((entries: readonly Entry[]) => new Map(entries.map((entry) => [entry.identity, entry])))

/** The validator of a program may quote any of its inputs. */
const markIfPrivate = (planned: Planned, state: HostState): Planned => {
  const inputs = planned.resource.type.program ? namedBy(planned.resource) : []
  const read = inputs.flatMap((input) => byIdentity(state.entries).get(identityOf(input)) ?? [])
  return [planned, ...read].some((entry) => writesPrivateFile(entry, state)) ? { ...planned, isPrivate: true } : planned
}

const append = (planned: Planned, { planned: all, places }: Progress): void => {
  const own = places.get(thingOf(planned.resource)) ?? []
  own.push(all.length)
  places.set(thingOf(planned.resource), own)
  all.push(planned)
}

const addPlanned = (planned: Planned, progress: Progress): void => {
  append(planned, progress)
  for (const { path, becomes } of writtenBy(planned.resource)) if (becomes === 'a mount') progress.hiding.add(path)
  if (planned.kind === 'wait') return
  const { identity, changes, resource } = planned
  progress.changed.set(identity, changes).set(thingOf(resource), changes)
  const whole = wholeOf(resource)
  if (whole !== undefined) progress.wholes.add(whole)
  if (whole !== undefined && resource.removes && resource.type.name === 'block') progress.losingBlocks.add(whole)
  for (const name of namesCreatedBy(resource)) progress.creates.add(name)
  const installs = resource.type.order?.installs?.(changes)
  progress.replaces ||= installs !== undefined
  progress.installs ||= installs === 'package'
}

const changesAfterInstall = ({ resource: { type, want }, off }: Entry, have: unknown, { installs }: Progress) =>
  installs && !off && !Unknown.is(have) ? (type.order?.ifInstalled?.(want, have) ?? []) : []

/** A resource that changes may need further changes after an earlier install. */
const addChangesAfterInstall = (planned: Planned, progress: Progress): Planned => {
  const further = changesAfterInstall(planned, planned.have, progress).filter(
    (change) => !planned.changes.some(({ property }) => property === change.property),
  )
  return further.length === 0 ? planned : { ...planned, kind: 'provisional', changes: [...planned.changes, ...further] }
}

/** An up-to-date resource may need changes after an earlier install. This alone restarts no service. */
const addUpToDate = (entry: Entry, have: unknown, replaced: boolean, progress: Progress): void => {
  const changes = changesAfterInstall(entry, have, progress)
  if (changes.length > 0) append({ ...entry, kind: 'provisional', changes, have }, progress)
  else if (entry.resource.step === undefined && entry.resource.type.inquires !== 'with its part') progress.unchanged++
  // its new reply may declare more
  if (entry.resource.type.inquires === 'after changes' && progress.changed.size > 0) progress.creates.add(ANYTHING)
  if (replaced || mayInheritWork(entry, progress)) progress.unconfirmed.push(entry)
}

/** An earlier step that does this one's work too may turn out to be needless, if it follows a provisional change. */
const mayInheritWork = ({ resource }: Entry, progress: Progress): boolean =>
  placesOfSteps(resource, progress).length > 0 && progress.planned.some(({ kind }) => kind === 'provisional')

const placesOfSteps = (step: Resource, { places }: Progress): readonly number[] =>
  step.step === undefined ? [] : (places.get(thingOf(step)) ?? [])

const earlierStepsOf = (step: Resource, progress: Progress) =>
  placesOfSteps(step, progress).map((place) => ({
    ...(progress.planned[place] as Planned),
    isFollowedBy: (other: Resource) => (progress.places.get(thingOf(other))?.at(-1) ?? -1) > place,
  }))

/** `earlier`: any change precedes the resource. `replaced`: such a change replaces the program that it queries. */
type Situation = Readonly<{ earlier: boolean; replaced: boolean; before: Before }> &
  Required<Pick<PlanSoFar, 'heldSecret' | 'mayCreate'>>

/** @throws ProbeError if no earlier change can make the resource observable */
const planUnknown = (entry: Entry, have: Unknown, earlier: Earlier): Planned | undefined => {
  if (have === NEEDS_ROOT) return planUnobserved(entry, { from: `(${NEEDS_ROOT.why})` }, NEEDS_ROOT)
  // No unit runs there, so a role that is off has none to stop.
  if (have === NO_SYSTEMD && entry.off) return undefined
  if (!mayBecomeObservable(entry.resource, have, earlier)) throw cannotObserve(entry.resource, have)
  // A new program holds nothing of a role that is off. If an old one does, its play observes it again.
  if (entry.off) return undefined
  return planUnobserved(entry, { from: `(cannot be observed yet: ${have.why})`, was: 'unknown' }, have)
}

const planEntry = (
  entry: Entry,
  have: unknown,
  { earlier, replaced, before, heldSecret, mayCreate }: Situation,
  progress: Progress,
): Planned | undefined => {
  const { changed, installs, planned } = progress
  const { type, want } = entry.resource
  if (Unknown.is(have)) return planUnknown(entry, have, { planned, changed, inEarlierPlay: before.changes })
  const triggersRestart = (resource: Resource): boolean =>
    !resource.isPartlyRead &&
    (changed.get(identityOf(resource)) ?? []).some(
      ({ property }) => !resource.type.restarts?.ignores?.includes(property),
    )
  try {
    const changes = type.diff(want, have, {
      follows: followsIn(planned),
      triggersRestart,
      // few types ask, and thousands of removals may be steps of one thing
      get earlierSteps() {
        return earlierStepsOf(entry.resource, progress)
      },
      nothingBefore: !earlier,
      nothingBeforePlay: !before.changes,
      heldSecret,
      mayCreate,
      isImported: entry.isImported,
    })
    if (changes.length === 0) return undefined
    const isNew = changes.some((change) => change.property === 'state' && creates(change))
    // a new part takes its form from the rest of its file
    const addsPart = wholeOf(entry.resource) !== undefined && changes.some(({ was }) => was === 'absent')
    // a package may edit a shared file, as those of PAM do
    const mayBeBrought = installs
      ? isNew || wholeOf(entry.resource) !== undefined
      : (isNew || addsPart) && isBegunEarlier(entry.resource, progress)
    // a package, a command or another unit may start a program before its files are written
    const mayBeStarted = progress.creates.has(ANYTHING) && changes.some(wasDown)
    const mayAppear = mayBeBrought || mayBeStarted
    const kind = type.waits ? 'wait' : replaced ? 'provisional' : 'firm'
    return { ...entry, kind, changes, have, ...(mayAppear && { mayAppear }) }
  } catch (error) {
    const first = replaced ? 'the program that answers is replaced' : changeOfPath(entry, planned)
    // An earlier change does not resolve a foreign set-up.
    if (first === undefined || !(error instanceof ProbeError) || error instanceof ForeignError) throw error
    return planUnobserved(
      entry,
      { from: `(provisional, since ${first} first: ${error.message})` },
      new Unknown(error.message),
    )
  }
}

/** An edit or a new owner leaves the kind of a path as it is. */
const replacesPath = (resource: Resource): boolean =>
  writtenBy(resource).some(({ edits, becomes }) => !edits && becomes !== 'as it is')

const changeOfPath = ({ resource }: Entry, planned: readonly Planned[]): string | undefined => {
  const { reobserveAfter = [] } = resource.sequence ?? {}
  const changesPath = (earlier: Resource) => reobserveAfter.includes(thingOf(earlier)) && replacesPath(earlier)
  return followsIn(planned)(changesPath, reobserveAfter) ? 'another task changes the path' : undefined
}

const wholeOf = ({ type, id }: Resource): string | undefined => type.owners?.partOf?.(id)

/** Whether an earlier change creates the thing: another step of it, or another part of its file. */
const isBegunEarlier = (resource: Resource, progress: Progress): boolean =>
  placesOfSteps(resource, progress).length > 0 || progress.wholes.has(wholeOf(resource) ?? '')

const RECHECK: Change = { property: 'state', from: '(as declared, before the changes above)', to: 'checked again' }

const planRecheck = (
  entry: Entry,
  have: unknown,
  followsChange: boolean,
  { planned, losingBlocks }: Progress,
): Planned | undefined => {
  const { type, want } = entry.resource
  const isOutdated =
    (followsChange && type.order?.rechecks?.(want)) ||
    (type.name !== 'block' && !entry.resource.removes && losingBlocks.has(wholeOf(entry.resource) ?? '')) ||
    isOutdatedAfter(entry.resource, followsIn(planned))
  return isOutdated ? { ...entry, kind: 'provisional', changes: [RECHECK], have, isRecheck: true } : undefined
}

const planUnobserved = (entry: Entry, state: Pick<Change, 'from' | 'was'>, have: Unknown): Planned => {
  const kind = entry.resource.type.waits ? 'wait' : 'provisional'
  return { ...entry, kind, changes: [{ property: 'state', ...state, to: 'as declared' }], have }
}

/** Leaves out a path that another resource writes, such as the site's own drop-in. */
const findForeignChanges = (
  { resource: { type, want, step } }: Entry,
  have: unknown,
  all: readonly Entry[],
): readonly Change[] => {
  const found = Unknown.is(have) || step !== undefined ? [] : (type.owners?.foreign?.(want, have) ?? [])
  const isOurs = (path: string) =>
    entriesIn(all).some([writingAt(path)], ({ resource }) =>
      writtenBy(resource).some((own) => own.path === path && (own.becomes === 'a file' || resource.removes)),
    )
  return found.filter(({ property }) => !isOurs(property))
}

export const isChange = ({ kind }: Planned): boolean => kind !== 'wait'

export const hasChanges = (plan: Plan): boolean => [...plan.values()].some(({ planned }) => planned.some(isChange))
