import { type ClusterRole, type Host, type Member, withApi } from '../../core/index.ts'
import { asManager } from './api.ts'
import { templatesWithoutIdentity } from './consul-readers.ts'
import { JOIN } from './files.ts'

/** Between servers. */
export const PORT = 4647
const addressOf = ({ privateIp }: Host): string => `${privateIp}:${PORT}`

/**
 * The servers of Nomad. Whom a server takes for the leader needs no token; who is a voter does, so that until ACLs are
 * bootstrapped the peers of the leader stand for its voters. At a first boot they are the same; a server that joins
 * later is a peer some seconds before it has a vote, and by then there are ACLs.
 * Source: Nomad's HTTP API, "Status" and "Operator".
 */
export const nomadCluster: ClusterRole = {
  name: 'nomad',
  unit: 'nomad.service',
  sign: JOIN,
  within: 180,
  // `stale`: by its own knowledge and at once, where it would ask the leader, and wait for one
  observe: (_, secrets) =>
    withApi(
      'how healthy a server of nomad is',
      asManager(secrets),
      `seconds=5
api '/v1/status/leader?stale' || exit 0
[ "$answer" != '""' ] || exit 0
echo
prefetch /v1/operator/raft/configuration /v1/agent/members
api /v1/operator/raft/configuration || api /v1/status/peers || exit 0
echo
api /v1/agent/members`,
    ),
  parse: (output, host) => {
    const [leader, servers, reported] = output
      .split('\n')
      .filter((line) => line !== '')
      .map(parsed)
    const healthy = typeof leader === 'string' && leader !== ''
    const voters = healthy ? votersAmong(servers) : undefined
    return {
      healthy,
      leader: leader === addressOf(host),
      voter: voters?.includes(host.privateIp) === true,
      voters,
      members: membersIn(reported),
    }
  },
  // Source: Nomad's HTTP API, "Operator", "Save Snapshot"
  snapshot: (_, secrets) => withApi('a snapshot of nomad', asManager(secrets), 'download /v1/operator/snapshot'),
  incompatible: {
    list: templatesWithoutIdentity,
    message: 'templates of these jobs cannot read Consul',
    hint: 'add `consul {}` to their groups, and submit them again after the upgrade: docs/roles/nomad.md',
  },
  // by its address only in Raft's older protocol
  removeVoter: (address) =>
    `nomad operator raft remove-peer -peer-id=$(nomad operator raft list-peers | awk '$3 == "${address}:${PORT}" { print $2 }')`,
  forgetMember: (name) => `nomad server force-leave -prune ${name}`,
  // Which server is asked does not matter, so long as it is alive. Nomad before 1.7 cannot hand over; there an
  // election follows the restart.
  handOver: (host, secrets) =>
    withApi(
      'hand over the lead of nomad',
      asManager(secrets),
      `
for peer in $(api /v1/status/peers | tr -d '[]"' | tr , ' '); do
  [ "$peer" != ${addressOf(host)} ] || continue
  ask "/v1/operator/raft/transfer-leadership?address=$peer" PUT
  case $code in 2?? | 404) exit 0 ;; esac
done
echo 'no other server takes the lead' >&2
exit 1`,
    ),
}

const parsed = (line: string): unknown => {
  try {
    return JSON.parse(line)
  } catch {
    return undefined
  }
}

type RaftServer = Readonly<{ Address?: unknown; Voter?: unknown }>

/** The private addresses of the voters: of the servers in Raft's configuration, or of all peers. */
const votersAmong = (reported: unknown): readonly string[] | undefined => {
  const { Servers: servers } = (reported ?? {}) as { Servers?: unknown }
  if (!Array.isArray(reported) && !Array.isArray(servers)) return undefined
  const addresses = Array.isArray(reported)
    ? reported
    : (servers as readonly (RaftServer | null)[]).flatMap((one) => (one?.Voter === true ? [one.Address] : []))
  return addresses.map((address) => String(address).replace(/:\d+$/, ''))
}

type Reported = Readonly<{ Name?: unknown; Addr?: unknown; Status?: unknown }>

const membersIn = (reported: unknown): readonly Member[] | undefined => {
  const { Members: members } = (reported ?? {}) as { Members?: unknown }
  if (!Array.isArray(members)) return undefined
  return (members as readonly (Reported | null)[]).map((one) => ({
    name: String(one?.Name),
    address: String(one?.Addr),
    state: one?.Status === 'alive' || one?.Status === 'failed' ? one.Status : 'left',
  }))
}
