/** A resource that cannot be observed is provisional if an earlier change may end the cause. Otherwise it is an error. */
import {
  type Change,
  describe,
  pathIdentity,
  type Resource,
  thingOf,
  type Unknown,
  writtenBy,
} from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'
import { NO_SYSTEMD } from '../observe/local-limits.ts'
import { WHY, writerIn } from '../paths/path-users.ts'
import { Denied, hintFor } from '../paths/root-alone.ts'

type Work = Readonly<{ resource: Resource; changes: readonly Change[] }>

/** The changes before a resource. `changed` has those of its host by identity. */
export type Earlier = Readonly<{
  planned: readonly Work[]
  changed: ReadonlyMap<string, readonly Change[]>
  inEarlierPlay: boolean
}>

/** Another group or mode does not take a directory from its owner, unless it shares the directory. */
const mayMakeTrusted = ({ why }: Unknown, changes: readonly Change[] = []): boolean =>
  changes.some(
    ({ property, to }) =>
      writerIn(why) !== 'owner' || (property === 'mode' ? /[2367].$/.test(to) : property !== 'group'),
  )

/** Whether the change gives a user a directory between one that a group shares and the path of the resource. */
const givesShared = ({ why, directory }: Unknown, { resource: { type, id, want } }: Work, below: Resource): boolean => {
  const given = writerIn(why) === 'group' ? type.paths?.opens?.(id, want) : undefined
  if (!given?.startsWith(`${directory}/`)) return false
  return writtenBy(below).some(({ path }) => path.startsWith(`${given}/`))
}

/** Any change may, except one that leaves the user's own directory with that user and the same permissions. */
const mayPermit = ({ cause }: Denied, { resource, changes }: Work): boolean =>
  thingOf(resource) !== pathIdentity(cause.directory ?? '') ||
  mayMakeTrusted(cause, changes) ||
  changes.some(({ property, from, to }) => property === 'mode' && from.at(-3) !== to.at(-3))

export const mayBecomeObservable = (
  resource: Resource,
  have: Unknown,
  { planned, changed, inEarlierPlay }: Earlier,
): boolean => {
  if (have instanceof Denied && !inEarlierPlay && !planned.some((work) => mayPermit(have, work))) return false
  if (have.directory === undefined) return inEarlierPlay || changed.size > 0
  // An untrusted directory is fixed only by a change to that directory, or by a new owner below a shared one.
  return (
    mayMakeTrusted(have, changed.get(pathIdentity(have.directory))) ||
    planned.some((work) => givesShared(have, work, resource))
  )
}

const hintToObserve = (have: Unknown): string => {
  if (have instanceof Denied) return 'give the path to that user'
  if (have.why === NO_SYSTEMD.why) return 'run this role after the first boot, and leave it out here with --skip-tags'
  return 'also select the role that provides it (leave out --roles), or check the host'
}

export const cannotObserve = (resource: Resource, have: Unknown): ProbeError =>
  have.directory === undefined
    ? new ProbeError(
        `${describe(resource)} cannot be observed: ${have.why}; nothing before it in this run would change that`,
        { hint: hintToObserve(have) },
      )
    : new ProbeError(`${have.why}: ${WHY}`, { hint: hintFor(resource) })
