/** Gives resources the meaning that their tasks have in Ansible, where that depends on other tasks. */
import { hash } from 'node:crypto'
import { amended } from '../../core/declare/amended.ts'
import { type Resource, stamped } from '../../core/declare/resource.ts'
import { signalling } from '../../core/declare/stamps.ts'
import { quote } from '../../core/local/quote.ts'
import { command } from '../../core/resources/run/command.ts'
import { pathsOf } from '../../core/resources/systemd/observe.ts'
import { beforeRemovals } from './copy-on-host.ts'
import { recursAlways } from './every-run.ts'
import { disturbs, is } from './footprint.ts'
import { positionsIn, withId } from './nearby.ts'
import { ownershipOf } from './path-model.ts'
import { openedLater } from './secret-files.ts'
import { asOpaque, isAskedAgain, waitsFor } from './sequence.ts'

export const withWant = (resource: Resource, more: object): Resource =>
  amended(resource, { want: { ...resource.want, ...more } })

const isWhole = ({ type }: Resource): boolean =>
  type.name === 'directory' || (type.name === 'file' && type.restarts?.inputs !== stamped)

/** The `permissions` of a path that the role has declared become a part of that resource, also in `declared`. */
export const joinedTo = (declared: Resource[], resource: Resource): Resource => {
  const { type, id, want } = resource
  if (type.name !== 'permissions' || want.recursive) return resource
  const [positions = []] = positionsIn(declared, withId(id))
  const owners = positions.filter((index) => isWhole(declared[index] as Resource))
  if (owners.length === 0) return resource
  const given = ownershipOf(resource)
  let joined = resource
  const since = declared.findLastIndex((earlier) => disturbs(earlier, id) || waitsFor(resource, earlier))
  for (const index of owners.filter((position) => position >= since)) {
    const owner = declared[index] as Resource
    const kept = owner.want.kept?.filter((key: string) => want[key] === undefined)
    joined = withWant(owner, { ...given, ...(kept && { kept }) })
    declared[index] = joined
  }
  return joined
}

const commandOn = (on: readonly Resource[], name: string, run: string, { at }: Resource): Resource =>
  amended(command(name, { run, on, alreadyDone: true }), { at, effect: 'none', relays: on })

const AS_IN_ANSIBLE = { keep: ['*'], keepsMask: true, mayEnd: true }

/**
 * Ansible accepts any drop-in. Its handler also starts a unit, unless a task stops it. It even restarts a
 * unit that was started after the notification, so a command renews that at the handler's place.
 */
const asService = (resource: Resource, stopped: ReadonlySet<string>): readonly Resource[] => {
  const { id, want } = resource
  if (stopped.has(id)) return [withWant(resource, AS_IN_ANSIBLE)]
  const lists = ['restartOn', 'reloadOn'].filter((list) =>
    want[list]?.some(({ watchedStamp }: Resource) => watchedStamp),
  )
  const run = `systemctl start -- ${quote(id)}`
  const relays = lists.map((list) => {
    const name = `notify ${id} [${hash('sha256', pathsOf(want[list]).join()).slice(0, 8)}]`
    return { list, ...signalling(commandOn(want[list], name, run, resource), name) }
  })
  const inputs = Object.fromEntries(relays.map(({ list, input }) => [list, [input]]))
  return [...relays.map(({ declared }) => declared), withWant(resource, { ...AS_IN_ANSIBLE, ...inputs })]
}

/** Units, and the files from which generators make them. Source: systemd.unit(5), systemd.generator(7) */
const READ_AT_RELOAD = /^\/(etc|lib|usr\/lib)\/systemd\/system(-generators)?\/|^\/etc\/(init\.d|containers\/systemd)\//

/** A service whose loaded definition is older than its file counts as drift. */
const withReload = (resource: Resource, label: (name: string) => string): readonly Resource[] => {
  if (!['file', 'line', 'ini', 'block', 'replace', 'absent'].includes(resource.type.name)) return [resource]
  if (!READ_AT_RELOAD.test(resource.id)) return [resource]
  const name = label(`load ${resource.id}`)
  const { declared, input } = signalling(resource, name)
  return [declared, commandOn([input], name, 'systemctl daemon-reload', resource)]
}

/** No plan lists the files that these types write. */
const BRING_FILES = ['command', 'package', 'aptUpgrade', 'user', 'git', 'archive']

/** `earlier`: the resources of the host's earlier roles. */
export const adjusted = (
  resources: readonly Resource[],
  earlier: readonly Resource[],
  label: (name: string) => string,
): readonly Resource[] => {
  const units = [...earlier, ...resources].filter(
    ({ type, want }) => type.name === 'service' && want.running !== undefined,
  )
  const last = new Map(units.map(({ id, want }) => [id, want.running]))
  const stopped = new Set([...last.keys()].filter((id) => !last.get(id)))
  const firstInquiry = resources.findIndex(isAskedAgain)
  // a recurring command would forbid every undo
  const followsReply = (resource: Resource, position: number) =>
    firstInquiry !== -1 && position > firstInquiry && !recursAlways(resource)
  return resources
    .map(openedLater)
    .map((resource) => beforeRemovals(resource, resources, earlier))
    .map((resource, position) =>
      followsReply(resource, position) ? amended(resource, { followsReply: true }) : resource,
    )
    .map((resource) => (BRING_FILES.includes(resource.type.name) ? amended(resource, { endsPart: true }) : resource))
    .map((resource) => (is(resource, 'command') ? asOpaque(resource) : resource))
    .flatMap((resource) =>
      resource.type.name === 'service' ? asService(resource, stopped) : withReload(resource, label),
    )
}
