/**
 * Several declarations of one thing are usually merged, and applied at the first. A type with `owners.steps` is applied
 * at several places instead, such as a service that is reloaded after the files of each role.
 */
import { amended } from './amended.ts'
import { identityOf, type Placed, type Resource } from './resource.ts'

/** The selected steps of a host in their order. `mergedOf` returns the merged declarations of an identity. */
export const inSteps = (site: readonly Placed[], mergedOf: (identity: string) => Resource): readonly Placed[] =>
  [...Map.groupBy(site, ({ resource }) => identityOf(resource))]
    .flatMap(([identity, declarations]) => stepsOf(mergedOf(identity), declarations, site))
    .sort((first, second) => first.position - second.position)

const stepsOf = (merged: Resource, declarations: readonly Placed[], site: readonly Placed[]): readonly Placed[] => {
  const steps = merged.type.owners?.steps?.(declarations, site, merged.want)
  if (steps !== undefined) return steps.filter(({ isSelected }) => isSelected).map(numbered)
  const first = declarations.find(({ isSelected }) => isSelected)
  return first === undefined ? [] : [{ ...first, resource: merged }]
}

const numbered = (placed: Placed, index: number): Placed =>
  index === 0 ? placed : { ...placed, resource: amended(placed.resource, { step: index + 1 }) }

export const withWant = <Want>(placed: Placed<Want>, want: Want): Placed<Want> => ({
  ...placed,
  resource: amended(placed.resource, { want }),
})

/** The selected declarations, without each that `repeats` an earlier one. */
export const withoutRepeats = <Want>(
  declarations: readonly Placed<Want>[],
  repeats: (later: Want, earlier: Want) => boolean,
): readonly Placed<Want>[] =>
  declarations
    .filter(({ isSelected }) => isSelected)
    .filter(({ resource }, index, selected) =>
      selected.slice(0, index).every((earlier) => !repeats(resource.want, earlier.resource.want)),
    )

/** For steps whose program also reads the files of later roles, which are still the old ones then. */
export const withLaterRoles = <Want>(steps: readonly Placed<Want>[]): readonly Placed<Want>[] =>
  steps.map((step, index) => {
    const laterRoles = [...new Set(steps.slice(index).map(({ role }) => role))].slice(1)
    return laterRoles.length === 0 ? step : { ...step, resource: amended(step.resource, { laterRoles }) }
  })

/** The hint for such a step when it fails. */
export const detourFor = ({ laterRoles }: Resource): string | undefined =>
  laterRoles &&
  `if the cause is a file that a later role changes, run that role first: ${laterRoles.map((role) => `--roles ${role}`).join(' or ')}`
