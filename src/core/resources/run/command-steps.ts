/** A command with `on` runs at its declaration, and again in each later role that writes to its inputs. */

import { identityOf, type Placed, stampOf } from '../../declare/resource.ts'
import { directoriesOf } from '../../declare/stamps.ts'
import { withLaterRoles, withWant } from '../../declare/steps.ts'
import { byPosition, writersIn, writersOf } from '../common/neighbours.ts'
import { placesAfter } from '../common/places-after.ts'
import { pathsOf } from '../systemd/observe.ts'
import { type CommandWant, following } from './command-script.ts'

type Step = Placed<CommandWant>

/** Declarations whose inputs have the same paths share their records, so the last run counts for all of them. */
export const commandSteps = (declarations: readonly Step[], site: readonly Placed[], merged: CommandWant) => {
  if (merged.on === undefined) return undefined
  const byPaths = Map.groupBy(declarations, ({ resource }) =>
    pathsOf(resource.want.on ?? [])
      .toSorted()
      .join('\0'),
  )
  const steps = [...byPaths].flatMap(([paths, sharing], index) => {
    const first = sharing[0] as Step
    return stepsLike(index === 0 ? first : withOwnRecords(first, paths), sharing, site)
  })
  return withLaterRoles(steps.sort(byPosition))
}

const withOwnRecords = (step: Step, key: string): Step => {
  const { want } = step.resource
  if (want.declared === undefined) return step
  const records = stampOf(`${want.name}\0${key}`)
  const { guard, alreadyDone } = want.declared
  return withWant(step, { ...want, records, unless: following(records, want.on ?? [], guard, alreadyDone) })
}

const stepsLike = (first: Step, declarations: readonly Step[], site: readonly Placed[]): readonly Step[] => {
  const later = writersAfter(first, site)
  const implied = placesAfter(later, declarations, site).map((place) => ({ ...place, resource: first.resource }))
  const steps = [...declarations, ...implied].filter(({ isSelected }) => isSelected).sort(byPosition)
  const { want } = first.resource
  // a role's package or command may write to a directory too
  const hasDirectory = directoriesOf(want.on).length > 0
  return steps.flatMap((step, index) => {
    const previous = steps[index - 1]
    const writers = later
      .filter(({ position }) => position > (previous ?? first).position && position < step.position)
      .map(({ resource }) => resource)
    if (writers.length > 0) return withWant(step, { ...want, writers })
    return previous === undefined || (hasDirectory && previous.play !== step.play) ? withWant(step, want) : []
  })
}

const writersAfter = ({ resource: { want }, position }: Step, site: readonly Placed[]): readonly Placed[] => {
  const paths = pathsOf(want.on ?? [])
  const inputs = new Set(want.on?.map(identityOf))
  const ofFiles = writersOf(paths, site)
  return [...ofFiles, ...writersIn(directoriesOf(want.on), site)].filter(
    (writer) => writer.position > position && !inputs.has(identityOf(writer.resource)),
  )
}
