import { type Placed, type Resource, thingOf } from '../../declare/resource.ts'
import { named, RUNNING_PROGRAM, runsProgram } from '../../declare/search-keys.ts'
import { withoutRepeats, withWant } from '../../declare/steps.ts'
import { declarationsIn } from '../common/neighbours.ts'
import type { UserWant } from './observe-users.ts'

type Step = Placed<UserWant>

/** A user is applied at its first declaration. It joins a later role's group there too, unless that may not exist yet. */
export const userSteps = (declarations: readonly Step[], site: readonly Placed[], merged: UserWant) => {
  if (declarations.length === 1 || merged.absent) return undefined
  const steps = declarations.map((step) => {
    const isKnown = (thing: string) => declarationsIn(site).some([thing], ({ position }) => position < step.position)
    const isDue = (group: string): boolean => {
      const naming = declarations.find(({ resource }) => resource.want.groups.includes(group)) ?? step
      const mayAddBetween = ({ position, resource }: Placed) =>
        position >= step.position &&
        position < naming.position &&
        mayAdd(group, resource) &&
        !isKnown(thingOf(resource))
      return (
        naming.position <= step.position ||
        isKnown(`group:${group}`) ||
        !declarationsIn(site).some([named('group', group), named('user', group), RUNNING_PROGRAM], mayAddBetween)
      )
    }
    return withWant(step, { ...merged, groups: merged.groups.filter(isDue) })
  })
  return withoutRepeats(steps, (later, earlier) => later.groups.every((group) => earlier.groups.includes(group)))
}

const mayAdd = (group: string, resource: Resource): boolean =>
  ['group', 'user'].includes(resource.type.name) ? resource.id === group : runsProgram(resource)
