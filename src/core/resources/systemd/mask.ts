/** A mask is a link to /dev/null in place of the unit's file. Source: systemctl(1), mask */

import { type Change, type PlanSoFar, writtenBy } from '../../declare/resource.ts'
import { followsType, named, writingAt } from '../../declare/search-keys.ts'
import { ProbeError } from '../../errors.ts'
import type { ServiceHave } from './observe.ts'
import type { ServiceOptions } from './options.ts'

export const isMasked = ({ loaded, unitFile }: ServiceHave): boolean =>
  loaded === 'masked' || unitFile.startsWith('masked')

/** The option that a masked unit cannot have, if the declaration has one. */
export const startingOptionOf = ({ enabled, running, restartOn, reloadOn }: ServiceOptions): string | undefined =>
  Object.entries({ enabled, running, restartOn: restartOn?.length, reloadOn: reloadOn?.length }).find(
    ([, value]) => value,
  )?.[0]

export const isUnmaskedEarlier = (unit: string, { follows }: PlanSoFar): boolean =>
  follows?.(
    ({ type, id, want }) => type.name === 'service' && id === unit && want.masked === false,
    [named('service', unit)],
  ) ?? false

/** `state`: as `systemctl is-enabled` prints it. */
export const maskChanges = (masked: boolean | undefined, state: string): readonly Change[] => {
  if (masked === false && state.startsWith('masked')) return [{ property: 'masked', from: 'yes', to: 'no' }]
  if (!masked || state === 'masked') return []
  return [{ property: 'masked', from: state === 'masked-runtime' ? 'until the next boot' : 'no', to: 'yes' }]
}

/** systemd does not report whether a masked unit has links. */
export const DISABLED_AFTER_MASK: Change = { property: 'enabled', from: '(hidden by its mask)', to: 'no' }

/** @throws ProbeError if systemctl would refuse */
export const masking = ({ masked }: ServiceOptions, have: ServiceHave, plan: PlanSoFar): readonly Change[] => {
  if (masked === undefined) return []
  const { path = '', unitFile } = have
  const changes = maskChanges(masked, isMasked(have) && unitFile !== 'masked-runtime' ? 'masked' : unitFile)
  const mayChange =
    followsType(['command', 'package'], plan.follows) ||
    plan.follows?.((earlier) => writtenBy(earlier).some((own) => own.path === path), [writingAt(path)])
  if (changes.length === 0 || mayChange) return changes
  if (masked && path.startsWith('/etc/systemd/system/'))
    throw new ProbeError(`its mask would replace ${path}`, {
      hint: 'declare enabled: false and running: false, or delete that file first with absent()',
    })
  if (!masked && /^(\/usr)?\/lib\//.test(path))
    throw new ProbeError(`a package masks it with ${path}`, {
      hint: 'systemctl unmask removes only masks in /etc and /run',
    })
  return changes
}
