/** Grants with different ids can cover the same objects, and would then undo each other in each run. */

import { describe, type Resource } from '../../declare/resource.ts'
import { ConflictError } from '../../errors.ts'
import { lookupBy } from '../../local/lookup.ts'
import { withUnmanaged } from '../unmanaged.ts'
import { type GrantWant, KINDS } from './postgres-acl.ts'

const SCOPE = ['user', 'on', 'database', 'schema', 'createdBy', 'port'] as const

const overlap = (first: GrantWant, second: GrantWant): boolean =>
  SCOPE.every((key) => first[key] === second[key]) &&
  (first.names?.some((name) => second.names?.includes(name) ?? true) ?? true)

const privilegesOf = ({ on, privileges }: GrantWant): readonly string[] =>
  privileges.includes('ALL') ? KINDS[on].privileges : privileges

const revokes = (want: GrantWant, granted: GrantWant): boolean => {
  if (granted.absent || !overlap(want, granted)) return false
  const isNamed = (privilege: string) => privilegesOf(want).includes(privilege)
  if (want.absent) return want.on === 'roles' || privilegesOf(granted).some(isNamed)
  return want.exclusive && (!privilegesOf(granted).every(isNamed) || (granted.grantOption && !want.grantOption))
}

const grantsByUser = lookupBy<Resource>(({ type, want }) => (type.name === 'postgresGrant' ? [want.user] : []))

/** @throws ConflictError */
export const refuseRivals = (grant: Resource<GrantWant>, resources: readonly Resource[]): GrantWant => {
  const { type, want } = grant
  const rival = grantsByUser(withUnmanaged(resources))
    .filter([want.user])
    .find((other) => other.type === type && (revokes(want, other.want) || revokes(other.want, want)))
  if (rival === undefined) return want
  throw new ConflictError(
    `${describe(grant)} (${grant.at}) and ${describe(rival)} (${rival.at}) contradict each other`,
    {
      hint: 'one revokes what the other grants: give them different "names", or leave out "exclusive" or "absent"',
    },
  )
}
