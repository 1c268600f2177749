/**
 * Relates a task to the earlier ones, in the `sequence` that the engine follows. Ansible may take a thing through several
 * states in one run, as with a template that a later task edits.
 */
import { amended } from '../../core/declare/amended.ts'
import { mergeResources, sameWant } from '../../core/declare/merge.ts'
import {
  identityOf,
  pathIdentity,
  type Resource,
  type Sequence,
  thingOf,
  writtenBy,
} from '../../core/declare/resource.ts'
import { removesLineOf } from '../../core/resources/files/line.ts'
import { disturbs, footprintOf, is, isBelow, isEdit, mayRemove, mentionsAround } from './footprint.ts'
import type { Declaring } from './frame.ts'

const declaredSoFar = ({ memory, resources }: Declaring): readonly Resource[] => [...memory.resources, ...resources]

/** The tasks after it depend on its reply, which may change once the tasks before it are done. */
export const isAskedAgain = ({ type }: Resource): boolean => type.inquires === 'after changes'

/** Whether the options of a resource must wait for an earlier one, which may read them or create their owner. */
export const waitsFor = ({ want }: Resource, earlier: Resource): boolean =>
  isAskedAgain(earlier) || (is(earlier, 'user', 'group') && [want.owner, want.group].includes(earlier.id))

const wholeOf = (resource: Resource): string =>
  footprintOf(resource).setting ?? resource.type.owners?.partOf?.(resource.id) ?? thingOf(resource)

/** Whether the engine would report a conflict, or two commands give one setting different values. */
const areRivals = (first: Resource, second: Resource): boolean =>
  thingOf(first) === thingOf(second)
    ? mergeResources(first, second) === undefined
    : [first, second].some((own) => footprintOf(own).setting !== undefined || wholeOf(own) === thingOf(own))

/** A checkout keeps its directory, and `permissions` may only add to a file. The drift of these still counts. */
const undoes = ({ type, want }: Resource, earlier: Resource): boolean =>
  type.name === 'permissions'
    ? ['owner', 'group', 'mode'].some(
        (key) => want[key] !== undefined && want[key] !== earlier.want[key] && !earlier.want.kept?.includes(key),
      )
    : [type.name, earlier.type.name].sort().join() !== 'directory,git'

/** Whether a task between two equal ones may make the second necessary. */
const isUndoneBy = (resource: Resource, other: Resource): boolean => {
  // a script may depend on anything
  if (is(resource, 'command')) return !other.type.inquires
  const [{ path }, { path: written = '' }] = [footprintOf(resource), footprintOf(other)]
  if (path === undefined) return false
  if (disturbs(other, path)) return true
  if (is(resource, 'absent')) return isBelow(written, path)
  return written === path && isEdit(other) && (isEdit(resource) || is(resource, 'download'))
}

const isEndedBy = ({ id }: Resource, other: Resource): boolean =>
  is(other, 'command') && footprintOf(other).script?.mayEnd?.(id.replace(/\.service$/, '')) === true

/** The first options of a user decide about its group and its home, and a version may come from a source in between. */
const dependsOnItsPlace = (resource: Resource): boolean =>
  isEdit(resource) ||
  is(resource, 'user') ||
  (is(resource, 'package') && ['latest', 'version', 'release'].some((key) => resource.want[key]))

/** Whether the resource cannot merge with the `earlier` tasks of its thing, because of the tasks since the last one. */
const needsOwnTurn = (declaring: Declaring, resource: Resource, earlier: readonly Resource[]): boolean => {
  if (earlier.length === 0) return false
  const repeats = earlier.some(({ want }) => (want.running && resource.want.running) || sameWant(want, resource.want))
  const thing = thingOf(resource)
  const same = earlier.findLast((given) => thingOf(given) === thing)
  if (!repeats && same === undefined) return false
  const all = declaredSoFar(declaring)
  const between = all.slice(all.findLastIndex(({ id }) => id === resource.id) + 1)
  if (repeats && between.some((other) => isEndedBy(resource, other))) return true
  if (same === undefined) return false
  if (between.some((other) => isUndoneBy(resource, other))) return true
  if (sameWant(same.want, resource.want)) return false
  return dependsOnItsPlace(resource) || between.some((other) => waitsFor(resource, other))
}

/** The resource, with an identity of its own if it contradicts an earlier one, or restores what a command has ended. */
const asLaterState = (declaring: Declaring, resource: Resource): Resource => {
  const [{ states }, whole] = [declaring.memory, wholeOf(resource)]
  const earlier = states.get(whole) ?? []
  const rivals = earlier.filter(({ given }) => areRivals(given, resource))
  const tasks = earlier.map(({ given }) => given)
  const isLater =
    rivals.length > 0 ||
    earlier.some(({ given, identity }) => identity !== identityOf(given)) ||
    needsOwnTurn(declaring, resource, tasks)
  const identity = isLater ? `state ${earlier.length + 1} of ${whole}` : identityOf(resource)
  states.set(whole, [...earlier, { given: resource, identity }])
  if (!isLater) return resource
  const supersedes = rivals
    .filter(({ given }) => undoes(resource, given) && !sameWant(resource.want, given.want))
    .map((rival) => rival.identity)
  const paths = { writes: () => writtenBy(resource), ...resource.type.paths }
  const type = { ...resource.type, paths, owners: { identity: () => identity } }
  return amended(resource, { type, sequence: { beginsPart: 'always', supersedes } })
}

/** A task checks that a path exists only at its own turn, so a later one may remove that path. */
const checksEndedBy = (declaring: Declaring, resource: Resource): readonly Resource[] => {
  const checks = () => declaredSoFar(declaring).filter((earlier) => is(earlier, 'ready'))
  if (is(resource, 'absent')) return checks().filter((check) => mentionsAround(check, resource.id))
  if (!footprintOf(resource).script?.mayRemove) return []
  // two scripts also share words such as /dev/null
  const isRemoved = (path: string) => declaring.memory.paths.has(path) && mayRemove(resource, path)
  return checks().filter((check) => [...(footprintOf(check).script?.paths ?? [])].some(isRemoved))
}

/** The resource, with the earlier ones that can outdate its observation, and those whose state it ends. */
const withOverlaps = (declaring: Declaring, resource: Resource): Resource => {
  const { same, above, below } = declaring.memory.paths.overlapsOf(resource)
  const ended = is(resource, 'absent')
    ? below.filter((earlier) => !is(earlier, 'absent'))
    : [
        ...[...above, ...below].filter((earlier) => is(earlier, 'absent')),
        ...same.filter((earlier) => removesLineOf(earlier, resource) || removesLineOf(resource, earlier)),
        ...same.filter((earlier) => isEdit(resource) && is(earlier, 'download') && earlier.want.algorithm !== ''),
      ]
  const identities = (all: readonly Resource[]) =>
    [...new Set(all.map(identityOf))].filter((own) => own !== identityOf(resource))
  const reobserveAfter = identities([...same, ...above, ...below])
  const supersedes = [
    ...(resource.sequence?.supersedes ?? []),
    ...identities([...ended, ...checksEndedBy(declaring, resource)]),
  ]
  return amended(resource, { sequence: { ...resource.sequence, reobserveAfter, supersedes } })
}

export const inSequence = (declaring: Declaring, resource: Resource): Resource =>
  withOverlaps(declaring, asLaterState(declaring, resource))

/** A guard may read anything. A command that follows changes depends only on those. */
export const asOpaque = (command: Resource): Resource => {
  const isGuarded = command.want.on === undefined
  const sequence: Sequence = { ...(isGuarded && { beginsPart: 'unless planned' }), ...command.sequence, isOpaque: true }
  return amended(command, { sequence })
}

/** Later tasks are compared with this resource, which replaces the declared state of its path. */
export const updateState = ({ memory: { states } }: Declaring, resource: Resource): void => {
  const whole = pathIdentity(resource.id)
  const updated = (states.get(whole) ?? []).map(({ given, identity }) => ({
    identity,
    given: identity === identityOf(resource) ? amended(given, { want: resource.want }) : given,
  }))
  states.set(whole, updated)
}
