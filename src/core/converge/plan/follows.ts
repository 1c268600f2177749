import type { Follows, Resource } from '../../declare/resource.ts'
import { keysOf } from '../../declare/search-keys.ts'
import { lookupBy } from '../../local/lookup.ts'

type Work = Readonly<{ kind?: string; resource: Resource }>

const worksIn = lookupBy<Work>(({ resource }) => keysOf(resource))

/** Searches the changes of a plan, which may still grow. */
export const followsIn =
  (planned: readonly Work[]): Follows =>
  (test, keys) => {
    const passes = ({ kind, resource }: Work) => kind !== 'wait' && test(resource)
    return keys === undefined ? planned.some(passes) : worksIn(planned).some(keys, passes)
  }
