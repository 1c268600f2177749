/** Whether a change of the plan so far outdates a resource that is up to date. */
import type { Resource } from '../../declare/resource.ts'
import { cachedFor } from '../../local/cached.ts'

type Planned = Readonly<{ kind: string; resource: Resource }>

/** A plan only grows, so each type looks at each of its changes once. */
const siftedIn = cachedFor((_: readonly Planned[]) =>
  cachedFor((_: Resource['type']) => ({ count: 0, candidates: [] as Resource[] })),
)

export const isOutdatedIn = (planned: readonly Planned[], { type, want }: Resource): boolean => {
  const { outdatedBy, canBeOutdated = () => true, mayOutdate = () => true } = type.order ?? {}
  if (outdatedBy === undefined || !canBeOutdated(want)) return false
  const sifted = siftedIn(planned)(type)
  for (const { kind, resource } of planned.slice(sifted.count))
    if (kind !== 'wait' && mayOutdate(resource)) sifted.candidates.push(resource)
  sifted.count = planned.length
  return sifted.candidates.some((earlier) => outdatedBy(want, earlier))
}
