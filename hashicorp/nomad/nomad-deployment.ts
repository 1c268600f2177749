import { type Change, declare, type Resource, type ResourceType, type Unknown } from '../../core/declare/resource.ts'
import { ProbeError } from '../../core/errors.ts'
import { quote } from '../../core/remote/shell.ts'
import { unexpectedOutput } from '../../core/resources/common/observe.ts'
import { type HttpAccess, noAnswer } from '../../core/resources/http/access.ts'
import { type Answer, answersIn, requestsTo } from '../../core/resources/http/client.ts'
import { awaitJob } from './await-job.ts'
import { EVIDENCE, type Explanation, explained } from './explain.ts'
import { ASK_JOB, accessTo } from './namespace.ts'
import { OUTCOME } from './outcome.ts'

export type NomadDeploymentWant = Readonly<{
  access: HttpAccess
  job: Resource
  tasks: readonly string[]
  /** Seconds. */
  within: number
  again: string
}>

/** The deployment of the declared job, or else the state of its allocations. Status `none`: there is nothing to judge. */
export type NomadDeploymentHave = Explanation & Readonly<{ status: string; progress: string; isRolledBack?: true }>

type Deployment = Readonly<{
  ID: string
  Namespace: string
  JobVersion: number
  JobSpecModifyIndex: number
  Status: string
  StatusDescription: string
  TaskGroups: Readonly<Record<string, Readonly<{ HealthyAllocs: number; DesiredTotal: number }>>> | null
}>

/** Values of `Status`, and `unhealthy` for a system job. Source: nomad/structs/structs.go, DeploymentStatus… */
const UNDER_WAY = ['running', 'pending', 'initializing', 'blocked', 'unblocking', 'paused', 'unhealthy']

export const nomadDeploymentType: ResourceType<NomadDeploymentWant, NomadDeploymentHave> = {
  name: 'nomadDeployment',
  probe: (all) => `${ASK_JOB}${OUTCOME}${EVIDENCE}\n${all.map(({ want }) => look(want)).join('\n')}`,
  parse: (output, all) => {
    const answers = answersIn('nomadDeployment', output)
    return all.map(({ want }) => haveOf(want, answers))
  },
  diff: ({ job, within, again }, have, plan) => {
    // the deployment belongs to the version that is about to be replaced
    if (plan.triggersRestart(job) && !have.isRolledBack) return []
    if (have.status === 'failed')
      throw new ProbeError(failureOf(job, have), {
        detail: have.lines.join('\n'),
        hint: `fix the cause; Caravan does not submit the same job again: change it, or ${again}`,
      })
    return UNDER_WAY.includes(have.status) ? [settles(have, within)] : []
  },
  apply: ({ want: { job, access, within } }) => awaitJob(job.id, job.want.hcl, access, within),
  waits: {
    explain: ({ job, within }, have) => {
      if (['none', 'successful'].includes(have.status) && have.reason === '') return undefined
      const progress = have.progress === '' ? '' : ` (${have.progress})`
      const late = have.isFinal
        ? `${job.id} cannot run: ${have.reason.replace(/^; /, '')}`
        : `${job.id} was not deployed within ${within} s${progress}${have.reason}`
      return [...have.lines, ['failed', 'unhealthy'].includes(have.status) ? failureOf(job, have) : late].join('\n')
    },
  },
  order: { asksProgram: true },
  batches: {
    requests: (_, { access, job: { id } }) => requestsTo(access, [`/v1/job/${id}`, `/v1/job/${id}/deployment`]),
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

// A successful job needs no diagnostics.
const look = ({
  access,
  job: { id, want },
  tasks,
}: NomadDeploymentWant): string => `${accessTo(access, want.hcl)}ask_job ${quote(`/v1/job/${id}`)}
report
version=$(field JobModifyIndex) number=$(printf %s "$answer" | grep -oE '"Version":[0-9]+' | tail -n 1)
outcome ${quote(id)}
asked=${quote(`OUTCOME ${id}`)} code=200 answer="$kind,$state,$progress"
report
ask_job ${quote(`/v1/job/${id}/deployment`)}
report
deployment=
[ "$(field JobSpecModifyIndex)" != "$version" ] || { state=$(field Status) deployment=$(field ID); }
${/\bauto_revert\b/.test(want.hcl) ? rolledBack(id, want.hcl) : ''}
[ "$state" = successful ] || evidence ${quote(id)} "$deployment" ${quote(tasks.join(' '))}`

/** Reports the deployments if the version before the current one is the declared job, and finds a failed one's ID. */
const rolledBack = (id: string, hcl: string): string => `number=\${number#*:}
ask_job ${quote(`/v1/job/${id}/submission?version=`)}$((\${number:-0} - 1))
case $code:$answer in
  200:*${quote(`"Source":${JSON.stringify(hcl)}`)}*)
    ask_job ${quote(`/v1/job/${id}/deployments`)}
    report
    failed=$(printf %s "$answer" | grep -oE '"(ID|JobVersion|Status)":("[^"]*"|[0-9]+)' | paste - - - |
      grep '"Status":"failed"' | grep -w '"JobVersion":'$((number - 1)) | grep -oE '[0-9a-f-]{36}' | head -n 1)
    [ -z "$failed" ] || { state=failed deployment=$failed; } ;;
esac`

const haveOf = ({ job: { id } }: NomadDeploymentWant, answers: readonly Answer[]): NomadDeploymentHave | Unknown => {
  const find = (request: string) => answers.find(({ asked }) => asked === request)
  const to = (request: string): Answer =>
    find(request) ?? unexpectedOutput('nomadDeployment', `no answer to ${request}`)
  const [job, latest] = [to(`GET /v1/job/${id}`), to(`GET /v1/job/${id}/deployment`)]
  if (job.status === 404) return { status: 'none', progress: '', reason: '', lines: [] }
  const refused = [job, latest].find(({ status }) => status !== 200)
  if (refused !== undefined) return noAnswer(refused.status, refused.text)
  const { JobModifyIndex, Version } = JSON.parse(job.text)
  const explanation = explained(answers, id)
  const all = find(`GET /v1/job/${id}/deployments`)
  const reverted = (JSON.parse(all?.status === 200 ? all.text : '[]') as readonly Deployment[]).find(
    ({ JobVersion, Status, StatusDescription }) =>
      JobVersion === Version - 1 && Status === 'failed' && StatusDescription.includes('rolling back'),
  )
  if (reverted) return { status: 'failed', progress: reverted.StatusDescription, isRolledBack: true, ...explanation }
  const deployment: Deployment | null = JSON.parse(latest.text)
  if (deployment !== null && deployment.JobSpecModifyIndex === JobModifyIndex)
    return { ...stateOf(deployment), ...explanation }
  const [kind, status = 'none', progress = ''] = to(`OUTCOME ${id}`).text.split(',')
  // a system job may recover, and a run must still be able to repair its node
  return { status: kind === 'system' && status === 'failed' ? 'unhealthy' : status, progress, ...explanation }
}

const stateOf = (deployment: Deployment): Pick<NomadDeploymentHave, 'status' | 'progress'> => {
  const { ID, Namespace, Status: status, StatusDescription } = deployment
  if (status === 'failed') return { status, progress: StatusDescription }
  const promote = `nomad deployment promote${Namespace === 'default' ? '' : ` -namespace ${Namespace}`} ${ID.slice(0, 8)}`
  const canaries = StatusDescription.includes('manual promotion') ? `, and its canaries wait for: ${promote}` : ''
  return { status, progress: `${progressOf(deployment)}${canaries}` }
}

const progressOf = ({ TaskGroups }: Deployment): string => {
  const groups = Object.values(TaskGroups ?? {})
  const sum = (key: 'HealthyAllocs' | 'DesiredTotal') => groups.reduce((all, group) => all + group[key], 0)
  return `${sum('HealthyAllocs')} of ${sum('DesiredTotal')} healthy`
}
