/** What decides, besides Nomad's plan, whether a job is submitted. */
import { quote } from '../../core/remote/shell.ts'
import type { Answer } from '../../core/resources/http/client.ts'
import type { SubmittedJob } from './job-plan.ts'
import { askStamp, isDone, type KeptJob, STAMPS } from './kept-job.ts'
import { type JobText, nameIn } from './namespace.ts'
import { findReverted } from './submission.ts'

type Service = Readonly<{ Name: string; CanaryTags?: readonly string[] | null }>

type Stopping = Readonly<{
  Name: string
  Services?: readonly Service[] | null
  /** Nanoseconds. */
  ShutdownDelay?: number | null
}>

type Template = Readonly<{ EmbeddedTmpl: string; ChangeMode: string }>

export type ParsedGroup = Stopping &
  Readonly<{
    Count: number
    Update?: Readonly<{ MaxParallel?: number; Canary?: number; AutoPromote?: boolean }> | null
    Tasks?: readonly (Stopping & Readonly<{ Templates?: readonly Template[] | null }>)[] | null
  }>

/** A declared job with Nomad's defaults. Source: hashicorp/nomad, api/jobs.go and api/tasks.go */
export type ParsedJob = Readonly<{
  ID: string
  Namespace: string
  Type: string
  TaskGroups?: readonly ParsedGroup[] | null
}>

export type JobState = Readonly<{
  /** How the declared job ended. `failed` is observed only where a retry is possible. */
  ended?: 'done' | 'failed' | 'reverted'
  /** Whether the running job has the current secrets. Undefined: it does not run, or it is never rolled. */
  stamp?: 'current' | 'outdated'
  parsed?: ParsedJob
}>

/** Follows `askJob`, and requires `OUTCOME`. The index marks its answers. */
export const askState = (job: JobText & Readonly<{ kept?: KeptJob }>, index: number): string => {
  const { kept, hcl } = job
  if (kept === undefined && !hcl.includes('auto_revert')) return ''
  const name = nameIn(job.id)
  const tell = (what: keyof JobState, value: string) => `asked='${index} ${what}' code=200 answer=${value}\nreport\n`
  const mayRetry = kept !== undefined && (kept.retry || kept.secrets !== undefined)
  return `${kept === undefined ? '' : tell('parsed', '$job')}ask_job ${quote(`/v1/job/${name}`)}
state= job=$answer version=$(field JobModifyIndex)
${findReverted(job)}
${mayRetry ? hasFailed(name) : ''}
[ "$state" = failed ] || state=
[ -z "$reverted" ] || state=reverted
! ${isDone(kept)} || state=done
${tell('ended', '$state')}${kept?.rolls ? `${askStamp(name)}\n${tell('stamp', '$stamp')}` : ''}`
}

const hasFailed = (name: string): string => `answer=$job
outcome ${quote(name)}
ask_job ${quote(`/v1/job/${name}/deployment`)}
[ "$(field JobSpecModifyIndex)" != "$version" ] || state=$(field Status)`

export const jobStateIn = (answers: readonly Answer[], index: number, running: SubmittedJob | undefined): JobState => {
  const [ended, stamp, parsed] = ['ended', 'stamp', 'parsed'].map(
    (what) => answers.find(({ asked }) => asked === `${index} ${what}`)?.text,
  )
  const isCurrent = stamp === running?.Meta?.[STAMPS.secrets]
  return {
    ...((ended === 'done' || ended === 'failed' || ended === 'reverted') && { ended }),
    ...(running !== undefined && stamp !== undefined && { stamp: isCurrent ? 'current' : 'outdated' }),
    ...(parsed && { parsed: JSON.parse(parsed) }),
  }
}
