import type { Resource, ResourceType } from '../declare/resource.ts'
import { waitForDeadMen } from './dead-man.ts'
import { prelude } from './frames.ts'
import { probePlaces } from './obstacles.ts'
import { probeDirectories } from './root-alone.ts'

export type Batch = Readonly<{ type: ResourceType<unknown, unknown>; resources: readonly Resource[] }>

export const batchesOf = (resources: readonly Resource[]): readonly Batch[] => {
  const byType = Map.groupBy(resources, ({ type }) => type)
  return [...byType].map(([type, batch]) => ({ type: type as ResourceType<unknown, unknown>, resources: batch }))
}

/** Waits for an apply that outlived its controller, or the probe would be stale. `patience` is in seconds. */
const waitForApply = `
if [ -e /run/caravan/lock ]; then
  exec 9</run/caravan/lock
  flock -s -w "\${patience:-300}" 9 || { echo 'another run is still applying changes' >&2; exit 75; }
  exec 9<&-
fi`

/** The names of the script's frames. One extra frame holds their timings. */
export const frameNames = (batches: readonly Batch[]): readonly string[] => [
  'facts',
  ...batches.map(({ type }) => type.name),
  'directories',
  'paths',
]

const laneOf = (batch: Batch | undefined): number => (batch?.type.asksProgram ? 2 : batch?.type.waits ? 1 : 0)

/**
 * One read-only script that prints the facts and observes all resources. Three lanes run in parallel: host state,
 * waits, and queries to programs. Pipes keep their output in order, so no temporary file is needed.
 */
export const probeScript = (nonce: string, facts: string, batches: readonly Batch[]): string => {
  const all = batches.flatMap(({ resources }) => resources)
  const observing = batches.map(({ type, resources }) => type.probe(resources))
  const fragments = [facts, ...observing, probeDirectories(all), probePlaces(all)]
  const timers = `
caravan_began() { read -r caravan_from _ </proc/uptime; }
caravan_took() { read -r caravan_to _ </proc/uptime; frame ${fragments.length} output; echo "$1 $caravan_from $caravan_to"; }`
  const framed = fragments.map(
    (fragment, index) =>
      `caravan_began\nframe ${index} begin\n(\n${fragment}\n) </dev/null\nframe ${index} end $?\ncaravan_took ${index}\n`,
  )
  const lanes = [0, 1, 2]
    .map((lane) => framed.filter((_, index) => laneOf(batches[index - 1]) === lane).join(''))
    .filter((lane) => lane !== '')
    .reduce((earlier, lane) => `{\n${lane}} | {\n${earlier}cat\n}\n`)
  return [prelude(nonce), waitForApply, waitForDeadMen, timers, lanes].join('\n')
}

/** Parses the last frame into seconds per frame name. The host's clock has a resolution of 10 ms. */
export const parseTimes = (output: string, names: readonly string[]): Readonly<Record<string, number>> =>
  Object.fromEntries(
    [...output.matchAll(/^(\d+) (\d{1,12}\.\d\d) (\d{1,12}\.\d\d)$/gm)].flatMap(([, index, from, to]) => {
      const [name, seconds] = [names[Number(index)], Math.round((Number(to) - Number(from)) * 100) / 100]
      return name !== undefined && seconds > 0 ? [[name, seconds]] : []
    }),
  )
