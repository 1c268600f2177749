/** The warnings and refusals of a job's plan. */
import type { Change, PlanSoFar, Warning } from '../../core/declare/resource.ts'
import { ProbeError } from '../../core/errors.ts'
import type { PlannedJob } from './observe-jobs.ts'
import type { ParsedJob } from './parsed-job.ts'

/** `refuses`: it is an error to submit the job. */
export type Advice = Warning & Readonly<{ refuses?: boolean }>

export type Situation = Pick<PlannedJob, 'running' | 'others' | 'hosts'> & Readonly<{ willChange: boolean }>

/** The advice about a job as Nomad has parsed it. */
export type Advise = (job: ParsedJob, situation: Situation) => readonly Advice[]

const adviceOn = (have: PlannedJob, advise: Advise | undefined): readonly Advice[] =>
  (have.parsed && advise?.(have.parsed, { ...have, willChange: willChange(have) })) ?? []

const willChange = ({ changes, ended }: PlannedJob): boolean =>
  changes.length > 0 && ended !== 'done' && ended !== 'reverted'

const PLACE_IT = 'start the nodes that are down, offer what the job requires, or request less'

/** @throws ProbeError if the job must not be submitted, or if nothing in the run can make room for it */
export const refuseChange = (advise: Advise, have: PlannedJob, plan: PlanSoFar): void => {
  const refusal = adviceOn(have, advise).find(({ refuses }) => refuses)
  if (refusal !== undefined) throw new ProbeError(refusal.message, { hint: refusal.hint })
  const { unplaced, followsRelease } = have
  if (unplaced !== undefined && plan.nothingBeforePlay && !(unplaced.isFull && followsRelease))
    throw new ProbeError(unplaced.reason, { hint: PLACE_IT })
}

export const warningsAbout = (have: PlannedJob, advise: Advise | undefined): readonly Warning[] => {
  const { name, changes, inPlace, unplaced } = have
  const message = `job ${name} is submitted only if it fits by then. ${unplaced?.reason}`
  return [
    ...(inPlace ? changes.flatMap(unsigned) : []),
    ...(unplaced !== undefined && willChange(have) ? [{ message, hint: PLACE_IT }] : []),
    ...adviceOn(have, advise).filter(({ refuses }) => !refuses),
  ]
}

/**
 * A client stores identities only when an allocation starts, and trusts them at a restart until they expire.
 * Source: hashicorp/nomad 1.11.3, client/widmgr/widmgr.go, restoreStoredIdentities
 */
const unsigned = ({ property, to, removes }: Change): readonly Warning[] =>
  property.endsWith('.Service.Identity.ServiceName') && !removes
    ? [
        {
          message: `running allocations get the service ${to}, and can fail if Nomad restarts within the next hour`,
          hint: 'wait an hour before a reboot or upgrade, or change a task too, so that Nomad replaces them',
        },
      ]
    : []
