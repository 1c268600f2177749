/** Each declaration of a unit is a step: the unit is made current with that declaration's inputs, at its place. */

import { dirname, resolve } from 'node:path/posix'
import { identityOf, type Placed, type Resource, writtenBy } from '../../declare/resource.ts'
import { directoriesOf, inputsOf, isDirectoryInput, writesIn } from '../../declare/stamps.ts'
import { placesAfter, withLaterRoles, withoutRepeats, withWant } from '../../declare/steps.ts'
import { startingOptionOf } from './mask.ts'
import { isLink, pathsOf, watchedBy } from './observe.ts'
import type { ServiceWant as Want } from './options.ts'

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
  const steps = [...declarations, ...impliedSteps(declarations, site)]
    .sort((first, second) => first.position - second.position)
    .map((step) => withWant(step, { ...withUnitOptions(step, declarations, merged), ...inputsAt(step, wants, site) }))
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
      !site.some(
        ({ play, position, resource }) => play === step.play && position > step.position && mayUseUnit(resource),
      )
    return withWant(step, { ...want, running: true, ...(isHandedOn && { mayStartLater: true }) })
  })
}

const mayUseUnit = ({ type }: Resource): boolean =>
  type.waits !== undefined || type.order?.asksProgram === true || type.name === 'command'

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

/** The resources that declare a path in these directories, or the target of a link there. */
export const writersIn = (directories: readonly string[], site: readonly Placed[]): readonly Placed[] => {
  if (directories.length === 0) return []
  const targets = site.flatMap(({ resource }) =>
    isLink(resource) && writesIn(directories, resource) ? [resolve(dirname(resource.id), resource.want.target)] : [],
  )
  return site.filter(
    ({ resource }) => writesIn(directories, resource) || writtenBy(resource).some(({ path }) => targets.includes(path)),
  )
}

/** A role that writes to an input directory after the unit's step gets a step too: before its next wait, or last. */
const impliedSteps = (declarations: readonly Step[], site: readonly Placed[]): readonly Step[] => {
  const [first] = declarations as readonly [Step]
  const directories = directoriesOf(declarations.flatMap(({ resource }) => inputsIn(resource.want)))
  const writers = writersIn(directories, site).filter(({ position }) => position > first.position)
  return placesAfter(writers, declarations, site).map((place) => withWant({ ...place, resource: first.resource }, {}))
}

/** A step also follows what its role changes of the inputs of other declarations, such as a line of their file. */
const inputsAt = (step: Step, wants: readonly Want[], site: readonly Placed[]): Want => {
  const isBefore = ({ position }: Placed) => position < step.position
  const inRole = site.filter((placed) => placed.play === step.play && isBefore(placed))
  const inputsFor = (list: 'restartOn' | 'reloadOn'): readonly Resource[] => {
    const declared = step.resource.want[list] ?? []
    const ofUnit = wants.flatMap((want) => want[list] ?? [])
    const files = new Set(pathsOf(ofUnit).filter((path) => !isDirectoryInput(path) && !path.startsWith(RECORDS)))
    const identities = new Set(ofUnit.filter(({ watchedStamp }) => watchedStamp === undefined).map(identityOf))
    const isInput = (resource: Resource) =>
      identities.has(identityOf(resource)) || inputsOf(resource).some((path) => files.has(path))
    const isWritten = (input: Resource) =>
      writersIn(directoriesOf([input]), site).some((writer) => inRole.includes(writer))
    const inputs = [...declared, ...inRole.map(({ resource }) => resource).filter(isInput), ...ofUnit.filter(isWritten)]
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
