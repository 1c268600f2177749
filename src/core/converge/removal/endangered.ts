/** Stops a plan that would delete data only because its declaration is missing, as below an exclusive tree. */
import type { Remains } from '../../declare/remains.ts'
import { describe, writtenBy } from '../../declare/resource.ts'
import { ConflictError } from '../../errors.ts'
import { upwards } from '../../text/paths.ts'
import { active, type HostRun, leaveRun, type RunInput } from '../host-run.ts'
import { lostPaths } from '../plan/losses.ts'
import type { Plan, Planned } from '../plan/plan.ts'
import { nameOf } from './report.ts'
import { allScopes } from './scopes.ts'

/** Returns a test for the paths that an `absent` or a removal deletes. */
const askedToDelete = (planned: readonly Planned[]): ((path: string) => boolean) => {
  const writes = planned.flatMap(({ resource }) => writtenBy(resource))
  const single = new Set(writes.flatMap(({ path, becomes }) => (becomes === 'nothing' ? path : [])))
  const recursive = new Set(planned.flatMap(({ resource: { type, id, want } }) => type.paths?.loses?.(id, want) ?? []))
  return (path) => single.has(path) || upwards(path).some((one) => recursive.has(one))
}

/** The things in the host's record that this change deletes, or whose content it deletes, unasked. */
const endangeredBy = (work: Planned, planned: readonly Planned[], hostRun: HostRun): readonly Remains[] => {
  const lost = new Set(lostPaths(work))
  if (lost.size === 0) return []
  const isAsked = askedToDelete(planned)
  const holders = new Set([...lost].filter((path) => !isAsked(path)).flatMap(upwards))
  return allScopes(hostRun)
    .flatMap(({ things }) => things)
    .filter(({ id, path, isImplied }) => !isImplied && id === path && lost.has(id) && holders.has(id))
}

export const refuseEndangering = (hostRuns: readonly HostRun[], plan: Plan, { emit }: RunInput): void => {
  for (const hostRun of active(hostRuns)) {
    const planned = plan.get(hostRun.host.name)?.planned ?? []
    for (const work of planned.filter(({ resource }) => resource.type.paths?.deletesOthers)) {
      const [thing] = endangeredBy(work, planned, hostRun)
      if (thing === undefined) continue
      const message = `${describe(work.resource)} would delete ${nameOf(thing)}, which the role ${thing.role} has declared before`
      const hint = `to keep it, declare it again or as unmanaged. To remove it, declare absent(${JSON.stringify(thing.id)}, { recursive: true })`
      leaveRun(hostRun, new ConflictError(message, { hint }), emit)
    }
  }
}
