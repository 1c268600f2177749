import { type Change, declare, type Resource, type ResourceType, type Unknown } from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'
import { quote } from '../../remote/shell.ts'
import { unexpectedOutput } from '../common/observe.ts'
import { type HttpAccess, noAnswer } from '../http/access.ts'
import { type Answer, ASK, accessOf, answersIn, requestsTo } from '../http/client.ts'
import { EVIDENCE, type Explanation, explained, FINAL } from './explain.ts'

export type NomadDeploymentWant = Readonly<{
  access: HttpAccess
  job: Resource
  tasks: readonly string[]
  /** Seconds. */
  within: number
  again: string
}>

/** The latest deployment of the job's current version. Status `none`: no such deployment or job. */
export type NomadDeploymentHave = Explanation & Readonly<{ status: string; progress: string }>

type Deployment = Readonly<{
  JobSpecModifyIndex: number
  Status: string
  StatusDescription: string
  TaskGroups: Readonly<Record<string, Readonly<{ HealthyAllocs: number; DesiredTotal: number }>>> | null
}>

/** Values of `Status`. Source: nomad/structs/structs.go, DeploymentStatus… */
const UNDER_WAY = ['running', 'pending', 'initializing', 'blocked', 'unblocking', 'paused']

export const nomadDeploymentType: ResourceType<NomadDeploymentWant, NomadDeploymentHave> = {
  name: 'nomadDeployment',
  probe: (all) => `${ASK}${EVIDENCE}\n${all.map(({ want }) => look(want)).join('\n')}`,
  requests: (_, { access, job: { id } }) => requestsTo(access, [`/v1/job/${id}`, `/v1/job/${id}/deployment`]),
  parse: (output, all) => {
    const answers = answersIn('nomadDeployment', output)
    return all.map(({ want }) => haveOf(want, answers))
  },
  diff: ({ job, within, again }, have, plan) => {
    // the deployment belongs to the version that is about to be replaced
    if (plan.triggersRestart(job)) return []
    if (have.status === 'failed')
      throw new ProbeError(failureOf(job, have), {
        detail: have.lines.join('\n'),
        hint: `fix the cause; Caravan does not submit the same job again: change it, or ${again}`,
      })
    return UNDER_WAY.includes(have.status) ? [settles(have, within)] : []
  },
  apply: ({ want }) => waitFor(want),
  waits: true,
  asksProgram: true,
  explain: ({ job, within }, have) => {
    if (have.status === 'none' && have.reason === '') return undefined
    const progress = have.progress === '' ? '' : ` (${have.progress})`
    const late = have.isFinal
      ? `${job.id} cannot run: ${have.reason.replace(/^; /, '')}`
      : `${job.id} was not deployed within ${within} s${progress}${have.reason}`
    return [...have.lines, have.status === 'failed' ? failureOf(job, have) : late].join('\n')
  },
}

export const nomadDeployment = (want: NomadDeploymentWant): Resource<NomadDeploymentWant> =>
  declare(nomadDeploymentType, `${want.job.id} is deployed`, want)

const failureOf = ({ id }: Resource, { progress, reason }: NomadDeploymentHave): string =>
  `the deployment of ${id} failed: ${progress}${reason}`

const settles = ({ status, progress }: NomadDeploymentHave, within: number): Change => ({
  property: 'deployment',
  from: `${status}, ${progress}`,
  to: `successful, within ${within} s`,
})

// A successful deployment needs no diagnostics.
const look = ({
  access,
  job: { id },
  tasks,
}: NomadDeploymentWant): string => `${accessOf(access)}ask ${quote(`/v1/job/${id}`)}
report
ask ${quote(`/v1/job/${id}/deployment`)}
report
[ "$(field Status)" = successful ] || evidence ${quote(id)} "$(field ID)" ${quote(tasks.join(' '))}`

const haveOf = ({ job: { id } }: NomadDeploymentWant, answers: readonly Answer[]): NomadDeploymentHave | Unknown => {
  const to = (path: string): Answer =>
    answers.find(({ asked }) => asked === `GET ${path}`) ??
    unexpectedOutput('nomadDeployment', `no answer about ${path}`)
  const [job, latest] = [to(`/v1/job/${id}`), to(`/v1/job/${id}/deployment`)]
  const none = { status: 'none', progress: '', reason: '', lines: [] }
  if (job.status === 404) return none
  const refused = [job, latest].find(({ status }) => status !== 200)
  if (refused !== undefined) return noAnswer(refused.status, refused.text)
  const deployment: Deployment | null = JSON.parse(latest.text)
  const explanation = explained(answers, id)
  if (deployment?.JobSpecModifyIndex !== JSON.parse(job.text).JobModifyIndex) return { ...none, ...explanation }
  const { Status: status, StatusDescription } = deployment as Deployment
  return {
    status,
    progress: status === 'failed' ? StatusDescription : progressOf(deployment as Deployment),
    ...explanation,
  }
}

const progressOf = ({ TaskGroups }: Deployment): string => {
  const groups = Object.values(TaskGroups ?? {})
  const sum = (key: 'HealthyAllocs' | 'DesiredTotal') => groups.reduce((all, group) => all + group[key], 0)
  return `${sum('HealthyAllocs')} of ${sum('DesiredTotal')} healthy`
}

// Uses /proc/uptime, so that a clock change does not end the wait. Nomad creates a deployment shortly after it accepts
// the job, and creates none if nothing needs placing. `version` equals JobSpecModifyIndex when the latest deployment
// belongs to the current job.
const waitFor = ({ job: { id }, access, within }: NomadDeploymentWant): string => `${ASK}${accessOf(access)}
uptime() { read -r now _ </proc/uptime; now=\${now%.*}; }
give_up() { echo "$1" >&2; exit 1; }
uptime
end=$((now + ${within})) soon=$((now + 60))
[ $soon -le $end ] || soon=$end
while :; do
  down=
  ask ${quote(`/v1/job/${id}`)}
  [ $code != 404 ] || give_up ${quote(`the job ${id} is gone`)}
  version=$(field JobModifyIndex)
  ask ${quote(`/v1/job/${id}/deployment`)}
  uptime
  if [ -n "$version" ] && [ "$(field JobSpecModifyIndex)" = "$version" ]; then
    state=$(field Status)
    case $state in
      successful) exit 0 ;;
      failed | cancelled) give_up "the deployment of ${id} $state" ;;
      running)
        # one may have been on a node that lacks something
        ask "/v1/deployment/allocations/$(field ID)"
        [ "$(printf %s "$answer" | grep -o '"DisplayMessage":"${FINAL}"' | wc -l)" -lt 2 ] || give_up '${id} cannot run' ;;
    esac
  elif [ $code = 200 ] && [ $now -ge $soon ]; then
    ask ${quote(`/v1/job/${id}/evaluations`)}
    case $answer in
      *'"Status":"blocked"'* | *'"Status":"pending"'*) ;;
      *'"Status":"complete"'*) exit 0 ;;
    esac
  fi
  [ $now -lt $end ] || give_up ${quote(`${id} was not deployed within ${within} s`)}
  sleep "\${CARAVAN_PAUSE:-0.5}"
done`
