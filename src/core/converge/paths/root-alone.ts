import { isHiddenFrom, isNumber } from '../../declare/hidden.ts'
import { ANY_USER, describe, type Resource, Unknown, type Written, writtenBy } from '../../declare/resource.ts'
import { ConflictError, ProbeError } from '../../errors.ts'
import { hoistFunctions, hostFunctions, sequence } from '../../local/host-script.ts'
import { heredoc, quote, words } from '../../remote/shell.ts'
import { upwards } from '../../text/paths.ts'
import { componentOf, WHY } from './path-users.ts'

const sh = hostFunctions('converge/paths/root-alone.sh')

const unpinnedOf = (resource: Resource): readonly Written[] => writtenBy(resource).filter(({ isPinned }) => !isPinned)

/** The directory in which a path is written. */
const directoryOf = ({ path }: Written): string => parentOf(path) || '/'

/** Has no trailing `/`, so the parent of `/etc` is ''. */
const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/'))

const needsRoot = (written: Written): boolean =>
  written.user === undefined ||
  written.user === 'root' ||
  (written.ownership?.owner === 'root' && isHiddenFrom('', written))

/** Conflicts for paths that only root can write, below a directory that the same run opens to other users. */
export const misplaced = (
  host: string,
  entries: readonly Readonly<{ resource: Resource }>[],
): readonly ConflictError[] => {
  const opened = new Map(
    entries.map(({ resource }) => [resource.type.paths?.opens?.(resource.id, resource.want), resource]),
  )
  return entries.flatMap(({ resource }) => {
    const above = unpinnedOf(resource).filter(needsRoot).map(directoryOf).flatMap(upwards)
    const opener = above.map((directory) => opened.get(directory)).find((found) => found !== undefined)
    if (opener === undefined) return []
    const message = `${describe(resource)} (${resource.at}) is below what ${describe(opener)} (${opener.at}) gives to another user: ${WHY}`
    return new ConflictError(message, { host, resource: describe(resource), hint: hintFor(resource) })
  })
}

export const hintFor = (resource: Resource): string =>
  unpinnedOf(resource).some(({ user }) => user === undefined)
    ? 'put it into a directory that only root can change'
    : 'put it into a directory of a single user, and make that user its owner'

/** The check at the start of a fragment. A type that can write in a user's directory checks for itself. */
export const onlyRoot = (resource: Resource): string => {
  const directories = unpinnedOf(resource).flatMap((written) =>
    written.user === undefined ? [directoryOf(written)] : [],
  )
  return directories.length === 0 ? '' : `only_root ${words(directories)}\n`
}

/** The path that `writers_of` checks. The path of a followed file has a `@` before it. */
const targetOf = (written: Written): string => (written.follows ? `@${written.path}` : directoryOf(written))

/** Checks all targets in their order. A followed file stands for its directory, unless it is a link. */
const writersScript = (targets: readonly string[], functions: string): string => {
  const links = targets.flatMap((target, index) => {
    const path = target.slice(1)
    return target.startsWith('@')
      ? `at_${index}=${quote(path)}; [ -L "$at_${index}" ] || at_${index}=${quote(parentOf(path) || '/')}\n`
      : []
  })
  const paths = targets.map((target, index) => (target.startsWith('@') ? `"$at_${index}"` : quote(target)))
  return sequence(links.join(''), `${sh.call('print_writers', functions)} ${paths.join(' ')}`)
}

const targetsOf = (resources: readonly Resource[]): readonly string[] => [
  ...new Set(resources.flatMap(unpinnedOf).map(targetOf)),
]

/** The most resources in one probe fragment. A shell's loops over its arguments take quadratic time. */
const PART = 200

export const inParts = (resources: readonly Resource[]): readonly (readonly Resource[])[] => {
  const numbers = new Map<unknown, number>()
  const partOf = (resource: Resource, index: number): number => {
    const key = resource.type.batches?.sharesProbe?.(resource.id, resource.want) ?? index
    if (!numbers.has(key)) numbers.set(key, Math.floor(numbers.size / PART))
    return numbers.get(key) as number
  }
  return [...Map.groupBy(resources, partOf).values()]
}

type Group = Readonly<{ written: Written; resources: readonly Resource[] }>

/** The resources that their directory's user would observe, by type and directory. */
const groupsOf = (resources: readonly Resource[]): readonly Group[] => {
  const able = resources.flatMap((resource) => {
    const [written, ...more] = unpinnedOf(resource)
    return written?.user === ANY_USER && more.length === 0 ? [{ resource, written }] : []
  })
  // variants of a type have one name, and may have another probe
  return [...Map.groupBy(able, ({ resource }) => resource.type.probe).values()]
    .flatMap((ofType) => [...Map.groupBy(ofType, ({ written }) => targetOf(written)).values()])
    .flatMap((group) => inParts(group.map(({ resource }) => resource)))
    .map((part) => ({ written: unpinnedOf(part[0] as Resource)[0] as Written, resources: part }))
}

const NOT_WRITABLE = 73

const probeOf = ({ written, resources }: Group): string => {
  const { path, follows = false } = written
  const check = sh.call('exit_unless_writable', NOT_WRITABLE, follows ? path : directoryOf(written), follows)
  return sequence(check, resources[0]?.type.probe(resources) ?? '')
}

/** A read-only fragment that finds who can change these resources' directories, and observes them as that user. */
export const probeDirectories = (resources: readonly Resource[]): string => {
  const targets = targetsOf(resources)
  if (targets.length === 0) return ':'
  const lines = new Map(targets.map((target, index) => [target, index + 1]))
  const groups = groupsOf(resources)
  const { functions, bodies } = hoistFunctions(groups.map(probeOf))
  const again = groups.map(
    ({ written }, index) =>
      `${sh.call('probe_as_writer', index, lines.get(targetOf(written)) ?? 0)} 8${heredoc(bodies[index] ?? '')}`,
  )
  return sequence(writersScript(targets, functions), ...again)
}

/**
 * Returns a lookup of what replaces root's observation of a resource: that of the directory's user, or why the path is
 * untrusted. Undefined: root's observation counts. @throws ProbeError
 */
export const parseDirectories = (output: string, resources: readonly Resource[]) => {
  const targets = targetsOf(resources)
  const lines = output.split('\n').filter((line) => line !== '')
  const answers = lines.filter((line) => !line.startsWith('='))
  if (answers.length !== targets.length)
    throw new ProbeError(
      `the probe of directories was not understood: ${answers.length} answers about ${targets.length}`,
    )
  const found = new Map(targets.map((target, index) => [target, answers[index] as string]))
  const groups = answers.length === lines.length ? [] : groupsOf(resources)
  const theirs = new Map(
    lines.flatMap((line) => {
      const [, index, base64 = ''] = /^=(\d+) (\S*)$/.exec(line) ?? []
      const group = groups[Number(index)]
      return group === undefined ? [] : havesOf(group, found.get(targetOf(group.written)) ?? '', base64)
    }),
  )
  return (resource: Resource, ofRoot?: unknown): unknown => {
    const refusals = unpinnedOf(resource).map((written) => refusalOf(written, found.get(targetOf(written)) ?? ''))
    const have = refusals.find((refusal) => refusal !== undefined) ?? theirs.get(resource)
    const isWhole =
      ['file', 'download'].includes(resource.type.name) || (resource.removes && resource.type.name === 'absent')
    if (have instanceof Unreadable && isWhole) return withoutContent(ofRoot)
    // only root's probe has the note and the old text of a file with secrets
    const [own, roots] = [Object(have), Object(ofRoot)]
    if (resource.type.name === 'file' && own.sha256 && own.sha256 === roots.sha256) return { ...roots, ...own }
    const edited = have === 'absent' ? unpinnedOf(resource).find(({ follows }) => follows) : undefined
    return (edited && unreadableOnceCreated(edited, found.get(targetOf(edited)) ?? '', resources)) ?? have
  }
}

/** The user who works in place of root lacks a permission. */
export class Denied extends Unknown {
  /** Why that user works there, with the directory that the user can change. */
  readonly cause: Unknown

  constructor(why: string, answer: string) {
    super(why)
    const cause = answer.slice(answer.indexOf(' ') + 1)
    this.cause = new Unknown(cause, componentOf(cause))
  }
}

/** The user of a directory may write there, but cannot read one of the files. */
class Unreadable extends Denied {}

/** That user can replace a whole file without reading it. Root's checksum then counts, but never the content. */
const withoutContent = (have: unknown): unknown =>
  have instanceof Object && 'content' in have ? { ...have, content: undefined } : have

/** Refuses a user's edit of a file that another resource creates for root alone. */
const unreadableOnceCreated = ({ path }: Written, answer: string, resources: readonly Resource[]) => {
  const declared = resources
    .flatMap(unpinnedOf)
    .filter((other) => other.path === path && (other.ownership || !other.edits))
  const isForRoot = ({ ownership: { owner, group, mode = '' } = {} }: Written) =>
    owner === 'root' && group === 'root' && /[0-3]$/.test(mode)
  if (declared.length === 0 || !declared.every(isForRoot)) return undefined
  const why = answer.slice(answer.indexOf(' ') + 1)
  return new Unknown(`${why}, who edits it in place of root and cannot read it with the owner root`, componentOf(why))
}

const havesOf = ({ written, resources }: Group, answer: string, base64: string) => {
  const text = Buffer.from(base64, 'base64').toString()
  const user = answer.slice('user:'.length, answer.indexOf(' '))
  const each = (haves: readonly unknown[]) => resources.map((resource, index) => [resource, haves[index]] as const)
  const all = (have: Denied) => each(resources.map(() => have))
  const status = Number(text.slice(-3))
  const directory = written.follows ? 'the directory of the file' : directoryOf(written)
  if (status === NOT_WRITABLE)
    return all(new Denied(`${user} works in ${directory} in place of root, and needs to be its owner`, answer))
  if (status !== 0) return all(new Unreadable(`${user} reads it in place of root, and is not allowed to`, answer))
  const haves = resources[0]?.type.parse(text.slice(0, -3), resources) ?? []
  return each(haves.map((have) => (isOfUnreadable(have) ? new Denied(have.why, answer) : have)))
}

/** Matches the message of `require_readable` in fail.sh. */
const isOfUnreadable = (have: unknown): have is Unknown => Unknown.is(have) && have.why.includes('in place of root')

const refusalOf = (written: Written, answer: string): Unknown | undefined => {
  if (answer === '-') return undefined
  const [kind = '', why] = [answer.split(' ', 1)[0], answer.slice(answer.indexOf(' ') + 1)]
  const user = kind.startsWith('user:') ? kind.slice('user:'.length) : undefined
  // everybody could add a link to a sticky directory while it is filled
  const isShared = kind === 'many' || (kind === 'sticky' && written.path.endsWith('/'))
  const isAllowed =
    user === undefined
      ? !isShared && written.user !== undefined
      : written.user === user || isNumber(written.user) || (written.user === ANY_USER && !isHiddenFrom(user, written))
  return isAllowed ? undefined : new Unknown(why, componentOf(why))
}
