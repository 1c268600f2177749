import { Unknown } from '../declare/resource.ts'
import type { HostRun } from './host-run.ts'

export const hasObserved = ({ haves }: HostRun, identity: string): boolean =>
  haves.has(identity) && !Unknown.is(haves.get(identity))

/** Assigns each cluster resource to the first host that could observe it, else to the first host. */
export const assignOwners = (hostRuns: readonly HostRun[]): void => {
  const owners = new Map<string, HostRun>()
  for (const hostRun of hostRuns) {
    for (const { identity, resource } of hostRun.compiled) {
      if (!resource.one) continue
      const owner = owners.get(identity)
      const better = owner !== undefined && !hasObserved(owner, identity) && hasObserved(hostRun, identity)
      if (owner === undefined || better) owners.set(identity, hostRun)
    }
  }
  for (const hostRun of hostRuns) {
    hostRun.entries = hostRun.compiled.filter(
      ({ identity, resource }) => !resource.one || owners.get(identity) === hostRun,
    )
  }
}
