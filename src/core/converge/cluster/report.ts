import { goneFrom } from './members.ts'
import { type ClusterRun, lastSeen, withoutUnprobed } from './observe.ts'
import { isVoting } from './quorum.ts'

export const reportCluster = (run: ClusterRun): void => {
  const health = lastSeen(withoutUnprobed(run))
  if (health === undefined) return
  const { name, removeVoter, forgetMember } = run.cluster
  const { emit, inventory } = run.input
  const namesOf = (voting: boolean) =>
    [...health.servers].flatMap(([host, server]) => (isVoting(server) === voting ? [host] : []))
  const [leader] = [...health.servers].find(([, server]) => server?.leader) ?? []
  emit({
    event: 'cluster',
    cluster: name,
    ...(leader && { leader }),
    inside: namesOf(true),
    outside: namesOf(false),
  })
  const warn = (message: string, removal = 'remove it from the cluster') =>
    emit({ event: 'warning', message, hint: `add it to the inventory; or, if it is gone for good: ${removal}` })
  for (const address of health.unlisted)
    warn(`${address} is a voter of ${name} and not in the inventory: it counts as missing`, removeVoter?.(address))
  for (const { name: member, address } of goneFrom(inventory.hosts, health.members))
    warn(
      `${member} (${address}) is a member of ${name} that has failed, and not in the inventory`,
      forgetMember?.(member),
    )
}
