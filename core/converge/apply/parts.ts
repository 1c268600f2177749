/** A play with inquiries is applied in parts, because a change may alter the reply to a later inquiry. */
import type { HostRun, RunInput } from '../host-run.ts'
import type { Entry } from '../observe/compile.ts'
import { observeEntries } from '../observe/observe.ts'
import { isInquiry, settleReplies } from '../observe/replies.ts'
import type { Planned } from '../plan/plan.ts'

export const restOfPlay = ({ entries, passed }: HostRun, play: number): readonly Entry[] =>
  entries.filter((entry) => entry.play === play && !passed.has(entry.identity))

/** The rest of the play up to the first inquiry after a change, or through the first change that ends a part. */
export const nextPart = (hostRun: HostRun, play: number, planned: readonly Planned[]): readonly Entry[] => {
  const rest = restOfPlay(hostRun, play)
  const start = rest.findIndex(({ identity }) => identity === planned[0]?.identity)
  const last = planned.find(({ resource, isRecheck }) => resource.endsPart && !isRecheck)?.identity
  const end = rest.findIndex(
    (entry, index) => start >= 0 && index > start && (isInquiry(entry) || rest[index - 1]?.identity === last),
  )
  return end === -1 ? rest : rest.slice(0, end)
}

/** Returns whether more of the play follows. */
export const passPart = (hostRun: HostRun, play: number, planned: readonly Planned[]): boolean => {
  const part = nextPart(hostRun, play, planned)
  const rest = restOfPlay(hostRun, play).slice(part.length)
  for (const { identity } of part) hostRun.passed.add(identity)
  // the plan took these for one script, in which an earlier change may start a service or bring a file
  for (const { identity } of rest) hostRun.reshaped.add(identity)
  hostRun.stale ||= rest.length > 0
  return rest.length > 0
}

export const followReplies = async (hostRun: HostRun, play: number, input: RunInput): Promise<void> => {
  const owned = new Set(hostRun.entries.map(({ identity }) => identity))
  const changed = await settleReplies(hostRun, (entries) => observeEntries(hostRun, entries, 'probe', input, play))
  for (const { identity } of changed) hostRun.reshaped.add(identity)
  hostRun.entries = hostRun.entries.filter(({ identity, resource }) => !resource.one || owned.has(identity))
}
