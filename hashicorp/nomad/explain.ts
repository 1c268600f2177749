import type { Answer } from '../../core/resources/http/client.ts'

/**
 * The shell function `evidence JOB DEPLOYMENT TASKS` prints diagnostics for a stuck job: its evaluations, and up to two
 * unhealthy allocations of the deployment, or else of `$unwell`, with the end of their tasks' logs.
 * Source: https://developer.hashicorp.com/nomad/api-docs/deployments, /allocations and /client ("Stream Logs")
 */
export const EVIDENCE = `
evidence() {
  ask_job "/v1/job/$1/evaluations"
  report
  if [ -n "$2" ]; then
    ask_job "/v1/deployment/allocations/$2"
    unwell=$(field ID 99 | sort -u)
  fi
  shown=0
  for id in $unwell; do
    ask_job "/v1/allocation/$id"
    case $answer in *'"Healthy":true'*) continue ;; esac
    [ $shown -lt 2 ] || break
    shown=$((shown + 1))
    report
    for task in $3; do
      for stream in stderr stdout; do
        ask_job "/v1/client/fs/logs/$id?task=$task&type=$stream&plain=true&origin=end&offset=20000"
        report
      done
    done
  done
}`

/** Why a job is stuck. */
export type Explanation = Readonly<{
  /** A short cause to append to a sentence. Empty if unknown. */
  reason: string
  /** The last events of the allocations, and their tasks' logs. */
  lines: readonly string[]
  /** Whether Nomad reports that it will not retry. Default: no. */
  isFinal?: boolean
}>

/**
 * Nomad's event for a task that it does not restart, because the driver can never run it.
 * Source: hashicorp/nomad, client/allocrunner/taskrunner/restarts/restarts.go
 */
export const FINAL = 'Error was unrecoverable'

/** Events that follow a failure and do not name its cause. Source: the same, and client/allochealth/tracker.go */
const CONSEQUENCES = /^(Error was unrecoverable|Unhealthy because of failed task|Exceeded allowed attempts)/

/** An error caused by the driver's configuration → the var that fixes it. */
const ALLOWED_BY: readonly (readonly [refusal: RegExp, setting: string])[] = [
  [/volumes are not enabled/, 'nomad.dockerVolumes: true'],
]

type Allocation = Readonly<{
  ID: string
  Name: string
  NodeName: string
  ClientStatus: string
  TaskStates?: Readonly<Record<string, Readonly<{ Events?: readonly { DisplayMessage: string }[] | null }>>> | null
}>

type Evaluation = Readonly<{ Status: string; FailedTGAllocs?: Readonly<Record<string, Misplaced>> | null }>

/** Why Nomad cannot place a group's allocation, as plans and evaluations report it. */
type Misplaced = Readonly<Partial<Record<(typeof CAUSES)[number], Readonly<Record<string, number>> | null>>>
const CAUSES = ['ConstraintFiltered', 'DimensionExhausted'] as const

export const explained = (answers: readonly Answer[], job: string): Explanation => {
  const parts = answers.flatMap(({ asked, status, text }) =>
    status === 200 && asked.startsWith('GET /v1/allocation/') ? [allocationLines(JSON.parse(text), answers)] : [],
  )
  const evaluations = answers.find(({ asked, status }) => status === 200 && asked === `GET /v1/job/${job}/evaluations`)
  const reasons = [parts.find(({ reason }) => reason !== '')?.reason, blocked(JSON.parse(evaluations?.text ?? '[]'))]
  return {
    reason: reasons.map((one) => (one ? `; ${one}` : '')).join(''),
    lines: parts.flatMap(({ lines }) => lines),
    isFinal: parts.some(({ isFinal }) => isFinal),
  }
}

const allocationLines = (allocation: Allocation, answers: readonly Answer[]): Explanation => {
  const { ID, Name, NodeName, ClientStatus, TaskStates } = allocation
  const events = Object.values(TaskStates ?? {})
    .flatMap(({ Events }) => Events ?? [])
    .map(({ DisplayMessage }) => DisplayMessage.replaceAll(/\s+/g, ' ').slice(0, 300))
  const logs = answers
    .filter(({ asked, status }) => status === 200 && asked.startsWith(`GET /v1/client/fs/logs/${ID}?`))
    .map(({ asked, text }) => printed(/type=(\w+)/.exec(asked)?.[1] ?? '', text))
  const isFinal = events.includes(FINAL)
  const causes = events.filter((event) => !CONSEQUENCES.test(event))
  const worst = causes.findLast((event) => /fail|error|exit code|not enabled/i.test(event))
  const cause = logs.find(({ reason }) => reason !== '')?.reason ?? worst
  const setting = ALLOWED_BY.find(([refusal]) => refusal.test(cause ?? ''))?.[1]
  const way = setting === undefined ? '' : ` (${setting} allows it)`
  return {
    isFinal,
    reason: worst === undefined ? '' : `${Name} on ${NodeName}: ${cause}${way}`,
    lines: [
      `${Name} on ${NodeName} (${ClientStatus}), allocation ${ID.slice(0, 8)}:`,
      ...events.slice(-5).map((event) => `  event: ${event}`),
      ...logs.flatMap(({ lines }) => lines),
    ],
  }
}

/** The errors in a task's log, or else its last lines. Omits Java stack traces. */
const printed = (stream: string, text: string): Omit<Explanation, 'isFinal'> => {
  const lines = text
    .split('\n')
    .filter((line) => line.trim() !== '' && !/^\s+(at |\.{3} )/.test(line))
    .map((line) => line.slice(0, 300))
  const errors = lines.filter((line) => /Caused by:|Exception|ERROR/.test(line)).slice(-4)
  const cause = errors.findLast((line) => /Caused by:|Exception: /.test(line)) ?? ''
  const shown = errors.length > 0 ? errors : lines.slice(-6)
  return { reason: stream === 'stderr' ? cause : '', lines: shown.map((line) => `  ${stream}: ${line}`) }
}

const blocked = (evaluations: readonly Evaluation[]): string => {
  const waiting = evaluations.find(({ Status }) => Status === 'blocked')
  if (waiting === undefined) return ''
  const causes = Object.values(waiting.FailedTGAllocs ?? {}).flatMap((group) =>
    CAUSES.flatMap((cause) => Object.entries(group[cause] ?? {}).map(([what, nodes]) => `${what} (${nodes} nodes)`)),
  )
  return `Nomad finds no node for it: ${causes.join(', ')}`
}
