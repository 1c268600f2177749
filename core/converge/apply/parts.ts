/** A play with inquiries is applied in parts, because a change may alter the reply to a later inquiry. */
import { type Resource, thingOf, writtenBy } from '../../declare/resource.ts'
import type { HostRun, RunInput } from '../host-run.ts'
import type { Entry } from '../observe/compile.ts'
import { observeEntries } from '../observe/observe.ts'
import { settleReplies } from '../observe/replies.ts'
import type { Planned } from '../plan/plan.ts'
import { overruledIn } from '../plan/recurring.ts'

export const restOfPlay = ({ entries, parts: { passed } }: HostRun, play: number): readonly Entry[] =>
  entries.filter((entry) => entry.play === play && !passed.has(entry.identity))

const beginsPart = ({ type }: Resource): boolean =>
  type.inquires === 'after changes' || type.owners?.overrules !== undefined

/** An edit works on the file as it is then, so a planned one does not depend on its observation. */
const looksAtApply = (resource: Resource): boolean =>
  writtenBy(resource).every(({ edits, isInitial, becomes }) => (edits && !isInitial) || becomes === 'as it is')

/** Whether the change of a thing before the resource may alter its `own` work, or the guard of an imported command. */
const isOutdated = (resource: Resource, own: Planned | undefined, changing: ReadonlySet<string>): boolean => {
  const { type, want, endsPart, follows = [] } = resource
  if (endsPart && type.name === 'command') return want.on === undefined && (own === undefined || own.isRecheck === true)
  return follows.some((earlier) => changing.has(earlier)) && !(own && !resource.overrules && looksAtApply(resource))
}

/** Whether one of these changes outdates an imported task. A script would notify before it finds the task needless. */
const isCheckedAgain = (resource: Resource, earlier: () => readonly Entry[]): boolean => {
  const { type, want, endsPart, stampsToRenew } = resource
  const outdatedBy = type.name !== 'command' && (endsPart || stampsToRenew) ? type.order?.outdatedBy : undefined
  return outdatedBy !== undefined && earlier().some((change) => outdatedBy(want, change.resource))
}

/** The rest of the play up to the first resource that begins a part after a change, or through the first change that ends a part. */
export const nextPart = (hostRun: HostRun, play: number, planned: readonly Planned[]): readonly Entry[] => {
  const rest = restOfPlay(hostRun, play)
  const start = rest.findIndex(({ identity }) => identity === planned[0]?.identity)
  const ending = planned.find(({ resource, isRecheck }) => resource.endsPart && !isRecheck)
  const last = ending === undefined ? rest.length : rest.findIndex(({ identity }) => identity === ending.identity)
  // packages that follow each other stay one transaction
  const isBatched = ({ type }: Resource) => type === ending?.resource.type && type.batches?.applyAll !== undefined
  const byIdentity = new Map(planned.map((work) => [work.identity, work]))
  const things = new Set(planned.map(({ resource }) => thingOf(resource)))
  const changesBefore = (index: number) => rest.slice(start, index).filter(({ identity }) => byIdentity.has(identity))
  const begins = ({ identity, resource }: Entry, index: number) =>
    beginsPart(resource) ||
    isOutdated(resource, byIdentity.get(identity), things) ||
    isCheckedAgain(resource, () => changesBefore(index))
  const end = rest.findIndex(
    (entry, index) =>
      start >= 0 && index > start && (begins(entry, index) || (index > last && !isBatched(entry.resource))),
  )
  return end === -1 ? rest : rest.slice(0, end)
}

/** The play's entries that must hold after its next part. A role may stop a service, work, and start it in a later part. */
export const settledAfterPart = (hostRun: HostRun, play: number, planned: readonly Planned[]): readonly Entry[] => {
  const ahead = new Set(restOfPlay(hostRun, play).slice(nextPart(hostRun, play, planned).length))
  const hasWorkAhead = [...ahead].some(
    ({ identity, resource }) => hostRun.approved.has(identity) || resource.type.owners?.overrules,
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

export const followReplies = async (hostRun: HostRun, play: number, input: RunInput): Promise<void> => {
  const owned = new Set(hostRun.entries.map(({ identity }) => identity))
  const changed = await settleReplies(hostRun, (entries) => observeEntries(hostRun, entries, 'probe', input, play))
  for (const { identity } of changed) hostRun.parts.replanned.add(identity)
  hostRun.entries = hostRun.entries.filter(({ identity, resource }) => !resource.one || owned.has(identity))
}
