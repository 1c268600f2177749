import {
  absent,
  command,
  defineRole,
  type Host,
  type HttpHave,
  http,
  markPath,
  noticedGone,
  onOne,
  type Role,
  ready,
  service,
  withApi,
} from '../../core/index.ts'
import { asManager } from './api.ts'
import { PORT } from './cluster.ts'
import { CA_FILE, CONFIG, DATA } from './files.ts'
import { END, TASKS } from './ownership.ts'
import { nomadSecrets } from './secrets.ts'
import { NomadVars } from './vars.ts'

type Raft = Readonly<{ Servers: readonly Readonly<{ ID: string; Address: string }>[] }>
type Members = Readonly<{ Members: readonly Readonly<{ Name: string; Addr: string; Status: string }>[] }>
type Node = Readonly<{
  ID: string
  Name: string
  Address: string
  Status: string
  SchedulingEligibility: string
  /** The higher, the later it registered. */
  CreateIndex: number
}>

const nodeIn = (have: HttpHave | undefined, name: string): string =>
  (have?.kind === 'present' ? (have.body as unknown as readonly Node[]) : []).find((one) => one.Name === name)?.ID ?? ''

/** Seconds that jobs have to move elsewhere; then they are stopped. */
const MOVING = 300

/** That no job runs on a host any more, before its agent stops. Source: Nomad's HTTP API, "Drain Node" */
export const drainedNode = ({ name }: Host): Role =>
  defineRole(
    'nomad',
    NomadVars,
    ({ secrets }) => {
      const api = asManager(secrets)
      const running = encodeURIComponent(`NodeName == "${name}" and ClientStatus == "running"`)
      return onOne(
        http(`nomad sends no job to ${name}`, {
          ...api,
          observe: '/v1/nodes',
          want: (all: unknown) =>
            (all as readonly Node[]).every(
              (one) => one.Name !== name || one.Status === 'down' || one.SchedulingEligibility === 'ineligible',
            ),
          apply: (have) => ({
            method: 'POST',
            path: `/v1/node/${nodeIn(have, name)}/drain`,
            body: { DrainSpec: { Deadline: MOVING * 1e9, IgnoreSystemJobs: false } },
          }),
        }),
        ready(`no job runs on ${name}`, {
          check: withApi(
            'what runs on a node',
            api,
            `api '/v1/allocations?namespace=*&filter=${running}' >/dev/null || exit
[ "$answer" = '[]' ] || { echo "$(field Name 9 | paste -sd ' ' -) still run there"; exit 1; }`,
          ),
          within: `${MOVING + 60}s`,
        }),
      )
    },
    { secrets: nomadSecrets },
  )

/** That the servers have noticed that a host is gone. A play of its own: only then can it be seen what they know of it. */
export const failedInNomad = (host: Host): Role =>
  defineRole('nomad', NomadVars, ({ secrets }) => onOne(noticedGone('nomad', asManager(secrets), host)), {
    secrets: nomadSecrets,
  })

/**
 * That Nomad knows nothing of a host any more: no vote, no living or failed member, no node. For a server that stays, once
 * the agent of that host has stopped. `keepsNode`: with what runs there. Source: Nomad's HTTP API, "Operator: Raft", "Force Leave Agent", "Purge Node"
 */
export const removedFromNomad = ({ name, privateIp }: Host, { keepsNode = false } = {}): Role =>
  defineRole(
    'nomad',
    NomadVars,
    ({ secrets }) => {
      const api = asManager(secrets)
      const vote = `${privateIp}:${PORT}`
      // one that has left is listed for a day
      const isThere = ({ Addr, Status }: Members['Members'][number]) =>
        Addr === privateIp && (Status === 'alive' || Status === 'failed')
      return onOne(
        http(`nomad counts no vote of ${name}`, {
          ...api,
          observe: '/v1/operator/raft/configuration',
          want: (reported: unknown) => !(reported as Raft).Servers.some(({ Address }) => Address === vote),
          // by its address only in Raft's older protocol. Source: hashicorp/raft, api.go, RemovePeer
          apply: (have) => {
            const reported = have?.kind === 'present' ? (have.body as unknown as Raft).Servers : []
            const id = reported.find(({ Address }) => Address === vote)?.ID ?? ''
            return { method: 'DELETE', path: `/v1/operator/raft/peer?id=${id}`, still: `"${vote}"` }
          },
        }),
        http(`nomad has no member ${name}`, {
          ...api,
          observe: '/v1/agent/members',
          want: (reported: unknown) => !(reported as Members).Members.some(isThere),
          apply: (have) => {
            const reported = have?.kind === 'present' ? (have.body as unknown as Members).Members : []
            return {
              method: 'PUT',
              path: `/v1/agent/force-leave?node=${reported.find(isThere)?.Name ?? name}&prune=true`,
            }
          },
        }),
        ...(keepsNode
          ? []
          : [
              http(`nomad has no node ${name}`, {
                ...api,
                observe: '/v1/nodes',
                want: (all: unknown) => !(all as readonly Node[]).some((one) => one.Name === name),
                apply: (have) => ({ method: 'POST', path: `/v1/node/${nodeIn(have, name)}/purge` }),
              }),
            ]),
      )
    },
    { secrets: nomadSecrets },
  )

/**
 * That Nomad has no node of a machine whose name and address another one has by now. What ran on the old one would be waited
 * for until its `lost_after`, up to a day, and takes its place only then. Source: Nomad's HTTP API, "List Nodes", "Purge Node"
 */
export const noFormerNodes: Role = defineRole(
  'nomad',
  NomadVars,
  ({ hosts, secrets }) =>
    onOne(
      ...hosts.map(({ name }) =>
        http(`nomad has one node ${name}`, {
          ...asManager(secrets),
          observe: '/v1/nodes',
          want: (all: unknown) => formerIn(all as readonly Node[], name) === undefined,
          apply: (have) => {
            const all = have?.kind === 'present' ? (have.body as unknown as readonly Node[]) : []
            return { method: 'POST', path: `/v1/node/${formerIn(all, name)?.ID ?? ''}/purge` }
          },
        }),
      ),
    ),
  { secrets: nomadSecrets },
)

// Nomad may take the old one for ready up to five minutes after an election. Source: Nomad's configuration reference,
// "failover_heartbeat_ttl"
const formerIn = (all: readonly Node[], name: string): Node | undefined => {
  const own = all.filter((one) => one.Name === name)
  return own.find((old) =>
    own.some(
      ({ Status, Address, CreateIndex }) =>
        Status === 'ready' && Address === old.Address && CreateIndex > old.CreateIndex,
    ),
  )
}

/** A host without Nomad: its agent, its data with all that ran there, and all secrets that it had. */
export const withoutNomad: Role = defineRole('nomad', NomadVars, () => [
  noTasks(),
  service('nomad', { enabled: false, running: false }),
  // refused while something is still mounted in it: that would be deleted too
  absent(DATA, { recursive: true }),
  absent('/etc/nomad.d', { recursive: true }),
  absent(markPath('nomad')),
])

const noTasks = () =>
  command('no task of nomad runs', {
    unless: `! systemctl -q is-active nomad && ! findmnt -rno TARGET | grep -q ^${DATA}/ &&
  { ! systemctl -q is-active docker || [ -z "$(docker ps -aq ${TASKS})" ]; }`,
    run: END,
  })

/** A host on which no task of Nomad runs, and no agent that would start one. */
export const withoutTasks: Role = defineRole('nomad', NomadVars, () => [noTasks()])

/** What a server has written down: all jobs, variables, the keys that open them, and tokens. */
const SERVER = `${DATA}/server`

/**
 * A host that was a server, and is not one any more, keeps nothing of what servers know. Its data is deleted only while the
 * others have a leader without it. Source: Nomad's HTTP API, "Read Leader"
 */
export const noServerOfNomad: Role = defineRole('nomad', NomadVars, () => [
  command('nomad keeps nothing of a server', {
    unless: `[ ! -e ${SERVER} ]`,
    run: `curl -q -sSf -m 8 --noproxy '*' --cacert ${CA_FILE} https://127.0.0.1:4646/v1/status/leader | grep -q : ||
  { echo 'the servers have no leader, and may need this data'; exit 1; }
rm -rf --one-file-system ${SERVER}`,
    loses: [SERVER],
  }),
  absent(markPath('nomad')),
])

/** An agent that keeps nothing of what its server was called. Its client goes on with its tasks once the next run starts it. */
export const namelessNomad: Role = defineRole('nomad', NomadVars, () => [
  command('nomad has forgotten its own name', {
    unless: `[ ! -e ${CONFIG} ]`,
    run: `systemctl stop nomad && rm -rf ${DATA}/server && rm -f ${CONFIG}`,
    loses: [`${DATA}/server`],
  }),
])

/**
 * That no server remembers one that has left: once a minute the leader removes any server with its address. From 1.7 on
 * they forget it on request, before only by a restart. Source: nomad/leader.go (removeRaftPeer); GH-18463
 */
export const clearedFromNomad = ({ name }: Host): Role =>
  defineRole(
    'nomad',
    NomadVars,
    ({ secrets }) => [
      command(`nomad does not remember ${name}`, {
        unless: withApi(
          'whom a server of nomad remembers',
          asManager(secrets),
          `api /v1/agent/members >/dev/null || exit
case $answer in *'"Name":"${name}.'*) exit 1 ;; esac`,
        ),
        run: 'systemctl restart nomad',
      }),
    ],
    { secrets: nomadSecrets },
  )
