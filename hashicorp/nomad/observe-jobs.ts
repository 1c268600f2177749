/** The probe of `nomadJob`. */
import { type Observed, Unknown } from '../../core/declare/resource.ts'
import { unexpectedOutput } from '../../core/resources/common/observe.ts'
import { type Answer, answersIn } from '../../core/resources/http/client.ts'
import { ANSWERS, askJob, type JobPlan, jobPlanIn, runningIn, type SubmittedJob } from './job-plan.ts'
import { askState, type JobState, jobStateIn } from './job-state.ts'
import type { KeptJob } from './kept-job.ts'
import { ASK_JOB, accessTo, type JobText } from './namespace.ts'
import { ASK_UNDECLARED, noteDeclared, undeclaredIn } from './other-jobs.ts'
import { OUTCOME } from './outcome.ts'
import type { ParsedJob } from './parsed-job.ts'

/** The part of `NomadJobWant` that decides what is observed. */
type Declared = Readonly<{
  id: string
  want: Omit<JobText, 'id'> &
    Readonly<{
      kept?: KeptJob
      seesUndeclared?: boolean
      isOurs?: (job: SubmittedJob) => boolean
      release?: Readonly<{ of: (job: SubmittedJob) => string | undefined }>
      stopsFor?: string
    }>
}>

export type PlannedJob = Extract<JobPlan, { kind: 'planned' }> &
  JobState &
  Readonly<{
    /** The job's name, or `NAMESPACE/NAME`. */
    name?: string
    running?: ParsedJob
    /** The running version, if known. */
    from?: string | undefined
    /** The running job differs in `stopsFor`. */
    mustStop?: true
    /** The other jobs: as they are declared, or else as they run. */
    others?: readonly ParsedJob[]
    /** True: a running job changes before this one, which may free resources. */
    followsRelease?: boolean
  }>

export type NomadJobHave = Readonly<{ kind: 'foreign' }> | Exclude<JobPlan, { kind: 'planned' }> | PlannedJob

export const askJobs = (resources: readonly Declared[]): string => {
  const jobs = resources.map(({ id, want }) => ({ id, ...want }))
  const each = jobs.map((job, index) => `${accessTo(job)}${noteDeclared(job.id)}${askJob(job)}${askState(job, index)}`)
  const undeclared = jobs.some(({ seesUndeclared }) => seesUndeclared) ? ASK_UNDECLARED : ''
  return `${ASK_JOB}${OUTCOME}\ndeclared=\n${each.join('')}${undeclared}`
}

export const jobsIn = (output: string, resources: readonly Declared[]): Observed<NomadJobHave> => {
  const { plans = [], states = [] } = Object.groupBy(answersIn('nomadJob', output), ({ asked }) =>
    /^\d/.test(asked) ? 'states' : 'plans',
  )
  if (plans.length !== ANSWERS * resources.length) unexpectedOutput('nomadJob', `${plans.length} answers`)
  const haves = resources.map((resource, index) =>
    haveOf(resource, plans.slice(ANSWERS * index, ANSWERS * (index + 1)), states, index),
  )
  return withNeighbours(haves, undeclaredIn(states))
}

const haveOf = (
  { id, want }: Declared,
  plans: readonly Answer[],
  states: readonly Answer[],
  index: number,
): NomadJobHave | Unknown => {
  const running = runningIn(plans[0])
  if (running !== undefined && want.isOurs?.(running) === false) return { kind: 'foreign' }
  const plan = jobPlanIn(plans, want.hcl)
  if (Unknown.is(plan) || plan.kind === 'unfit') return plan
  const { parsed, ...state } = jobStateIn(states, index, running)
  const Namespace = id.includes('/') ? id.slice(0, id.indexOf('/')) : (parsed?.Namespace ?? 'default')
  const have = { ...plan, ...state, name: id, ...(parsed && { parsed: { ...parsed, Namespace } }) }
  if (running === undefined) return have
  const { stopsFor, hcl, release } = want
  const has = (text = '') => stopsFor !== undefined && text.includes(JSON.stringify(stopsFor))
  const mustStop = has(plans[0]?.text) !== has(hcl)
  return { ...have, running: running as ParsedJob, from: release?.of(running), ...(mustStop && { mustStop }) }
}

const withNeighbours = (haves: readonly (NomadJobHave | Unknown)[], undeclared: readonly ParsedJob[]) => {
  const planned = haves.filter((have): have is PlannedJob => !Unknown.is(have) && have.kind === 'planned')
  return haves.map((have) => {
    if (Unknown.is(have) || have.kind !== 'planned') return have
    const declared = planned.flatMap((other) => (other === have ? [] : (other.parsed ?? [])))
    const earlier = planned.slice(0, planned.indexOf(have))
    const followsRelease = earlier.some(({ running, changes }) => running !== undefined && changes.length > 0)
    return { ...have, others: [...declared, ...undeclared], followsRelease }
  })
}
