/** A plan observes a unit once, so a later step must allow for what the earlier steps will do. */
import type { Change, PlanSoFar, Resource } from '../../declare/resource.ts'
import type { Verb } from './marker.ts'
import type { ServiceHave } from './observe.ts'
import type { ServiceWant } from './options.ts'

/** The properties whose change makes a unit read these inputs. */
const READS: Readonly<Record<Verb, readonly string[]>> = {
  restart: ['running', 'restart'],
  reload: ['running', 'restart', 'reload'],
}

const lastStepWith = (properties: readonly string[], { earlierSteps = [] }: PlanSoFar) =>
  earlierSteps.findLast(({ changes }) => changes.some(({ property }) => properties.includes(property)))

export const afterEarlierSteps = (have: ServiceHave, plan: PlanSoFar): ServiceHave => {
  const switched = lastStepWith(['running'], plan)
  return {
    ...have,
    ...(switched && { active: switched.resource.want.running ? 'active' : 'inactive' }),
    ...(lastStepWith(READS.restart, plan) && { restart: { ...have.restart, isStale: false } }),
    ...(lastStepWith(READS.reload, plan) && { reload: { ...have.reload, isStale: false } }),
  }
}

/** Whether an earlier step makes this change. Only restarts and reloads can be needed again. */
export const isPlannedEarlier = ({ property }: Change, plan: PlanSoFar): boolean =>
  !(property in READS) &&
  lastStepWith(property === 'parts' ? ['parts', ...READS.restart] : [property], plan) !== undefined

/** The inputs that change after the unit last reads them. */
export const unreadInputs = (verb: Verb, inputs: readonly Resource[], plan: PlanSoFar): readonly Resource[] => {
  const reading = lastStepWith(READS[verb], plan)
  return inputs.filter((input) => plan.triggersRestart(input) && (reading?.isFollowedBy(input) ?? true))
}

/** Whether this step leaves a failed start to the next one. A unit that was not installed has no old files. */
export const handsStartOn = ({ mayStartLater }: ServiceWant, changes: readonly Change[]): boolean =>
  mayStartLater === true && changes.some(({ property, was }) => property === 'running' && was !== 'uninstalled')

/** The plan lists that start, so that the approval covers it. The step's play observes whether it is needed. */
export const inheritedStart = ({ earlierSteps = [] }: PlanSoFar): readonly Change[] => {
  const previous = earlierSteps.at(-1)
  return previous && handsStartOn(previous.resource.want, previous.changes)
    ? [{ property: 'running', from: '(if the earlier start fails)', to: 'active' }]
    : []
}
