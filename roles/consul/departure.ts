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
  service,
} from '../../core/index.ts'
import { managed, PORT } from './cluster.ts'
import { CONFIG, DATA } from './files.ts'
import { ConsulVars, consulSecrets } from './vars.ts'

type Raft = Readonly<{ Servers: readonly Readonly<{ Address: string }>[] }>
type Token = Readonly<{ AccessorID: string; Description: string }>
type Members = readonly Readonly<{ Name: string; Addr: string }>[]

/** That the servers have noticed that a host is gone. A play of its own: only then can it be seen what they know of it. */
export const failedInConsul = (host: Host): Role =>
  defineRole('consul', ConsulVars, ({ secrets }) => onOne(noticedGone('consul', managed(secrets), host)), {
    secrets: consulSecrets,
  })

/**
 * That Consul knows nothing of a host any more: no vote, no member, and no token by which its agent may speak. For a
 * server that stays, once that agent has stopped. `comesBack`: under this name, so that it will need its token.
 * Source: consul's API, "Operator: Raft", "Force Leave and Shutdown", "ACL Tokens"
 */
export const removedFromConsul = ({ name, privateIp }: Host, { comesBack = false } = {}): Role =>
  defineRole(
    'consul',
    ConsulVars,
    ({ secrets }) => {
      const api = managed(secrets)
      const vote = `${privateIp}:${PORT}`
      const isItsToken = ({ Description }: Token) => Description === `The agent of ${name}, for itself`
      const isGone = ({ Name, Addr }: Members[number]) => Name === name || Addr === privateIp
      return onOne(
        http(`consul counts no vote of ${name}`, {
          ...api,
          observe: '/v1/operator/raft/configuration',
          want: (reported: unknown) => !(reported as Raft).Servers.some(({ Address }) => Address === vote),
          apply: { method: 'DELETE', path: `/v1/operator/raft/peer?address=${vote}`, still: `"${vote}"` },
        }),
        http(`consul has no member ${name}`, {
          ...api,
          observe: '/v1/agent/members',
          want: (reported: unknown) => !(reported as Members).some(isGone),
          apply: (have) => ({
            method: 'PUT',
            path: `/v1/agent/force-leave/${(bodyOf(have) as Members | undefined)?.find(isGone)?.Name ?? name}?prune`,
          }),
        }),
        ...(comesBack
          ? []
          : [
              http(`consul knows no token of ${name}`, {
                ...api,
                observe: '/v1/acl/tokens',
                want: (all: unknown) => !(all as readonly Token[]).some(isItsToken),
                apply: (have) => ({
                  method: 'DELETE',
                  path: `/v1/acl/token/${(bodyOf(have) as readonly Token[] | undefined)?.find(isItsToken)?.AccessorID}`,
                }),
              }),
            ]),
      )
    },
    { secrets: consulSecrets },
  )

const bodyOf = (have: HttpHave | undefined): unknown => (have?.kind === 'present' ? have.body : undefined)

/** A host without Consul: its agent, its data, and all secrets that it had. */
export const withoutConsul: Role = defineRole('consul', ConsulVars, () => [
  service('consul', { enabled: false, running: false }),
  absent(DATA, { recursive: true }),
  absent(CONFIG, { recursive: true }),
  absent(markPath('consul')),
])

/** What a server has written down: all keys and all tokens of the cluster. */
const RAFT = `${DATA}/raft`

/**
 * A host that was a server, and is not one any more, keeps nothing of what servers know. Its data is deleted only while the
 * others have a leader without it. Source: Consul's API, "Get Raft Leader"
 */
export const noServerOfConsul: Role = defineRole('consul', ConsulVars, () => [
  command('consul keeps nothing of a server', {
    unless: `[ ! -e ${RAFT} ]`,
    run: `curl -q -sSf -m 8 --noproxy '*' http://127.0.0.1:8500/v1/status/leader | grep -q : ||
  { echo 'the servers have no leader, and may need this data'; exit 1; }
runuser -u consul -- rm -rf --one-file-system ${RAFT}`,
    loses: [RAFT],
  }),
  absent(markPath('consul')),
])

/** An agent that keeps nothing of what it was called; the next run starts it as a new one. */
export const namelessConsul: Role = defineRole('consul', ConsulVars, () => [
  command('consul has forgotten its own name', {
    unless: `[ ! -e ${CONFIG}/consul.hcl ]`,
    run: `systemctl stop consul && rm -rf ${DATA}/* && rm -f ${CONFIG}/consul.hcl`,
    loses: [DATA],
  }),
])
