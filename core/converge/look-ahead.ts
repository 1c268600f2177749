import { active, eachActive, type HostRun, type RunInput, selectedPlays } from './host-run.ts'
import { observeAgain } from './observe.ts'
import { makePlan, type Plan } from './plan.ts'

/**
 * After a change, observes in one round trip the plays from `next` up to the next one with planned work. If no work is
 * left, it observes all plays, which is the verification. Returns the plays that have nothing to do on any host.
 */
export const lookAhead = async (
  next: number,
  hostRuns: readonly HostRun[],
  plan: Plan,
  input: RunInput,
): Promise<ReadonlySet<number> | undefined> => {
  const isOutdated = ({ touched, stale }: HostRun) => touched || stale
  // A failed host may have owned cluster resources.
  const isComplete = () => active(hostRuns).length === hostRuns.length
  if (!hostRuns.some(isOutdated) || !isComplete()) return undefined
  const busy = new Set([...plan.values()].flatMap(({ planned }) => planned.map(({ play }) => play)))
  const all = selectedPlays(input)
  const end = all.find((play) => play >= next && busy.has(play))
  const idle = new Set(end === undefined ? all : all.filter((play) => play >= next && play < end))
  const differing = new Set<number>()
  await eachActive(hostRuns, input, async (hostRun) => {
    const asked = hostRun.entries.filter(
      ({ play, resource }) => idle.has(play) && (resource.one || isOutdated(hostRun)),
    )
    if (asked.length > 0) await observeAgain(hostRun, asked, input, end === undefined ? undefined : next)
    for (const [play, entries] of Map.groupBy(asked, (entry) => entry.play)) {
      const [own] = makePlan([{ host: hostRun.host.name, entries, haves: hostRun.haves }], true).values()
      if (own?.planned.length !== 0 || own.problems.length > 0) differing.add(play)
    }
  })
  return isComplete() ? new Set([...idle].filter((play) => !differing.has(play))) : undefined
}
