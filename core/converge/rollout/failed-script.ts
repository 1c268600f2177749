/** What follows when the script of a turn fails. */
import { isBuiltIn } from '../../declare/built-in.ts'
import type { InCluster } from '../cluster/rollout.ts'
import { findingsOf } from '../health/findings.ts'
import type { HostRun } from '../host-run.ts'
import type { Entry } from '../observe/compile.ts'
import { undoRecordsOf } from '../observe/probe.ts'
import { effectOf } from '../undo/effects.ts'
import { hasUnreadFiles, isEmpty } from '../undo/journal.ts'
import { keyOfWait } from '../undo/keys.ts'
import { notUndone, passPoint, resultOf } from '../undo/outcome.ts'
import { reporting } from '../undo/script.ts'
import { afterUndo, goBack } from './going-back.ts'
import { keyOf } from './look.ts'
import { isLockedOut } from './spare-shell.ts'
import { judgeTurn, type Turn } from './turn.ts'

export const hasPassed = (wait: Entry, { before, passed, hostRun }: Turn): boolean => {
  const names = findingsOf([wait], hostRun.haves).map(({ name }) => name)
  const own = before.filter(
    ({ finding }) => finding?.entry.resource.id === wait.resource.id && names.includes(finding.name),
  )
  return own.length > 0 && own.every((verdict) => passed.has(keyOf(verdict)))
}

/**
 * Whether the wait had passed on this host, and failed before the turn. One that has never passed in this form is a proof
 * of the change, such as a request for the new version.
 */
const isOldFault = (wait: Entry, turn: Turn): boolean =>
  wait.resource.type.waits !== undefined &&
  !isBuiltIn(wait.resource.want) &&
  !hasPassed(wait, turn) &&
  undoRecordsOf(turn.hostRun.haves).passed.has(keyOfWait(wait))

/** Whether a failure of this wait shows that the change is bad. */
export const blames = (wait: Entry, turn: Turn): boolean =>
  hasPassed(wait, turn) ||
  (!isOldFault(wait, turn) && [...turn.hostRun.undo.programs.values()].some(({ hasWorked }) => hasWorked))

const failedEntry = ({ entries, undo: { begun, finished } }: HostRun): Entry | undefined =>
  entries.findLast(({ identity }) => begun.has(identity) && !finished.has(identity))

/** A wait may guard a later step, or follow one that takes the host out of service. */
const hasAllOfTheChange = ({ hostRun: { made, undo }, works, policy }: Turn): boolean =>
  works.every(({ kind, identity, isRecheck }) => kind === 'wait' || isRecheck || undo.finished.has(identity)) &&
  !made.some((work) => policy.turn.includes(work.play) && effectOf(work) === 'data')

/** `isExcused`: the host has the whole change, and only fails as it did before and as the waiting hosts do. */
export const afterFailedScript = async (turn: Turn, ofWaiting: ReadonlySet<string>, inCluster?: InCluster) => {
  const { hostRun, policy, input } = turn
  const failed = failedEntry(hostRun)
  const isOld = failed !== undefined && isOldFault(failed, turn)
  const hadJournal = !isEmpty(hostRun)
  if (!hadJournal && !(isOld && policy.asksAll)) return { undo: undefined, isExcused: false }
  if (hadJournal && (await isLockedOut(hostRun, turn.spare)))
    return { undo: await goBack(turn, undefined, inCluster), isExcused: false }
  const result = hadJournal ? await resultOf(hostRun, reporting(input.id)) : undefined
  if (result !== undefined) return { undo: await afterUndo(result, turn), isExcused: false }
  const seen = await judgeTurn(turn, { ofWaiting })
  if (seen.worse.length > 0)
    return { undo: hadJournal ? await goBack(turn, seen, inCluster) : undefined, isExcused: false }
  await passPoint(hostRun, 'within the turn', input)
  if (!isOld && hasUnreadFiles(hostRun)) return { undo: await goBack(turn, seen, inCluster), isExcused: false }
  const reason = isOld ? 'this check failed before the change too' : 'no check fails that passed before'
  return {
    undo: hadJournal ? notUndone(reason, hostRun, seen, input) : undefined,
    isExcused: isOld && policy.asksAll && seen.behind.length === 0 && hasAllOfTheChange(turn),
  }
}
