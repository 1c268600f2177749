/** Each declaration of a unit is a step: the unit is made current with that declaration's inputs, at its place. */

import { identityOf, type Placed, type Resource } from '../../declare/resource.ts'
import { directoriesOf, inputsOf, isDirectoryInput } from '../../declare/stamps.ts'
import { withLaterRoles, withoutRepeats, withWant } from '../../declare/steps.ts'
import { cachedFor } from '../../local/cached.ts'
import { lookupBy } from '../../local/lookup.ts'
import { byPosition, writersIn } from '../common/neighbours.ts'
import { placesAfter } from '../common/places-after.ts'
import { startingOptionOf } from './mask.ts'
import { pathsOf, watchedBy } from './observe.ts'
import type { ServiceWant as Want } from './options.ts'
import { withShortSeries } from './series.ts'

type Step = Placed<Want>

const STATES = ['enabled', 'running', 'masked'] as const

/** Only opposite states conflict. `serviceSteps` reads the result for the options that hold for the whole unit. */
export const mergeServices = (first: Want, second: Want): Want | undefined => {
  if (STATES.some((state) => first[state] !== undefined && second[state] === !first[state])) return undefined
  if ((first.masked && startingOptionOf(second)) || (second.masked && startingOptionOf(first))) return undefined
  const keep = first.keep && second.keep && [...new Set([...first.keep, ...second.keep])]
  const ignoreLog = first.ignoreLog && second.ignoreLog && [...first.ignoreLog, ...second.ignoreLog]
  return { ...second, ...definedIn(first), ...(keep && { keep }), ...(ignoreLog && { ignoreLog }) }
}

export const serviceSteps = (declarations: readonly Step[], site: readonly Placed[], merged: Want) => {
  const wants = declarations.map(({ resource }) => resource.want)
  if (wants.length === 1 && directoriesOf(inputsIn(merged)).length === 0) return undefined
  const own = withShortSeries(declarations, site)
  const steps = [...own, ...impliedSteps(own, site)]
    .sort(byPosition)
    .map((step) => withWant(step, { ...withUnitOptions(step, own, merged), ...inputsAt(step, wants, site) }))
  const watched = watchedBy([...wants, ...steps.map(({ resource }) => resource.want)])
  return withLaterRoles(withLaterStarts(withoutRepeats(steps, addsNothing), site)).map((step) =>
    withWant(step, { ...step.resource.want, watched, leftToLater: writtenLater(step, site) }),
  )
}

/**
 * A later role's broken file keeps a stopped unit from starting, and that role must get the chance to correct it. So a
 * failed start is handed on to its step, unless the rest of the earlier role may need the unit.
 */
const withLaterStarts = (steps: readonly Step[], site: readonly Placed[]): readonly Step[] => {
  let isHandedOn = false
  return steps.map((step, index) => {
    const { want } = step.resource
    if (!want.running && !isHandedOn) return step
    isHandedOn =
      steps[index + 1]?.play !== step.play &&
      steps.slice(index + 1).some(({ resource }) => inputsIn(resource.want).length > 0) &&
      (lastUsesIn(site).get(step.play) ?? -1) <= step.position
    return withWant(step, { ...want, running: true, ...(isHandedOn && { mayStartLater: true }) })
  })
}

const mayUseUnit = ({ type }: Resource): boolean =>
  type.waits !== undefined || type.order?.asksProgram === true || type.name === 'command'

/** By play: the position of its last resource that may use a unit. */
const lastUsesIn = cachedFor(
  (site: readonly Placed[]) =>
    new Map(site.filter(({ resource }) => mayUseUnit(resource)).map(({ play, position }) => [play, position])),
)

const inputsIn = ({ restartOn = [], reloadOn = [] }: Want): readonly Resource[] => [...restartOn, ...reloadOn]

const definedIn = (options: object): Want =>
  Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined))

const addsNothing = (later: Want, earlier: Want): boolean =>
  inputsIn(later).length === 0 && STATES.every((state) => later[state] === earlier[state])

/** A later role's validator is left out, because its program may not be installed yet. */
const withUnitOptions = ({ resource, position }: Step, declarations: readonly Step[], merged: Want): Want => {
  const { within, noBlock, reloadBeforeRestart, ownHealth, undo, keep, ignoreLog } = merged
  const soFar = declarations.filter((declaration) => declaration.position <= position)
  const validators = [...new Set(soFar.flatMap((declaration) => declaration.resource.want.validate ?? []))]
  const validate = validators.length > 1 ? validators.map((script) => `(\n${script}\n)`).join('\n') : validators[0]
  return definedIn({
    within,
    noBlock,
    reloadBeforeRestart,
    ownHealth,
    undo,
    ...definedIn(resource.want),
    keep,
    ignoreLog,
    validate,
  })
}

/** A role that writes to an input directory after the unit's step gets a step too: before its next wait, or last. */
const impliedSteps = (declarations: readonly Step[], site: readonly Placed[]): readonly Step[] => {
  const [first] = declarations as readonly [Step]
  const directories = directoriesOf(declarations.flatMap(({ resource }) => inputsIn(resource.want)))
  const writers = writersIn(directories, site).filter(({ position }) => position > first.position)
  return placesAfter(writers, declarations, site).map((place) => withWant({ ...place, resource: first.resource }, {}))
}

/** The declarations by their identity, and by the paths that show their change. */
const inputsAmong = lookupBy<Placed>(({ resource }) => [identityOf(resource), ...inputsOf(resource)])

/** A step also follows what its role changes of the inputs of other declarations, such as a line of their file. */
const inputsAt = (step: Step, wants: readonly Want[], site: readonly Placed[]): Want => {
  const isBefore = ({ position }: Placed) => position < step.position
  const isInRole = (placed: Placed) => placed.play === step.play && isBefore(placed)
  const inputsFor = (list: 'restartOn' | 'reloadOn'): readonly Resource[] => {
    const declared = step.resource.want[list] ?? []
    const ofUnit = wants.flatMap((want) => want[list] ?? [])
    const files = pathsOf(ofUnit).filter((path) => !isDirectoryInput(path) && !path.startsWith(RECORDS))
    const identities = ofUnit.filter(({ watchedStamp }) => watchedStamp === undefined).map(identityOf)
    const inRole = inputsAmong(site)
      .filter([...identities, ...files])
      .filter(isInRole)
    const isWritten = (input: Resource) => writersIn(directoriesOf([input]), site).some(isInRole)
    const inputs = [...declared, ...inRole.map(({ resource }) => resource), ...ofUnit.filter(isWritten)]
    const contents = writersIn(directoriesOf(inputs), site).filter(isBefore)
    const followed = [...inputs, ...contents.map(({ resource }) => resource)]
    return [...new Map(followed.map((input) => [`${identityOf(input)} ${input.watchedStamp}`, input])).values()]
  }
  return { restartOn: inputsFor('restartOn'), reloadOn: inputsFor('reloadOn') }
}

/** Resources of different types can share a stamp there. */
const RECORDS = '/var/lib/caravan/changed/'

/** A later role may have left a broken file in such a directory, and must get the chance to correct it. */
const writtenLater = (step: Step, site: readonly Placed[]): readonly string[] =>
  directoriesOf(inputsIn(step.resource.want)).filter((directory) =>
    writersIn([directory], site).some(({ isSelected, position }) => isSelected && position > step.position),
  )
