import { createHash } from 'node:crypto'
import { MAX_DOWNLOAD } from '../../declare/products.ts'
import {
  type Change,
  declare,
  pathIdentity,
  type Resource,
  type ResourceType,
  Unknown,
} from '../../declare/resource.ts'
import type { Upgrades } from '../../declare/upgrades.ts'
import { compareVersions } from '../../declare/version.ts'
import { ApplyError } from '../../errors.ts'
import { nameOf } from '../common/declared.ts'
import { type Ownership, type OwnershipOptions, ownershipChanges, ownershipOf } from '../common/ownership.ts'
import { checkSeconds } from '../common/seconds.ts'
import { checkStep } from '../common/step.ts'
import { type ArtifactFormat, checkArtifact, formatOf } from './declared.ts'
import { artifactScript, type Installation, prefetchScript } from './script.ts'
import { lookAtStamps, parseStamps, type Stamp, versionIn } from './stamp.ts'

/** A pinned download. Mode: default `'0755'`, of each file that is installed. */
export type ArtifactOptions = OwnershipOptions &
  Readonly<{
    /** Whose path ends with `.zip`, `.tgz` or `.tar` with any compression; else it is the file itself. */
    url: string
    /** Of what is downloaded; hex. */
    sha256: string
    /** A file, or a directory with a final `/`, such as `/opt/cni/bin/`. The directory must exist. */
    to: string
    /** The file in the archive, such as `build/dataplaneapi`. Without it all of them are installed, below a directory. */
    member?: string
    /** How many leading directories of their names are left out, where all are installed. Default 0. */
    strip?: number
    /** Where to download: on the host, or on the controller for hosts without a network. Default `host`. */
    by?: 'host' | 'controller'
    /** How long the download may take. Default `'600s'`. */
    deadline?: `${number}s`
    /** How much may be downloaded, in bytes; a server that sends more is cut off. Default 1 GiB. */
    maxSize?: number
    /** Which version it is, and from which others it may take over; such as `releases` says. Default: from any. */
    version?: string
    upgrades?: Upgrades
    /** True: nobody asked for this version, so that a newer one on the host is an error. Default false. */
    kept?: boolean
    /** True: each probe hashes the files, instead of trusting inode, size and time. Default false. */
    paranoid?: boolean
  }>

export type ArtifactWant = Ownership &
  Readonly<{
    url: string
    sha256: string
    format: ArtifactFormat
    to: string
    member: string | undefined
    strip: number
    by: 'host' | 'controller'
    deadline: number
    maxSize: number
    paranoid: boolean
    version: string | undefined
    upgrades: Upgrades | undefined
    kept: boolean
  }>

// An id is NAME PATH; no name holds a space.
const artifactNameOf = (id: string): string => id.slice(0, id.indexOf(' '))
const pathOf = (id: string): string => id.slice(id.indexOf(' ') + 1)

const OWNERSHIP = ['owner', 'group', 'mode']

const replacesFiles = (changes: readonly Change[]): boolean =>
  changes.some(({ property }) => !OWNERSHIP.includes(property))

export const artifactType: ResourceType<ArtifactWant, Stamp> = {
  name: 'artifact',
  identity: (id) => (id.endsWith('/') ? `artifact:${artifactNameOf(id)}` : pathIdentity(pathOf(id))),
  // a file and a directory of one name would share a stamp
  partOf: (id) => (id.endsWith('/') ? `files:${pathOf(id)}` : `artifact:${artifactNameOf(id)}`),
  probe: (all) =>
    lookAtStamps(all.map(({ id, want }) => ({ name: artifactNameOf(id), to: want.to, hash: want.paranoid }))),
  parse: (output, all) => {
    const looks = all.map(({ id, want }) => ({ name: artifactNameOf(id), to: want.to, hash: want.paranoid }))
    return parseStamps('artifact', output, looks)
  },
  diff: (want, have) => {
    const content = contentChanges(want, have)
    return content.length > 0 ? content : ownerChanges(want, have)
  },
  prefetch: ({ id, want, changes }) =>
    want.by === 'host' && replacesFiles(changes) ? prefetchScript(installationOf(id, want)) : undefined,
  apply: async ({ id, want, have, changes, upload }) => {
    const isUploaded = want.by === 'controller' && (Unknown.is(have) || replacesFiles(changes))
    return artifactScript(installationOf(id, want, isUploaded ? await fromController(want, upload) : undefined))
  },
  replacesProgram: replacesFiles,
  inputs: (id) => [`/var/lib/caravan/artifacts/${artifactNameOf(id)}`],
  writes: (id) => [{ path: pathOf(id), becomes: 'a file' }],
}

/**
 * A pinned, verified download. It is installed once its sha256 is right, and known by a stamp afterwards.
 * Files that a newer version lacks stay. @throws DeclarationError
 */
export const artifact = (name: string, options: ArtifactOptions): Resource<ArtifactWant> => {
  const resource = `artifact ${name}`
  checkArtifact(resource, name, options)
  const {
    version,
    upgrades,
    kept = false,
    url,
    sha256,
    to,
    member,
    strip = 0,
    by = 'host',
    deadline = '600s',
    maxSize = MAX_DOWNLOAD,
    paranoid = false,
  } = options
  return declare(artifactType, `${name} ${to}`, {
    ...ownershipOf(resource, options, '0755'),
    url,
    sha256: sha256.toLowerCase(),
    format: formatOf(url),
    to,
    member,
    strip,
    by,
    deadline: checkSeconds(resource, 'deadline', deadline),
    ...{ maxSize, paranoid, version, upgrades, kept },
  })
}

const installationOf = (id: string, want: ArtifactWant, uploaded?: string): Installation => ({
  ...want,
  name: artifactNameOf(id),
  header: headerOf(want),
  uploaded,
})

const headerOf = ({ sha256, to, member, strip }: ArtifactWant): string => {
  const layout = createHash('sha256')
    .update(JSON.stringify([to, member, strip]))
    .digest('hex')
    .slice(0, 16)
  return `caravan-artifact 1 ${sha256} ${layout}`
}

/** Where it is on the host once it was downloaded here. Few runs install anything, so that what it takes is loaded then. */
const fromController = async (
  want: ArtifactWant,
  upload: (content: Uint8Array) => Promise<string>,
): Promise<string> => {
  const { obtain } = await import('../../artifacts/cache.ts')
  return upload(await obtain(want))
}

const contentChanges = (want: ArtifactWant, { header, url, files, present }: Stamp): readonly Change[] => {
  const to = nameOf(want.url)
  if (header === undefined) return [{ property: 'state', from: present ? 'of unknown origin' : 'absent', to }]
  const [, , sha256 = ''] = header.split(' ')
  if (sha256 !== want.sha256) {
    refuseOlder(want, versionIn(url))
    checkStep(want, versionIn(url))
    const from = `${nameOf(url)}, sha256 ${sha256.slice(0, 12)}`
    return [{ property: 'archive', from, to: `${to}, sha256 ${want.sha256.slice(0, 12)}` }]
  }
  if (header !== headerOf(want)) return [{ property: 'place', from: 'installed otherwise', to: want.to }]
  const changed = files.filter(({ same }) => !same)
  if (changed.length === 0 && files.length > 0) return []
  const [first] = changed
  const from = first === undefined ? 'no files' : `${first.path} ${first.state ? 'was changed' : 'is gone'}`
  return [{ property: 'content', from: changed.length > 1 ? `${from}, and ${changed.length - 1} more` : from, to }]
}

/** @throws ApplyError where versions.lock is older than what somebody else installed. */
const refuseOlder = ({ kept, version }: ArtifactWant, installed: string | undefined): void => {
  if (!kept || version === undefined || installed === undefined || compareVersions(installed, version) <= 0) return
  throw new ApplyError(`${installed} is installed, and versions.lock has ${version}`, {
    hint: `use the versions.lock from that upgrade; or, to go back, write ${version} into versions of the inventory`,
  })
}

const ownerChanges = (want: ArtifactWant, { files }: Stamp): readonly Change[] => {
  const all = files.flatMap(({ state }) => (state === undefined ? [] : ownershipChanges(want, state)))
  return OWNERSHIP.flatMap((property) => all.find((change) => change.property === property) ?? [])
}
