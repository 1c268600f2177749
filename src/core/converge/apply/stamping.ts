import { stamped } from '../../declare/resource.ts'
import { STAMPS, typedStampOf } from '../../declare/stamps.ts'
import { hostFunctions } from '../../local/host-script.ts'
import type { Planned } from '../plan/plan.ts'
import { newNonce } from '../script/frames.ts'

const sh = hostFunctions('converge/apply/apply.sh')

const isIgnored = ({ resource, changes }: Planned): boolean =>
  changes.length > 0 && changes.every(({ property }) => resource.type.restarts?.ignores?.includes(property))

/**
 * The lines that precede a change of these resources, so that no failure or power cut hides the change from those who
 * restart on it.
 */
export const stampScript = (works: readonly Planned[]): string => {
  const resources = works.filter((work) => !isIgnored(work)).map(({ resource }) => resource)
  const own = resources.filter(({ type }) => type.restarts?.inputs === stamped).map(typedStampOf)
  const stamps = [...new Set([...own, ...resources.flatMap(({ stampsToRenew = [] }) => stampsToRenew)])]
  return stamps.length === 0 ? '' : sh.call('renew_stamps', STAMPS, newNonce(), ...stamps)
}
