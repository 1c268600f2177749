/** What a planned change affects, and which programs read it. Only the members of its type decide. */
import { isDeepStrictEqual } from 'node:util'
import { creates, type Effect, thingOf, Unknown } from '../../declare/resource.ts'
import type { HostRun } from '../host-run.ts'
import type { Entry } from '../observe/compile.ts'
import type { Planned } from '../plan/plan.ts'

/** Each path costs several processes, and so many files are a release. */
const MOST_PATHS = 200

/** Undefined: putting paths back does not undo this change. */
export const pathsToSave = ({ resource, have }: Planned) => {
  const paths = resource.type.restarts?.reverts?.(resource, have)
  return paths !== undefined && paths.length <= MOST_PATHS ? paths : undefined
}

export const effectOf = (work: Planned): Effect => {
  const { kind, resource, changes } = work
  // a dead-man switch has its own way back
  if (kind === 'wait' || resource.deadMan) return 'none'
  const declared = resource.effect ?? resource.type.effect ?? 'data'
  const effect = typeof declared === 'function' ? declared(changes) : declared
  if (effect !== 'files' || pathsToSave(work) !== undefined) return effect
  return changes.some(creates) ? 'data' : 'code'
}

/** Whether two consecutive changes edit the same file, so that one copy serves both. */
export const sharesCopy = (first: Planned | undefined, next: Planned | undefined): boolean =>
  [first, next].every((work) => work?.resource.type.owners?.partOf && effectOf(work) === 'files') &&
  isDeepStrictEqual(pathsToSave(first as Planned), pathsToSave(next as Planned))

export const forbidsUndo = (effect: Effect): boolean => effect === 'code' || effect === 'data'

export const isAmong = (entries: readonly Entry[], { identity }: Entry): boolean =>
  entries.some((entry) => entry.identity === identity)

export const knownHave = ({ identity }: Entry, haves: HostRun['haves']): unknown => {
  const have = haves.get(identity)
  return Unknown.is(have) ? undefined : have
}

export const isRunning = (entry: Entry, haves: HostRun['haves']): boolean => {
  const { type, id, want } = entry.resource
  const have = knownHave(entry, haves)
  return have !== undefined && type.program?.runs(id, want, have) === true
}

export const stoppedPrograms = ({ entries, haves }: HostRun): ReadonlySet<string> =>
  new Set(
    entries.flatMap((entry) =>
      entry.resource.type.program && !isRunning(entry, haves) ? thingOf(entry.resource) : [],
    ),
  )

/** Whether it runs, and not only because a package of this run has started it. */
export const ranAtStart = (entry: Entry, { haves, undo }: HostRun): boolean =>
  isRunning(entry, haves) && !undo.stoppedAtStart.has(thingOf(entry.resource))

/** Whether it is a program with a log, and a planned change of it may reload or restart it. */
export const hasLog = ({ resource: { type, id, want }, changes }: Entry & Partial<Planned>): boolean =>
  type.program?.log?.isRenewed(id, want, changes) === true

/** Whether it is a program that runs, and passes its own checks. */
export const isWorking = (entry: Entry, haves: HostRun['haves']): boolean => {
  if (!isRunning(entry, haves)) return false
  const { type, id, want } = entry.resource
  return (type.health?.(id, want, haves.get(entry.identity)) ?? []).every(({ well, warns }) => well || warns)
}

export const hasOwnState = (entry: Entry, haves: HostRun['haves']): boolean => {
  const have = knownHave(entry, haves)
  return have !== undefined && entry.resource.type.program?.hasOwnState?.(entry.resource.want, have) === true
}

/** The programs that a wait is about: those that it names, or those of its play since the wait before them. */
export const awaitedBy = <Item extends Entry>(wait: Entry, works: readonly Item[]): readonly Item[] => {
  const earlier = works.slice(
    0,
    works.findIndex(({ identity }) => identity === wait.identity),
  )
  const programs = earlier.filter(({ resource }) => resource.type.program)
  const ids = wait.resource.type.waits?.programs?.(wait.resource.want) ?? []
  const named = programs.filter(({ resource }) => ids.includes(resource.id))
  if (named.length > 0) return named
  const untilLast = earlier.slice(0, earlier.findLastIndex(({ resource }) => resource.type.program) + 1)
  const unproved = untilLast.slice(untilLast.findLastIndex(({ resource }) => resource.type.waits) + 1)
  return programs.filter((program) => unproved.includes(program))
}
