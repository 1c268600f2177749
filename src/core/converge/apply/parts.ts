/** A play with inquiries is applied in parts, because a change may alter the reply to a later inquiry. */

import { creates, type Resource, thingOf, writtenBy } from '../../declare/resource.ts'
import type { HostRun, RunInput } from '../host-run.ts'
import type { Entry } from '../observe/compile.ts'
import { observeEntries } from '../observe/observe.ts'
import { outdatedAmong } from '../observe/outdated.ts'
import { settleReplies } from '../observe/replies.ts'
import { isOutdatedAfter } from '../plan/follows.ts'
import { type HostPlan, type Planned, planHost } from '../plan/plan.ts'
import { overruledIn } from '../plan/recurring.ts'

export const restOfPlay = ({ entries, parts: { passed } }: HostRun, play: number): readonly Entry[] =>
  entries.filter((entry) => entry.play === play && !passed.has(entry.identity))

const beginsPart = ({ type, sequence }: Resource): boolean =>
  type.inquires === 'after changes' || sequence?.beginsPart === 'always'

/** An edit works on the file as it is then, so a planned one does not depend on its observation. */
const looksAtApply = (resource: Resource): boolean =>
  writtenBy(resource).every(({ edits, isInitial, becomes }) => (edits && !isInitial) || becomes === 'as it is')

/** Whether the change of a thing before the resource may alter its `own` work. */
const isOutdated = (resource: Resource, own: Planned | undefined, changing: ReadonlySet<string>): boolean => {
  const { beginsPart, reobserveAfter = [], supersedes = [] } = resource.sequence ?? {}
  if (beginsPart === 'unless planned') return own === undefined || own.isRecheck === true
  const keepsItsPlan = own !== undefined && supersedes.length === 0 && looksAtApply(resource)
  return !keepsItsPlan && reobserveAfter.some((earlier) => changing.has(earlier))
}

/** Whether one of these changes outdates the resource. A script would notify before it finds the work needless. */
const isCheckedAgain = (resource: Resource, earlier: () => readonly Entry[]): boolean => {
  const { endsPart, stampsToRenew, sequence } = resource
  if (sequence?.isOpaque || !(endsPart || stampsToRenew)) return false
  return isOutdatedAfter(resource, (test) => earlier().some((change) => test(change.resource)))
}

/** Its script looks at the host's accounts itself. */
const isNewUser = (work: Planned | undefined): boolean =>
  work?.resource.type.name === 'user' && work.changes.some(creates)

/**
 * The rest of the play up to the first resource that begins a part after a change, or through the first change that ends
 * a part. Packages that follow each other stay together, and so do new users.
 */
export const nextPart = (hostRun: HostRun, play: number, planned: readonly Planned[]): readonly Entry[] => {
  const rest = restOfPlay(hostRun, play)
  const start = rest.findIndex(({ identity }) => identity === planned[0]?.identity)
  const ending = planned.find(({ resource, isRecheck }) => resource.endsPart && !isRecheck)
  const last = ending === undefined ? rest.length : rest.findIndex(({ identity }) => identity === ending.identity)
  const byIdentity = new Map(planned.map((work) => [work.identity, work]))
  const isBatched = ({ identity, resource: { type } }: Entry) =>
    type === ending?.resource.type && (type.batches?.applyAll !== undefined || isNewUser(byIdentity.get(identity)))
  const things = new Set(planned.map(({ resource }) => thingOf(resource)))
  const changesBefore = (index: number) => rest.slice(start, index).filter(({ identity }) => byIdentity.has(identity))
  const begins = ({ identity, resource }: Entry, index: number) =>
    beginsPart(resource) ||
    isOutdated(resource, byIdentity.get(identity), things) ||
    isCheckedAgain(resource, () => changesBefore(index))
  const end = rest.findIndex(
    (entry, index) => start >= 0 && index > start && (begins(entry, index) || (index > last && !isBatched(entry))),
  )
  return end === -1 ? rest : rest.slice(0, end)
}

/** The play's entries that must hold after its next part. A role may stop a service, work, and start it in a later part. */
export const settledAfterPart = (hostRun: HostRun, play: number, planned: readonly Planned[]): readonly Entry[] => {
  const ahead = new Set(restOfPlay(hostRun, play).slice(nextPart(hostRun, play, planned).length))
  const hasWorkAhead = [...ahead].some(
    ({ identity, resource }) => hostRun.approved.has(identity) || resource.sequence?.beginsPart === 'always',
  )
  const reached = hostRun.entries.filter((entry) => entry.play === play && !ahead.has(entry))
  const overruled = overruledIn(hostRun.entries)
  return (hasWorkAhead ? planned : reached).filter(({ identity }) => !overruled.has(identity))
}

/** Returns whether more of the play follows. */
export const passPart = (hostRun: HostRun, play: number, planned: readonly Planned[]): boolean => {
  const part = nextPart(hostRun, play, planned)
  const rest = restOfPlay(hostRun, play).slice(part.length)
  for (const { identity } of part) hostRun.parts.passed.add(identity)
  // the plan took these for one script, in which an earlier change may start a service or bring a file
  for (const { identity } of rest) hostRun.parts.replanned.add(identity)
  hostRun.stale ||= rest.length > 0
  return rest.length > 0
}

const planRest = (hostRun: HostRun, play: number): HostPlan =>
  planHost({ host: hostRun.host.name, entries: restOfPlay(hostRun, play), haves: hostRun.haves }, true)

/**
 * Observes the next part of a changed host again, and plans the rest of the play. The part's end depends on that plan, so
 * this repeats until it stays. `fresh`: the identities that were just observed.
 */
export const replanPart = async (
  hostRun: HostRun,
  play: number,
  input: RunInput,
  fresh: ReadonlySet<string>,
): Promise<HostPlan> => {
  const plan = planRest(hostRun, play)
  const rest = restOfPlay(hostRun, play)
  const part = new Set(nextPart(hostRun, play, plan.planned))
  // an old observation may cause a problem, and an undo needs the state of each program that reads the part's files
  const needed = rest.filter((entry) => plan.problems.length > 0 || part.has(entry) || entry.resource.type.program)
  const due = outdatedAmong(needed, hostRun).filter(({ identity }) => !fresh.has(identity))
  if (due.length === 0) return plan
  await observeEntries(hostRun, due, 'probe', input, play)
  const declared = await followReplies(hostRun, play, input)
  return replanPart(hostRun, play, input, new Set([...fresh, ...[...due, ...declared].map(({ identity }) => identity)]))
}

/** Returns the entries that new replies have declared, and that were observed for that. */
export const followReplies = async (hostRun: HostRun, play: number, input: RunInput): Promise<readonly Entry[]> => {
  const owned = new Set(hostRun.entries.map(({ identity }) => identity))
  const changed = await settleReplies(hostRun, (entries) => observeEntries(hostRun, entries, 'probe', input, play))
  for (const { identity } of changed) hostRun.parts.replanned.add(identity)
  hostRun.entries = hostRun.entries.filter(({ identity, resource }) => !resource.one || owned.has(identity))
  return changed
}
