import type { Member, ServerHealth } from '../../declare/cluster.ts'
import type { Host } from '../../declare/host.ts'

/** All members as the leader lists them, or else any server that takes part; none without an answer. */
export const membersTold = (servers: Iterable<ServerHealth | undefined>): readonly Member[] => {
  const all = [...servers].filter((one) => one?.healthy === true && one.members !== undefined)
  return (all.find((one) => one?.leader) ?? all[0])?.members ?? []
}

/**
 * Why a cluster may soon remove servers that still vote, by their names. Who has failed is taken for one that has left some
 * time later, and who has left is removed once a minute, by its id or its address: so is a new member that has them by now.
 * Source: hashicorp/raft-autopilot, "CleanupDeadServers"; hashicorp/nomad, nomad/leader.go (removeRaftPeer)
 */
export const doubtsAbout = (hosts: readonly Host[], members: readonly Member[]): ReadonlyMap<string, string> =>
  new Map(
    hosts.flatMap((host) => {
      const other = members.find((one) => one.state !== 'alive' && isAbout(one, host))
      return other === undefined ? [] : [[host.name, doubtOf(host, other)]]
    }),
  )

/** Members that have failed and are of no host of the inventory. */
export const goneFrom = (hosts: readonly Host[], members: readonly Member[]): readonly Member[] =>
  members.filter((one) => one.state === 'failed' && !hosts.some((host) => isAbout(one, host)))

const isAbout = (member: Member, host: Host): boolean => member.address === host.privateIp || isCalled(member, host)

/** Nomad adds its region to the name. */
const isCalled = ({ name }: Member, host: Host): boolean => name === host.name || name.startsWith(`${host.name}.`)

const doubtOf = (host: Host, other: Member): string =>
  isCalled(other, host)
    ? `${host.name} has ${other.state}, as the other servers report`
    : `${host.name} has the address of ${other.name}, a member that has ${other.state}: it will lose its vote with it`
