import { dirname } from 'node:path/posix'
import { checkOptions } from '../../declare/options.ts'
import {
  type ApplyInput,
  type Change,
  declare,
  pathIdentity,
  type Resource,
  type ResourceType,
  stamped,
  Unknown,
} from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'
import { sourcePath } from '../../local/project.ts'
import { printBytes, quote } from '../../remote/shell.ts'
import { count } from '../../text/layout.ts'
import { onlyGive, ownDirectory } from '../common/actor.ts'
import { checkMode, checkPath, declarationError } from '../common/declared.ts'
import { eachProbe } from '../common/each.ts'
import { UPLOAD_ABOVE } from '../common/replace.ts'
import { isSystemPath } from '../files/absent.ts'
import { type Entries, type Entry, entriesOf, nulls, pack } from './source.ts'
import {
  giveGroup,
  inside,
  MERGE,
  noOtherAt,
  OWNER,
  type Owned,
  type OwnerOptions,
  ownedOf,
  STAGE,
  writesInto,
} from './staging.ts'

/** Options of `tree`. */
export type TreeOptions = OwnerOptions &
  Readonly<{
    /** A directory on the controller, with at most 50,000 files and 1 GiB. */
    source: string
    /** The mode of files. Directories and executable files also get `x` with each `r`. Default `'0644'`. */
    mode?: string
    /** True: deletes everything else in the directory. Default false. */
    exclusive?: boolean
  }>

type Want = Owned & Readonly<{ source: string; entries: Entries; mode: number; exclusive: boolean }>
type Found = Readonly<{ kind: string; mode: number; owner: string; group: string; content: string }>
/** Empty if the directory is missing. Otherwise `.` is the directory itself. */
type Have = ReadonlyMap<string, Found>

const FORMAT = `-printf '%y %m %u %g %p\\0%l\\0'`

const list = (id: string, want: Want): string => `
[ ! -L ${quote(id)} ] || { echo 'it is a link, so declare the directory that it leads to' >&2; exit 1; }
${noOtherAt(id)}
[ -e ${quote(id)} ] || exit 0
${inside(
  id,
  want,
  `wanted() {\n${printBytes(nulls(['.', ...want.entries.keys()]))}}
each() { wanted | xargs -0 sh -c "find \\"\\$@\\" -maxdepth 0 $1 2>/dev/null; :" sh; }
${want.exclusive ? `find . ${FORMAT}` : `each "${FORMAT}"`}
printf '\\0\\0'
each '-type f -exec sha256sum -z -- {} +'`,
)}`

const parse = (output: string): Have => {
  const fields = output.split('\0')
  const end = fields.findIndex((field, index) => index % 2 === 0 && field === '')
  const sums = new Map(fields.slice(end + 2).map((line) => [line.slice(66), line.slice(0, 64)]))
  const have = new Map<string, Found>()
  for (let at = 0; at < end; at += 2) {
    const [, kind = '', mode = '', owner = '', group = '', name = ''] =
      /^(.) (\d+) (\S+) (\S+) (.*)$/s.exec(fields[at] ?? '') ?? []
    // what lies behind a link is not in the tree
    if (name !== '.' && have.get(dirname(name))?.kind !== 'd') continue
    have.set(name, {
      kind,
      mode: Number.parseInt(mode, 8),
      owner,
      group,
      content: sums.get(name) ?? fields[at + 1] ?? '',
    })
  }
  return have
}

const modeOf = ({ mode }: Want, { runs }: Pick<Entry, 'runs'>): number => (runs ? mode | ((mode & 0o444) >> 2) : mode)

const isRight = (want: Want, entry: Entry, found: Found | undefined): boolean =>
  found?.kind === entry.kind &&
  found.content === entry.content &&
  found.owner === want.owner &&
  found.group === (want.group ?? found.group) &&
  (entry.kind === 'l' || (found.mode & 0o777) === modeOf(want, entry))

const TOP: Entry = { kind: 'd', content: '', runs: true }

const differences = (want: Want, have: Have) => ({
  wrong: [['.', TOP] as const, ...want.entries].filter(([name, entry]) => !isRight(want, entry, have.get(name))),
  others: [...have.keys()].filter((name) => name !== '.' && !want.entries.has(name)),
})

const diff = (want: Want, have: Have): readonly Change[] => {
  const { wrong, others } = differences(want, have)
  const [blocked] = wrong.find(([name, { kind }]) => kind !== 'd' && have.get(name)?.kind === 'd') ?? []
  if (blocked !== undefined && !want.exclusive)
    throw new ProbeError(`${blocked} is a directory on the host`, { hint: 'move it away by hand' })
  const some = (names: readonly string[]) =>
    `${count(names.length, 'path')} (${[...names.slice(0, 3).map((name) => name.replace('./', '')), ...(names.length > 3 ? ['…'] : [])].join(', ')})`
  const row = (name: string, { mode, owner, content }: Omit<Found, 'kind' | 'group'>) =>
    `${name} ${mode.toString(8)} ${owner} ${content.slice(0, 12)}\n`
  const from = [...wrong.map(([name]) => name), ...others].flatMap((name) =>
    have.has(name) ? row(name, have.get(name) as Found) : [],
  )
  const to = wrong.map(([name, entry]) => row(name, { ...want, ...entry, mode: modeOf(want, entry) }))
  const changes: Change[] = [
    ...(wrong.length === 0
      ? []
      : [{ property: 'content', from: some(wrong.map(([name]) => name)), to: 'as in its source' }]),
    ...(others.length === 0 ? [] : [{ property: 'others', from: some(others), to: 'deleted' }]),
  ]
  const [first, ...rest] =
    have.size === 0 ? [{ property: 'state', from: 'absent', to: count(want.entries.size, 'path') }] : changes
  return first === undefined ? [] : [{ ...first, diff: { from: from.join(''), to: to.join('') } }, ...rest]
}

const apply = async ({ id, want, have: observed, upload }: ApplyInput<Want, Have>): Promise<string> => {
  const have: Have = Unknown.is(observed) ? new Map() : observed
  const { wrong, others } = differences(want, have)
  const kinds = wrong.filter(([name, { kind }]) => have.has(name) && (kind === 'd') !== (have.get(name)?.kind === 'd'))
  const doomed = [...others, ...kinds.map(([name]) => name)].filter((name) => name !== '.')
  const ownership = { owner: want.owner, group: want.group ?? '', mode: modeOf(want, TOP).toString(8).padStart(4, '0') }
  const directories = wrong.filter(([name, { kind }]) => kind === 'd' && name !== '.' && have.get(name)?.kind === 'd')
  const sent = new Set(wrong.flatMap(([name]) => withParents(name)))
  const names = [...want.entries.keys()].filter((name) => sent.has(name))
  const packed = await pack(want.source, names)
  const isLarge = packed.length > UPLOAD_ABOVE
  const symbolic = ['u', 'g', 'o'].map((who, index) => `${who}=${BITS[(want.mode >> (6 - 3 * index)) & 6]}`).join()
  // a package of the same play may have brought files that no probe saw
  const strangers = `(cd "$new" && find . -print0) >"$stage/kept"
find . -path ./.caravan-new -prune -o -print0 | { grep -zvxFf "$stage/kept" || :; } | xargs -0r rm -rf --`
  const script = `
${doomed.length === 0 ? '' : `{\n${printBytes(nulls(doomed))}} | xargs -0 rm -rf --one-file-system --`}
${STAGE}
new=$stage/files
${isLarge ? '<&7' : `{\n${printBytes(packed)}} |`} tar -xzf - -C "$new" --no-same-owner
chmod -R ${symbolic} -- "$new"
${MERGE}
${want.exclusive && have.size === 0 ? strangers : ''}`
  return `
${ownDirectory(id, want.owner, want.group)}
${[id, ...directories.map(([name]) => id + name.slice(1))].map((path) => onlyGive(path, ownership, '-d')).join('\n')}
${isLarge ? `exec 7<${quote(await upload(packed))}` : ''}
${inside(id, want, script)}
${giveGroup(id, want)}`
}

const BITS: Readonly<Record<number, string>> = { 0: '', 2: 'w', 4: 'rX', 6: 'rwX' }

const withParents = (name: string): readonly string[] => (name === '.' ? [] : [name, ...withParents(dirname(name))])

export const treeType: ResourceType<Want, Have> = {
  name: 'tree',
  ...eachProbe('tree', list, parse),
  diff,
  apply,
  owners: { identity: pathIdentity },
  paths: { writes: writesInto },
  restarts: { nonDisruptive: () => true, inputs: stamped },
}

/** A directory of the controller on the host. Only files that differ travel. @throws DeclarationError */
export const tree = (path: string, options: TreeOptions): Resource<Want> => {
  const resource = `tree ${path}`
  checkOptions(resource, options, { ...OWNER, source: 'text!', mode: 'mode', exclusive: 'flag' })
  const { exclusive = false } = options
  const owned = ownedOf(resource, options)
  if (
    checkPath('tree', path) === '/' ||
    (isSystemPath(path) && (exclusive || (options.owner ?? options.group ?? options.mode)))
  )
    throw declarationError(resource, 'this is a part of the system', 'use a directory below it')
  const mode = checkMode(resource, options.mode ?? '0644')
  if (!/^06[0246][04]$/.test(mode))
    throw declarationError(resource, `mode ${mode} does not fit a tree`, "use one without x, such as '0644' or '0640'")
  const source = sourcePath(options.source)
  const entries = entriesOf(resource, source)
  return declare(treeType, path, { ...owned, source, entries, mode: Number.parseInt(mode, 8), exclusive })
}
