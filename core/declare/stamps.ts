import { hash } from 'node:crypto'
import { type Resource, stamped } from './resource.ts'

/** The directory of the change stamps. A missing stamp is not part of any digest. */
export const STAMPS = '/var/lib/caravan/changed/by-type'

/** The file that a run rewrites before each change of a resource whose `restarts.inputs` is `stamped`. */
export const typedStampOf = ({ type, id }: Resource): string =>
  `${STAMPS}/${hash('sha256', `${type.name} ${id}`).slice(0, 32)}`

/**
 * The host paths that show a change of a resource. They include the stamp that all types with its id share on hosts
 * of an older Caravan, so the records there stay valid.
 */
export const inputsOf = (resource: Resource): readonly string[] => {
  const inputs = resource.type.restarts?.inputs
  const paths = inputs?.(resource.id, resource.want) ?? []
  return inputs === stamped ? [...paths, typedStampOf(resource)] : paths
}

/** An empty file that is older than every change that Caravan has made on a host. */
export const FIRST_CHANGE = '/var/lib/caravan/first-change'
