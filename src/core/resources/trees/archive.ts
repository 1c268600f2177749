import { factory } from '../../declare/mistakes.ts'
import { checkOptions, type OptionsOf, optional } from '../../declare/options.ts'
import {
  type Change,
  codeUnlessNew,
  creation,
  declare,
  type Resource,
  type ResourceType,
  stamped,
  thingOf,
  type Written,
  writtenBy,
} from '../../declare/resource.ts'
import { followsType, writingAt, writingWithin } from '../../declare/search-keys.ts'
import { cachedFor } from '../../local/cached.ts'
import { sequence } from '../../local/host-script.ts'
import { count } from '../../text/layout.ts'
import { checkUrl } from '../artifact/declared.ts'
import { checkPath, declarationError, nameOf } from '../common/declared.ts'
import { eachProbe } from '../common/each.ts'
import { needPath } from '../common/need.ts'
import { resourcesIn } from '../common/neighbours.ts'
import { followsWriteOf } from '../common/writes-any.ts'
import { filledThing } from '../files/removal.ts'
import { withUnmanaged } from '../unmanaged.ts'
import { applyArchive } from './archive-apply.ts'
import {
  type ArchiveHave,
  type ArchiveWant,
  findKeyless,
  findRecords,
  headerOf,
  parseArchive,
  probeArchive,
} from './archive-records.ts'
import { pathIn, rowsLost, summaryOf } from './names.ts'
import { checkSource, refuseVaultAt, sumOf } from './source.ts'
import { OWNER, type OwnerOptions, ownedOf, writesInto } from './staging.ts'

const ARCHIVE_OPTIONS = {
  ...OWNER,
  /** A tarball or zip file in the project. Set one of `source`, `url` and `path`. */
  source: optional('text'),
  /** The host downloads it, up to 4 GiB and within 30 minutes. */
  url: optional('text'),
  /** A file on the host. It needs `sha256` if a user other than root and `owner` can change it. */
  path: optional('text'),
  /** The hex checksum of the archive, required with `url`. Default: that of `source`, or each probe hashes `path`. */
  sha256: optional('text'),
  /**
   * The number of leading directories to leave out, up to 9. It requires a single directory at the top, and ignores a
   * Mac's files beside it. Default: `0`.
   */
  strip: optional('number'),
}

export type ArchiveOptions = OptionsOf<typeof ARCHIVE_OPTIONS> & OwnerOptions

const diff = (want: ArchiveWant, { unpacked, missing, edited }: ArchiveHave): readonly Change[] => {
  const to = headerOf(want)
  if (unpacked === to) {
    const more = missing.length > 1 ? ` and ${count(missing.length - 1, 'more path')}` : ''
    return missing.length === 0 ? [] : [{ property: 'content', from: `without ${missing[0]}${more}`, to }]
  }
  const change = unpacked === '' ? creation(to) : { property: 'content', from: unpacked, to }
  if (edited.length === 0) return [change]
  const loses = edited.map((name) => pathIn(want.path, name))
  const fate = 'overwritten if the archive has them'
  return [change, { property: 'edited files', from: summaryOf(edited), to: fate, diff: rowsLost(edited), loses }]
}

/** A declared edit is made again in the new file, and an unmanaged one is not. */
const isLeftOut = ({ becomes, edits, isInitial }: Written, isUnmanaged: boolean): boolean =>
  becomes === 'nothing' || (becomes === 'a file' && (!edits || Boolean(isInitial) || isUnmanaged))

const archivesIn = cachedFor(
  (resources: readonly Resource[]) => new Set(resources.flatMap(({ type, id }) => (type.name === 'archive' ? id : []))),
)

/** Leaves out the files that other resources declare, such as an installer that is `absent`. */
const among = (archive: Resource<ArchiveWant>, resources: readonly Resource[]): ArchiveWant => {
  const { want } = archive
  const neighboursWith = (key: string) =>
    resourcesIn(withUnmanaged(resources))
      .filter([key])
      .filter((resource) => resource !== archive)
  const isDeclared = (resource: Resource) => resourcesIn(resources).some([thingOf(resource)], (own) => own === resource)
  const declaredByOthers = neighboursWith(writingWithin(want.path))
    .flatMap((resource) => writtenBy(resource).filter((written) => isLeftOut(written, !isDeclared(resource))))
    .filter(({ path }) => path.startsWith(`${want.path}/`) && !path.endsWith('/'))
    .map(({ path }) => `.${path.slice(want.path.length)}`)
  const otherArchives = neighboursWith(writingAt(want.path)).flatMap(({ type, id }) =>
    type.name === 'archive' ? id : [],
  )
  return { ...want, otherArchives, hostArchives: archivesIn(withUnmanaged(resources)), declaredByOthers }
}

const each = eachProbe<ArchiveWant, ArchiveHave>('archive', probeArchive, parseArchive)

export const archiveType: ResourceType<ArchiveWant, ArchiveHave> = {
  name: 'archive',
  effect: codeUnlessNew,
  probe: (all) =>
    sequence(
      findRecords(all.map(({ want }) => want.path)),
      findKeyless(all[0]?.want.hostArchives ?? []),
      each.probe(all),
    ),
  parse: each.parse,
  diff: (want, have, plan) => {
    const changes = diff(want, have)
    if (want.file !== undefined && changes.length > 0)
      needPath(plan, want.file, !have.lacksFile, `there is no file ${want.file}`)
    return changes
  },
  apply: applyArchive,
  things: (_, { path }) => [filledThing('archive', path)],
  paths: { writes: (_, want) => writesInto(want.path, want), among },
  restarts: { nonDisruptive: () => true, inputs: stamped },
  order: {
    isOutdated: ({ file = '', sha256 }, follows) =>
      sha256 === '' && (followsType(['command'], follows) || followsWriteOf([file], follows)),
  },
}

/** Unpacks a tarball or zip file into a directory, with its modes and links. @throws DeclarationError */
export const archive = factory((path: string, options: ArchiveOptions): Resource<ArchiveWant> => {
  const resource = `archive ${path}`
  checkOptions(resource, options, ARCHIVE_OPTIONS)
  const { url, path: file, strip = 0 } = options ?? {}
  if (checkPath('archive', path) === '/') throw declarationError(resource, 'it needs a directory below /')
  if ([url, file, options?.source].filter((origin) => origin !== undefined).length !== 1)
    throw declarationError(resource, 'exactly one of source, url and path must be given')
  if (!Number.isInteger(strip) || strip < 0 || strip > 9) throw declarationError(resource, 'strip must be 0 to 9')
  if (url !== undefined) checkUrl(resource, url)
  const source = options.source === undefined ? undefined : checkSource(resource, options.source)
  const sha256 = options.sha256?.toLowerCase() ?? (source === undefined ? '' : sumOf(resource, source))
  if (source !== undefined) refuseVaultAt(resource, source)
  const isUnpinned = file !== undefined && options.sha256 === undefined
  if (!isUnpinned && !/^[0-9a-f]{64}$/.test(sha256))
    throw declarationError(resource, 'it needs a sha256 of 64 hexadecimal digits')
  // several archives may share a directory
  const name = nameOf(source ?? file ?? new URL(url ?? '').pathname)
  const want = {
    ...ownedOf(resource, options),
    ...(source !== undefined && { source }),
    ...(url !== undefined && { url }),
    ...(file !== undefined && { file: checkPath('archive', file) }),
    path,
    sha256,
    strip,
    ...(options.owner === undefined && { keepsOwner: true as const }),
    otherArchives: [],
    declaredByOthers: [],
  }
  return declare(archiveType, `${path} from ${name}`, want)
})
