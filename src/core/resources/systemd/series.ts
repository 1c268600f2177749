/** A loop may declare a unit after each of hundreds of files. Only files lie between those steps, so one can serve many. */
import { dirname } from 'node:path/posix'
import { isDeepStrictEqual } from 'node:util'
import { isOfFiles, type Placed, type Written, writtenBy } from '../../declare/resource.ts'
import { writingAt, writingWithin } from '../../declare/search-keys.ts'
import { withWant } from '../../declare/steps.ts'
import { declarationsIn } from '../common/neighbours.ts'
import type { ServiceWant } from './options.ts'

type Step = Placed<ServiceWant>

const SHORTEST = 3

const optionsOf = ({ resource: { want } }: Step): ServiceWant => ({ ...want, restartOn: [], reloadOn: [] })

/** A whole file or directory needs only its parent. An edit, a mode or a removal depends on the path itself. */
const neededFor = ({ path, becomes, edits }: Written): string =>
  !edits && (becomes === 'a file' || becomes === 'a directory') ? dirname(path) : path

/** The earlier step may create a path, such as the unit's StateDirectory, unless a declaration shows that it is there. */
const needsNothingOf = (earlier: Step, { resource, position }: Placed, site: readonly Placed[]): boolean => {
  const showsBefore = (key: string, place: number) =>
    declarationsIn(site).some(
      [key],
      (other) => other.position < place && writtenBy(other.resource).every(({ becomes }) => becomes !== 'nothing'),
    )
  const isThere = (path: string) =>
    showsBefore(writingWithin(path), earlier.position) || showsBefore(writingAt(path), position)
  return isOfFiles(resource) && writtenBy(resource).map(neededFor).every(isThere)
}

/** An imported role restarts as often as Ansible. */
const continues = (earlier: Step, step: Step, site: readonly Placed[]): boolean => {
  if (step.isImported || step.play !== earlier.play) return false
  for (let position = earlier.position + 1; position < step.position; position++)
    if (!needsNothingOf(earlier, site[position] as Placed, site)) return false
  return isDeepStrictEqual(optionsOf(earlier), optionsOf(step))
}

/** The first of a series stays, because it may start the unit. The last takes over the inputs of those between. */
const shortened = (series: readonly Step[]): readonly Step[] => {
  if (series.length < SHORTEST) return series
  const [first, ...rest] = series as readonly [Step, ...Step[]]
  const last = rest.at(-1) as Step
  const inputsIn = (list: 'restartOn' | 'reloadOn') => rest.flatMap(({ resource }) => resource.want[list] ?? [])
  return [
    first,
    withWant(last, { ...last.resource.want, restartOn: inputsIn('restartOn'), reloadOn: inputsIn('reloadOn') }),
  ]
}

export const withShortSeries = (declarations: readonly Step[], site: readonly Placed[]): readonly Step[] => {
  if (declarations.length < SHORTEST) return declarations
  const all: Step[][] = []
  for (const step of declarations) {
    const series = all.at(-1)
    if (series !== undefined && continues(series.at(-1) as Step, step, site)) series.push(step)
    else all.push([step])
  }
  return all.flatMap(shortened)
}
