import { dirname } from 'node:path/posix'
import { quote } from '../../remote/shell.ts'
import { MOUNTS_BELOW } from '../common/mounts.ts'
import { IGNORING_VANISHED, STILL_EXISTS } from '../common/vanished.ts'
import { decodeNames, printNames } from './names.ts'
import type { Entries } from './source.ts'
import { anyPath, inside, noOtherAt, type Owned, STAGE } from './staging.ts'

export type TreeWant = Owned &
  Readonly<{
    source: string
    entries: Entries
    /** Undefined: the default. */
    mode: number | undefined
    exclusive: boolean
    /** The paths in the tree that other resources declare, as `./a/b`. */
    declaredByOthers: readonly string[]
    /** True: the directory is a part of the system, so its directories stay as they are. */
    isSystem: boolean
    /** True: another resource sets the group. */
    ignoresGroup: boolean
  }>

/** `owner` and `group` are a name and a number. `content` is that of `Entry`. */
export type Found = Readonly<{
  kind: string
  mode: number
  owner: readonly [string, string]
  group: readonly [string, string]
  content: string
}>

export type TreeHave = Readonly<{
  path: string
  /** The paths of the source that exist. `.` is the directory itself. */
  found: ReadonlyMap<string, Found>
  /** The number of the owner's primary group, or '' if the owner does not exist. */
  primaryGroup: string
  /** Only if exclusive: all paths outside of mounts and other resources, each directory before its content. */
  listed: readonly string[]
  mounts: readonly string[]
}>

/** A find that skips what `exclusive` never deletes. Its actions for a mount point and for other paths follow. */
export const findUnspared = (
  want: TreeWant,
  onMount: string,
  onPath: string,
): string => `${MOUNTS_BELOW}${IGNORING_VANISHED}
ignoring_vanished find . -mindepth 1 \\( ${anyPath([STAGE, './lost+found', ...want.declaredByOthers])} \\) -prune -o \\( "$@" \\) -prune ${onMount} -o ${STILL_EXISTS} ${onPath}`

const listAll = (want: TreeWant): string =>
  `${findUnspared(want, `-printf 'm%p\\0'`, `-printf '-%p\\0'`)} | base64 -w 0`

const LIST_SOURCE = `
names=$(base64)
each() { printf %s "$names" | base64 -d | xargs -0 sh -c "find \\"\\$@\\" -maxdepth 0 $1 2>/dev/null; :" sh; }
each "-printf '%y %m %u %U %g %G %p\\0%l\\0'"
printf '\\0\\0'
each '-type f -exec sha256sum -z -- {} +'`

/** Root looks until the directory is the owner's, who may not exist yet, so that the plan can list what is deleted. */
export const probeTree = (path: string, want: TreeWant): string => {
  const lookAs = (owner: string) => inside(path, { owner }, `${LIST_SOURCE}\n${want.exclusive ? listAll(want) : ''}`)
  return `
[ ! -L ${quote(path)} ] || { echo 'it is a link, so declare the directory that it leads to' >&2; exit 1; }
${noOtherAt(path)}
[ -e ${quote(path)} ] || exit 0
id -g -- ${quote(want.owner)} 2>/dev/null || echo
${printNames(['.', STAGE, ...want.entries.keys()])} |
if [ -n "$(find ${quote(path)} -maxdepth 0 -user ${quote(want.owner)} 2>/dev/null)" ]; then ${lookAs(want.owner)}
else ${lookAs('root')}
fi`
}

const RECORD = /^(.) (\d+) (\S+) (\d+) (\S+) (\d+) (.*)$/s

export const parseTree = (output: string, path: string): TreeHave => {
  const lineEnd = output.indexOf('\n')
  const fields = output.slice(lineEnd + 1).split('\0')
  const listing = decodeNames(fields.pop() ?? '')
  const end = fields.findIndex((field, index) => index % 2 === 0 && field === '')
  const sums = new Map(fields.slice(end + 2).map((line) => [line.slice(66), line.slice(0, 64)]))
  const found = new Map<string, Found>()
  for (let at = 0; at < end; at += 2) {
    const [, kind = '', mode = '', owner = '', uid = '', group = '', gid = '', name = ''] =
      RECORD.exec(fields[at] ?? '') ?? []
    // A path behind a link is not in the tree.
    if (name !== '.' && found.get(dirname(name))?.kind !== 'd') continue
    const content = sums.get(name) ?? fields[at + 1] ?? ''
    found.set(name, { kind, mode: Number.parseInt(mode, 8), owner: [owner, uid], group: [group, gid], content })
  }
  const marked = (mark: string) => listing.filter((line) => line.startsWith(mark)).map((line) => line.slice(1))
  const primaryGroup = output.slice(0, Math.max(0, lineEnd))
  return { path, found, primaryGroup, listed: marked('-'), mounts: marked('m') }
}
