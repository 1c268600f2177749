/**
 * The changes of a host since the last point at which its checks passed, and the programs that read them. The host has
 * the same records, with the copies, so that it can go back without the controller.
 */
import { isBuiltIn } from '../../declare/built-in.ts'
import type { Play } from '../../declare/play.ts'
import type { HostRun, NotedChange, NotedProgram, RunInput } from '../host-run.ts'
import type { Entry } from '../observe/compile.ts'
import type { Planned } from '../plan/plan.ts'
import { effectOf, forbidsUndo, hasOwnState, isWorking } from './effects.ts'
import { positionOf, readBy, readersOf, reads } from './readers.ts'

/** The names sort as their numbers do. */
const nameOf = (kind: string, number: number): string => `${kind}${String(number).padStart(6, '0')}`

export const undoOf = ({ resource: { type, id, want }, identity, play }: Entry, { haves }: HostRun, input: RunInput) =>
  type.program?.undo({ id, want, have: haves.get(identity), mayRestart: isBuiltIn((input.plays[play] as Play).role) })

const noteProgram = (entry: Entry, hostRun: HostRun, input: RunInput): NotedProgram => {
  const { undo, entries, haves } = hostRun
  const noted = undo.programs.get(entry.identity) ?? {
    entry,
    name: nameOf('program', positionOf(entry, entries) + 1),
    scripts: undoOf(entry, hostRun, input),
    hasWorked: isWorking(entry, haves),
  }
  undo.programs.set(entry.identity, noted)
  return noted
}

const changedFiles = ({ undo }: HostRun): readonly NotedChange[] =>
  [...undo.changes.values()].filter(({ effect }) => effect === 'files')

/**
 * Notes a work before it is applied. Returns its change, if an undo must heed that, and the programs that it concerns.
 * With `sharesCopy`, it has the records of the change before it.
 */
export const note = (work: Planned, sharesCopy: boolean, hostRun: HostRun, input: RunInput) => {
  const { undo, haves } = hostRun
  const effect = effectOf(work)
  if (effect !== 'none' && !sharesCopy) undo.count++
  const change = effect === 'none' ? undefined : { work, effect, name: nameOf('change', undo.count) }
  if (change !== undefined) undo.changes.set(work.identity, change)
  // an imported role may declare a handler only after its file has changed
  const isReader = work.resource.type.program && changedFiles(hostRun).some((file) => reads(work, file.work, haves))
  const savesItself = hasOwnState(work, haves)
  const concerned = effect === 'files' ? readersOf(work, hostRun) : isReader || savesItself ? [work] : []
  return { change, programs: concerned.map((entry) => noteProgram(entry, hostRun, input)) }
}

const isAhead = ({ identity }: Entry, { undo, parts }: HostRun): boolean =>
  !undo.finished.has(identity) && !parts.passed.has(identity)

/** The programs that have yet to read a change. The checks say nothing about it until they have. */
const awaiting = ({ work }: NotedChange, hostRun: HostRun): readonly Entry[] =>
  readersOf(work, hostRun).filter((reader) => isAhead(reader, hostRun))

/** The changes that have begun. A script ends at its first failure. */
export const madeChanges = ({ undo }: HostRun): readonly NotedChange[] =>
  [...undo.changes.values()].filter(({ work }) => undo.begun.has(work.identity))

/** Whether a working program has yet to read a changed file. Its next restart would then meet a file that no check has seen. */
export const hasUnreadFiles = (hostRun: HostRun): boolean =>
  madeChanges(hostRun).some(
    (change) =>
      change.effect === 'files' && awaiting(change, hostRun).some((reader) => isWorking(reader, hostRun.haves)),
  )

/**
 * A role may declare a file only while a reply says that it is not set up. If the file went back alone, the role's other
 * changes could keep each later run from declaring it again.
 */
const shareReply = (one: Entry, other: Entry): boolean =>
  one.play === other.play && one.resource.followsReply === true && other.resource.followsReply === true

/**
 * Moves the point of return, because the checks have passed. Returns the names of the records that go. New code counts
 * only at the end of a turn, because programs run their former code until they restart.
 */
export const movePoint = (hostRun: HostRun, place: 'within the turn' | 'end of the turn'): readonly string[] => {
  const { undo, haves } = hostRun
  const isOpen = (change: NotedChange) =>
    awaiting(change, hostRun).length > 0 || (change.effect === 'code' && place === 'within the turn')
  const open = madeChanges(hostRun).filter(isOpen)
  const ahead = place === 'within the turn' ? hostRun.entries.filter((entry) => isAhead(entry, hostRun)) : []
  const unsettled = [...open.map(({ work }) => work), ...ahead]
  const replied = madeChanges(hostRun).filter(
    ({ work }) => work.resource.followsReply && unsettled.some((entry) => shareReply(entry, work)),
  )
  const names = new Set([...open, ...replied].map(({ name }) => name))
  const { kept = [], changes = [] } = Object.groupBy(undo.changes.values(), ({ name }) =>
    names.has(name) ? 'kept' : 'changes',
  )
  const keptFiles = kept.flatMap(({ work, effect }) => (effect === 'files' ? work : []))
  const programs = [...undo.programs.values()].filter(({ entry }) => readBy(entry, keptFiles, haves).length === 0)
  for (const { work } of changes) undo.changes.delete(work.identity)
  for (const { entry } of programs) undo.programs.delete(entry.identity)
  return [...new Set([...changes, ...programs].map(({ name }) => name))]
}

/** A change of data that another host has made while this host's turn was open. No check of this host has passed after it. */
export const dataFromAfar = (hostRun: HostRun, hostRuns: readonly HostRun[]): Planned | undefined => {
  if (hostRun.undo.owed.size === 0) return undefined
  const first = Math.min(...madeChanges(hostRun).map(({ work }) => work.play))
  const made = hostRuns.flatMap((other) => (other === hostRun ? [] : other.made))
  return made.find((work) => work.play > first && effectOf(work) === 'data')
}

export const isEmpty = ({ undo }: HostRun): boolean => undo.changes.size + undo.programs.size === 0

/** Whether there is something to take back, and no change forbids that. Only the host knows whether a program does. */
export const canGoBack = (hostRun: HostRun): boolean =>
  !isEmpty(hostRun) && !madeChanges(hostRun).some(({ effect }) => forbidsUndo(effect))

export const forgetAll = ({ undo }: HostRun): void => {
  undo.changes.clear()
  undo.programs.clear()
  undo.state = 'closed'
}
