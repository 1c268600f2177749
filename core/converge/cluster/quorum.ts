import type { Member, ServerHealth } from '../../declare/cluster.ts'
import type { Host } from '../../declare/host.ts'
import { doubtsAbout, membersTold } from './members.ts'

export type ClusterHealth = Readonly<{
  /** The servers of the inventory, by host name; undefined: the server cannot be asked. */
  servers: ReadonlyMap<string, ServerHealth | undefined>
  /** Private addresses of voters that are in no inventory. Nobody can ask them, so they count as missing. */
  unlisted: readonly string[]
  /** How many voters the cluster counts; where it does not say, every server of the inventory is one. */
  voters: number
  /** All whom the cluster knows, also those that have failed; none where it does not say. */
  members: readonly Member[]
  /** By host name: why the cluster may soon remove a server, though it votes. */
  doubts: ReadonlyMap<string, string>
}>

/** Puts together what the servers said. The leader's list of voters wins over that of a follower. */
export const clusterHealth = (hosts: readonly Host[], servers: ClusterHealth['servers']): ClusterHealth => {
  const answers = [...servers.values()].filter((one) => one?.healthy === true && one.voters !== undefined)
  const listed = (answers.find((one) => one?.leader) ?? answers[0])?.voters
  const known = new Set(hosts.map(({ privateIp }) => privateIp))
  const members = membersTold(servers.values())
  return {
    servers,
    members,
    doubts: doubtsAbout(hosts, members),
    unlisted: (listed ?? []).filter((address) => !known.has(address)),
    voters: listed?.length ?? servers.size,
  }
}

export const isVoting = (server: ServerHealth | undefined): boolean => server?.healthy === true && server.voter

const votingIn = ({ servers }: ClusterHealth): number => [...servers.values()].filter(isVoting).length
const quorumOf = ({ voters }: ClusterHealth): number => Math.floor(voters / 2) + 1

export const hasQuorum = (health: ClusterHealth): boolean => votingIn(health) >= quorumOf(health)

/** Whether a server may be disrupted, or why not. Only a change that would end a quorum is refused. */
export const canDisrupt = (host: string, health: ClusterHealth): true | string => {
  const { servers, unlisted, voters } = health
  const left = votingIn(health) - 1
  if (voters < 3 || !hasQuorum(health) || !isVoting(servers.get(host)) || left >= quorumOf(health)) return true
  const missing = [...[...servers].flatMap(([name, server]) => (isVoting(server) ? [] : [name])), ...unlisted]
  return `${host} cannot be disrupted: the cluster misses ${missing.join(', ')}, and ${left} of ${voters} voters are not a quorum`
}

/** Whether a new machine may take the place of a server: true, or why not. */
export const canReplace = (host: string, health: ClusterHealth): true | string => {
  if (isVoting(health.servers.get(host))) return `${host} still votes: only a machine that is gone can be replaced`
  return hasQuorum(health) || `a quorum is required to remove the old ${host}`
}

/** Whether a host may leave for good, or why not. The other voters must still form a quorum. */
export const canRemove = (host: string, health: ClusterHealth): true | string => {
  const { servers, voters } = health
  const left = votingIn(health) - (isVoting(servers.get(host)) ? 1 : 0)
  if (left >= quorumOf(health)) return true
  return `${host} cannot be removed: without it ${left} of ${voters} voters are left, which is not a quorum`
}

/** Whether a cluster is whole after a play, or what is missing. `took`: the servers that took part. */
export const gate = (took: readonly string[], { servers, doubts }: ClusterHealth): true | string => {
  const out = took.filter((name) => !isVoting(servers.get(name)))
  if (![...servers.values()].some((server) => server?.leader)) return 'the cluster has no leader'
  if (out.length === 0) return took.flatMap((name) => doubts.get(name) ?? []).join('; ') || true
  return out.length === 1
    ? `${out[0]} is not a voter of the cluster`
    : `${out.join(', ')} are not voters of the cluster`
}

/** The order in which servers are changed: those that are out first, then followers, the leader last. */
export const rolloutOrder = (hosts: readonly string[], { servers }: ClusterHealth): readonly string[] => {
  const rank = (name: string): number => (!isVoting(servers.get(name)) ? 0 : servers.get(name)?.leader ? 2 : 1)
  return [...hosts].sort((one, other) => rank(one) - rank(other))
}
