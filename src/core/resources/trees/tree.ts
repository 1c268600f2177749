import { readFileSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { factory } from '../../declare/mistakes.ts'
import { checkOptions, type OptionsOf, optional, required } from '../../declare/options.ts'
import {
  type ApplyInput,
  declare,
  describe,
  pathIdentity,
  type Resource,
  type ResourceType,
  stamped,
  Unknown,
  type Written,
  writtenBy,
} from '../../declare/resource.ts'
import { writingWithin } from '../../declare/search-keys.ts'
import { ConflictError } from '../../errors.ts'
import { compose, hostFunctions, sequence } from '../../local/host-script.ts'
import { printBytes, quote } from '../../remote/shell.ts'
import { onlyGive } from '../common/actor.ts'
import { checkFilePath, checkMode, declarationError } from '../common/declared.ts'
import { eachProbe } from '../common/each.ts'
import { resourcesIn } from '../common/neighbours.ts'
import { UPLOAD_ABOVE } from '../common/replace.ts'
import { isSystemPath } from '../files/absent.ts'
import { filledThing } from '../files/removal.ts'
import { withUnmanaged } from '../unmanaged.ts'
import { pathIn, printNames, withParents } from './names.ts'
import { checkSource, type Entries, type Entry, entriesOf, pack, send } from './source.ts'
import { ensureOwnedDirectory, OWNER, type OwnerOptions, ownedOf, runAsOwnerIn, STAGED, writesInto } from './staging.ts'
import { diffTree, modeOf, octal, ownershipOf, TOP, workOf } from './tree-diff.ts'
import { parseTree, probeTree, sparedBy, type TreeHave, type TreeWant } from './tree-probe.ts'

const sh = hostFunctions('resources/trees/tree.sh')

const TREE_OPTIONS = {
  ...OWNER,
  /**
   * A directory of the project, with at most 50,000 paths and 1 GiB. A file of ansible-vault is decrypted. It gets
   * `0600`, or `mode` without access for other users.
   */
  source: required('text'),
  /** Copies files of ansible-vault as they are, like Ansible's `decrypt: false`. Default: `false`. */
  keepEncrypted: optional('flag'),
  /**
   * The mode of files. Directories and executable files also get `x` with each `r`. Default: unchanged, or `'0644'` for new
   * paths.
   */
  mode: optional('mode'),
  /**
   * Deletes all other files, after the new ones are in place. Mounts, `lost+found` and the paths of other resources
   * stay. Default: `false`.
   */
  exclusive: optional('flag'),
  /** Lets `exclusive` delete everything if the source has no files. Otherwise the plan refuses that. Default: `false`. */
  mayBeEmpty: optional('flag'),
}

export type TreeOptions = OptionsOf<typeof TREE_OPTIONS> & OwnerOptions

type Input = ApplyInput<TreeWant, TreeHave>

/** Bytes that tar needs for an entry besides its content, after compression. */
const ENTRY_BYTES = 64

// mkdir sets the mode of directories, because a chmod by a user outside of the group would drop set-group-ID.
const stageFiles = async (input: Input, names: ReadonlySet<string>): Promise<string> => {
  const { id, want } = input
  const entries = [...want.entries].filter(([name]) => names.has(name))
  const directories = entries.filter(([, { kind }]) => kind === 'd').map(([name]) => name)
  const files = entries.filter(([, { kind, decrypted }]) => kind !== 'd' && !decrypted).map(([name]) => name)
  const makeDirectories = sequence(
    `cd ${STAGED}`,
    `umask ${octal(0o777 & ~modeOf(want, TOP))}`,
    `${printNames(directories)} | xargs -0r mkdir --`,
  )
  if (files.length === 0) return runAsOwnerIn(id, want, makeDirectories)
  const modes = [false, true].map((isExecutable) => octal(modeOf(want, { isExecutable })))
  const script = sequence(makeDirectories, sh.call('unpack_files', ...modes))
  const packed = pack(want.source, files)
  return entries.reduce((sum, [, { bytes }]) => sum + bytes + ENTRY_BYTES, 0) > UPLOAD_ABOVE
    ? `${runAsOwnerIn(id, want, script)} <${quote(await send(packed, input))}`
    : compose`{\n${printBytes(await buffer(packed))}} | ${runAsOwnerIn(id, want, script)}`
}

/** These files cannot be packed, because their plain content is never on the controller's disk. */
const stageDecrypted = async ({ id, want, upload }: Input, differing: Entries): Promise<string> => {
  const fragments: string[] = []
  for (const [name, entry] of differing) {
    if (entry.decrypted === undefined) continue
    const content = entry.decrypted.secret?.revealBytes() ?? new Uint8Array()
    const write = runAsOwnerIn(id, want, sh.call('write_privately', pathIn(STAGED, name), octal(modeOf(want, entry))))
    fragments.push(
      content.length > UPLOAD_ABOVE
        ? `${write} <${quote(await upload(content))}`
        : compose`{\n${printBytes(content)}} | ${write}`,
    )
  }
  return sequence(...fragments)
}

/** The group '' is the primary one of an owner who may not exist yet. `change_owner` takes `OWNER:` for that. */
const accountsOf = (owner: string, group: string | undefined) =>
  group === '' ? { owner: `${owner}:` } : { owner, ...(group && { group }) }

const giveDirectory = (want: TreeWant, have: TreeHave, name: string, entry: Entry): string => {
  const { owner, group, mode } = ownershipOf(want, have, name, entry)
  const path = pathIn(have.path, name)
  if (have.found.has(name)) return onlyGive(path, { ...accountsOf(owner, group), mode: octal(mode) }, '-d')
  // The probe did not see a new directory, which may have inherited its group.
  const inherited = onlyGive(path, { ...accountsOf(owner, want.group), mode: octal(mode | 0o2000) }, '-d')
  const plain = onlyGive(path, { ...accountsOf(owner, want.group ?? ''), mode: octal(mode) }, '-d')
  return compose`if [ -g ${quote(path)} ]; then ${inherited}; else ${plain}; fi`
}

/** The files of the source that take the place of a path of this kind. */
const filesOver = (kind: string, have: TreeHave, differing: Entries): readonly string[] =>
  [...differing].flatMap(([name, entry]) => (entry.kind === 'f' && have.found.get(name)?.kind === kind ? name : []))

const keepAcls = ({ id, want }: Input, names: readonly string[]): string =>
  names.length === 0
    ? ''
    : runAsOwnerIn(id, want, compose`${printNames(names)} | ${sh.call('copy_acls_to_stage')} >/dev/null`)

const closeLikeTargets = ({ id, want }: Input, links: readonly string[]): string => {
  if (links.length === 0 || want.mode !== undefined) return ''
  const close = sh.call('close_like_targets', want.keepsOwner, want.group === undefined)
  return runAsOwnerIn(id, want, compose`${printNames(links)} | ${close}`)
}

/** Gives each staged file the ownership that it keeps of the one that it replaces. */
const keepOwnership = (want: TreeWant, have: TreeHave, differing: Entries): string => {
  const replacing = [...differing].flatMap(([name, entry]) => {
    const found = have.found.get(name)
    if (entry.kind === 'd' || found?.kind !== entry.kind) return []
    const kept = ownershipOf(want, have, name, entry)
    const mode = entry.kind === 'f' ? octal(kept.mode) : ''
    return { path: pathIn(STAGED, name), accounts: `${kept.owner}:${kept.group}`, mode }
  })
  return sequence(
    ...[...Map.groupBy(replacing, ({ accounts, mode }) => `${accounts} ${mode}`).values()].map((alike) => {
      const { accounts = '', mode = '' } = alike[0] ?? {}
      const names = printNames(alike.map(({ path }) => path))
      return compose`${names} | ${sh.call('give_staged', accounts)}\n${mode && compose`${names} | ${sh.call('chmod_staged', mode)}`}`
    }),
  )
}

const refuseSurplus = (want: TreeWant): string =>
  sequence(
    `known() ${printNames([...want.entries.keys(), ...want.declaredByOthers.flatMap(withParents)])}`,
    sh.call('refuse_surplus', 'known', ...sparedBy(want)),
  )

/** The new files are whole before anything is replaced, and in place before other files are deleted. */
const apply = async (input: Input): Promise<string> => {
  const { id, want } = input
  const have = Unknown.is(input.have) ? parseTree('', id) : input.have
  const { differing, surplus, inTheWay } = workOf(want, have)
  const isDirectory = (name: string) => (name === '.' ? !want.isSystem : have.found.get(name)?.kind === 'd')
  const directories = [...differing].filter(([name, { kind }]) => kind === 'd' && isDirectory(name))
  const blocking = new Set(inTheWay)
  const deletedBeforeMerge = [
    ...inTheWay,
    ...surplus.filter((name) => withParents(name).some((parent) => blocking.has(parent))),
  ]
  const deletedAfterMerge = surplus.filter((name) => !withParents(name).some((parent) => blocking.has(parent)))
  // Root deletes, because the owner cannot empty a directory of another user.
  const remove = (names: readonly string[]) =>
    names.length === 0
      ? ''
      : compose`${printNames(names.toReversed())} | ${sh.call('in_pinned', id)} ${sh.call('delete_listed')}`
  return sequence(
    ensureOwnedDirectory(id, want),
    ...directories.map(([name, entry]) => giveDirectory(want, have, name, entry)),
    sh.call('open_stage', want.owner, id),
    await stageFiles(input, new Set([...differing.keys()].flatMap(withParents))),
    await stageDecrypted(input, differing),
    sh.call('finish_stage', want.group ?? ''),
    keepAcls(input, filesOver('f', have, differing)),
    closeLikeTargets(input, filesOver('l', have, differing)),
    keepOwnership(want, have, differing),
    remove(deletedBeforeMerge),
    sh.call('merge_stage'),
    remove(deletedAfterMerge),
    want.exclusive ? runAsOwnerIn(id, want, refuseSurplus(want)) : '',
  )
}

/** Leaves to other resources what they declare in the tree. */
const among = (tree: Resource<TreeWant>, resources: readonly Resource[]): TreeWant => {
  const { id, want } = tree
  const declaredByOthers: string[] = []
  const inside = resourcesIn(withUnmanaged(resources)).filter([writingWithin(id)])
  for (const neighbour of inside.filter((resource) => resource !== tree))
    for (const { path, becomes } of writtenBy(neighbour)) {
      if (!path.startsWith(`${id}/`)) continue
      const name = `.${path.slice(id.length).replace(/\/$/, '')}`
      const kind = want.entries.get(name)?.kind
      const fits = kind === undefined || becomes === 'as it is' || (kind === 'd' && /directory|mount/.test(becomes))
      if (!fits || (name === '.' && want.exclusive))
        throw new ConflictError(
          `${describe(tree)} (${tree.at}) and ${describe(neighbour)} (${neighbour.at}) both declare ${path}`,
          {
            resource: describe(neighbour),
            hint: fits
              ? 'leave out exclusive'
              : 'take it out of the source. If the tree is to write it, leave out the other resource',
          },
        )
      if (name !== '.' && becomes !== 'nothing') declaredByOthers.push(name)
    }
  return { ...want, declaredByOthers }
}

/** An undo takes them from last to first, so that a directory exists before its files. */
const changedPaths = ({ id, want }: Resource<TreeWant>, have: TreeHave | Unknown) => {
  if (Unknown.is(have)) return undefined
  const { differing, surplus, inTheWay } = workOf(want, have)
  const names = [...[...differing.keys()].sort(), ...surplus.toSorted().reverse()]
  return inTheWay.length > 0 ? undefined : names.map((name) => ({ path: `${id}${name.slice(1)}` }))
}

/** The files of a tree, with the ownership that they will have. See converge/plan/ignored-files.ts. */
const filesOf = (id: string, want: TreeWant, have: unknown): readonly Written[] => {
  const { entries, source } = want
  const observed = have instanceof Object && 'found' in have ? (have as TreeHave) : parseTree('', id)
  return [...entries].flatMap(([name, entry]) => {
    if (entry.kind === 'd') return []
    const { owner, mode } = ownershipOf(want, observed, name, entry)
    const content = () => entry.decrypted?.secret?.revealBytes() ?? readFileSync(pathIn(source, name))
    const ofFile = entry.kind === 'f' && { ownership: { owner, mode: octal(mode) }, content }
    return { path: pathIn(id, name), becomes: 'a file', ...ofFile }
  })
}

export const treeType: ResourceType<TreeWant, TreeHave> = {
  name: 'tree',
  effect: 'files',
  ...eachProbe<TreeWant, TreeHave>('tree', probeTree, (output, { id }) => parseTree(output, id)),
  diff: diffTree,
  apply,
  things: (path) => [filledThing('tree', path)],
  owners: { identity: pathIdentity },
  paths: {
    writes: (id, want) =>
      writesInto(id, want).map((top) => ({ ...top, files: (have: unknown) => filesOf(id, want, have) })),
    deletesOthers: true,
    among,
  },
  restarts: { reverts: changedPaths, nonDisruptive: () => true, inputs: stamped },
}

/** A directory of the controller on the host. Only files that differ travel. @throws DeclarationError */
export const tree = factory((path: string, options: TreeOptions): Resource<TreeWant> => {
  const resource = `tree ${path}`
  checkOptions(resource, options, TREE_OPTIONS)
  const { exclusive = false, mayBeEmpty = false } = options
  const owned = ownedOf(resource, options)
  const isSystem = isSystemPath(path)
  if (path === '/' || (isSystem && (exclusive || (options.owner ?? options.group ?? options.mode))))
    throw declarationError(resource, 'this is a part of the system', 'use a directory below it')
  checkFilePath('tree', path)
  const digits = options.mode === undefined ? undefined : checkMode(resource, options.mode)
  if (digits !== undefined && !/^06[0246][04]$/.test(digits))
    throw declarationError(
      resource,
      `mode ${digits} does not fit a tree`,
      "use one without x, such as '0644' or '0640'",
    )
  const mode = digits === undefined ? undefined : Number.parseInt(digits, 8)
  const source = checkSource(resource, options.source)
  const entries = entriesOf(resource, source, options.keepEncrypted)
  const want = {
    ...owned,
    source,
    entries,
    mode,
    exclusive,
    isSystem,
    declaredByOthers: [],
    keepsOwner: options.owner === undefined,
    mayBeEmpty,
  }
  return declare(treeType, path, want)
})
