/**
 * What a host records of archives, and the probe that reads it.
 *
 * An archive's record has a header, a line with its sum and its directory's key, and the names of its files. Older
 * records lack the key. A directory's marks have a line `MARK  NAME` for each path that an archive wrote there.
 */

import { basename, dirname } from 'node:path/posix'
import { stampOf } from '../../declare/resource.ts'
import { hostFunctions, sequence } from '../../local/host-script.ts'
import { quote } from '../../remote/shell.ts'
import { decodeNames } from './names.ts'
import { type Owned, strictly } from './staging.ts'

const sh = hostFunctions('resources/trees/archive-records.sh')
const keys = hostFunctions('resources/trees/archive-keys.sh')
const onHost = hostFunctions('resources/trees/archive-on-host.sh')

export type ArchiveWant = Owned &
  Readonly<{
    path: string
    /** True: no owner is declared, so a file that it replaces keeps its own. */
    keepsOwner?: true
    /** Empty: only the host has the sum of `file`. */
    sha256: string
    strip: number
    source?: string
    url?: string
    file?: string
    /** The ids of the other archives in its directory. */
    otherArchives: readonly string[]
    /** The ids of all archives of the host. */
    hostArchives?: ReadonlySet<string>
    /** The paths in the directory that other resources declare as a whole, as `./a/b`. */
    declaredByOthers: readonly string[]
  }>

export type ArchiveHave = Readonly<{
  /** The `headerOf` of the last apply, a reason why its files are not in place, or ''. */
  unpacked: string
  /** Only if this archive is unpacked: its files that are gone. */
  missing: readonly string[]
  /** Only if it is not: files that it may overwrite, and whose content no archive wrote. */
  edited: readonly string[]
  /** True: the archive should be a file of the host, and is not there. */
  lacksFile?: true
}>

export const headerOf = ({ sha256, strip, owner, group }: ArchiveWant): string =>
  `${sha256 === '' ? 'the archive of the host' : `sha256 ${sha256.slice(0, 16)}`}${strip === 0 ? '' : `, strip ${strip}`}, for ${owner}${group ? `:${group}` : ''}`

const recordOf = (id: string): string => `${stampOf(id)}.files`

const keyOf = (directory: string): string => basename(stampOf(directory))

/** The arguments OWNER DIRECTORY RECORD MARKS KEY of the shell functions. */
export const placesOf = (id: string, { owner, path }: ArchiveWant): readonly string[] => [
  owner,
  path,
  recordOf(id),
  `${stampOf(path)}.marks`,
  keyOf(path),
]

/** Runs scripts in bash, where they can call the functions of archive-records.sh. */
export const withRecords = (id: string, want: ArchiveWant, ...scripts: readonly string[]): string => {
  const declared = [id, ...want.otherArchives].map((archive) => basename(recordOf(archive)))
  return strictly(sequence(sh.call('open_records', ...placesOf(id, want), ...declared), ...scripts))
}

/** Precedes `withRecords` for archives in these directories. */
export const findRecords = (directories: readonly string[]): string =>
  keys.call('find_records', dirname(recordOf('')), directories.map(keyOf).join(' '))

/** Follows `findRecords` in a probe. A record without a key may be of any directory, so all declared ones count. */
export const findKeyless = (hostArchives: Iterable<string>): string =>
  keys.call('find_keyless', [...hostArchives].map((archive) => basename(recordOf(archive))).join(' '))

/** Exports `archive_sum` for an archive of the host. */
export const findSum = (id: string, { file, owner, sha256 }: ArchiveWant): string =>
  file === undefined ? '' : onHost.call('find_archive_sum', file, owner, sha256, recordOf(id))

const NO_FILE = 'no file\n'

export const probeArchive = (id: string, want: ArchiveWant): string =>
  sequence(
    sh.call('refuse_non_directory', want.path),
    want.file === undefined ? '' : `[ -f ${quote(want.file)} ] || printf ${quote(NO_FILE)}`,
    findSum(id, want),
    `[ -d ${quote(want.path)} ] || exit 0`,
    withRecords(id, want, sh.call('probe_archive', headerOf(want), want.sha256, ...want.declaredByOthers)),
  )

export const parseArchive = (output: string): ArchiveHave => {
  if (output.startsWith(NO_FILE)) return { ...parseArchive(output.slice(NO_FILE.length)), lacksFile: true }
  const [unpacked = '', missing = '', edited = ''] = output.split('\n')
  return { unpacked, missing: decodeNames(missing), edited: decodeNames(edited) }
}
