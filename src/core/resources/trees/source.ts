/** The controller's side of `tree` and `archive`. Only a vault is held in memory as a whole. */
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { closeSync, openSync, readdirSync, readFileSync, readlinkSync, readSync, statSync } from 'node:fs'
import { buffer, text } from 'node:stream/consumers'
import type { ApplyInput } from '../../declare/resource.ts'
import { ApplyError } from '../../errors.ts'
import { sourcePath } from '../../local/project.ts'
import { decryptedFile, isVault } from '../../secrets/encryption.ts'
import { Secret } from '../../secrets/secret.ts'
import { declarationError, refuseVault, unreadableSource } from '../common/declared.ts'
import { sha256Of } from '../common/observe.ts'
import { encodeNames } from './names.ts'

/** `content`: the sha256 of a file, the target of a link, or ''. */
export type Entry = Readonly<{
  kind: 'f' | 'd' | 'l'
  content: string
  isExecutable: boolean
  bytes: number
  /** Only for a decrypted file of ansible-vault. An empty one has no secret. */
  decrypted?: Readonly<{ secret?: Secret }>
}>

/** By path, as `./a/b`, with each directory before its content. */
export type Entries = ReadonlyMap<string, Entry>

const LIMITS = { entries: 50_000, bytes: 1024 ** 3 }

/** The whole path of a `source` option. @throws DeclarationError */
export const checkSource = (resource: string, source: string): string => {
  if (source.trim() === '') throw declarationError(resource, 'source is empty', "name a path, such as 'files/site'")
  return sourcePath(source)
}

/** Reads each source once, because all hosts declare the same one. */
const readOnce = <Result>(read: (source: string) => Result) => {
  const results = new Map<string, Result>()
  return (resource: string, source: string): Result => {
    try {
      const result = results.get(source) ?? read(source)
      results.set(source, result)
      return result
    } catch (error) {
      throw unreadableSource(resource, error)
    }
  }
}

/** The bytes that are enough to recognise a vault. */
const VAULT_START = 32

const piece = Buffer.allocUnsafe(64 * 1024)

/** The sha256 of a file, and whether it is a vault. */
const scanFile = (path: string) => {
  const hash = createHash('sha256')
  let startsAsVault: boolean | undefined
  const descriptor = openSync(path, 'r')
  try {
    for (let length = readSync(descriptor, piece); length > 0; length = readSync(descriptor, piece)) {
      startsAsVault ??= isVault(piece.subarray(0, Math.min(length, VAULT_START)))
      hash.update(piece.subarray(0, length))
    }
  } finally {
    closeSync(descriptor)
  }
  return { sum: hash.digest('hex'), startsAsVault }
}

const startOf = (path: string): Buffer => {
  const descriptor = openSync(path, 'r')
  try {
    return piece.subarray(0, readSync(descriptor, piece, { length: VAULT_START }))
  } finally {
    closeSync(descriptor)
  }
}

const decryptedEntry = (path: string, name: string): Pick<Entry, 'content' | 'decrypted'> => {
  const plain = decryptedFile(path, readFileSync(path))
  return { content: sha256Of(plain), decrypted: plain.length === 0 ? {} : { secret: Secret.of(name, plain) } }
}

const listDirectory = (source: string, keepEncrypted: boolean | undefined): Entries => {
  const entries = new Map<string, Entry>()
  let totalBytes = 0
  const walk = (directory: string): void => {
    for (const found of readdirSync(source + directory.slice(1), { withFileTypes: true })) {
      const name = `${directory}/${found.name}`
      const path = source + name.slice(1)
      const { size: bytes, mode } = found.isFile() ? statSync(path) : { size: 0, mode: 0 }
      totalBytes += bytes
      if (entries.size >= LIMITS.entries || totalBytes > LIMITS.bytes)
        throw new Error('it has over 50,000 files or 1 GiB')
      const kind = found.isFile() ? 'f' : found.isDirectory() ? 'd' : found.isSymbolicLink() ? 'l' : undefined
      if (kind === undefined) throw new Error(`${path} is not a file, a directory or a link`)
      const file = kind === 'f' ? scanFile(path) : undefined
      const content = file?.sum ?? (kind === 'l' ? readlinkSync(path) : '')
      const plain = file?.startsAsVault && !keepEncrypted && decryptedEntry(path, found.name)
      entries.set(name, { kind, content, isExecutable: kind === 'd' || (mode & 0o111) !== 0, bytes, ...plain })
      if (kind === 'd') walk(name)
    }
  }
  walk('.')
  return entries
}

/** The sha256 of a file of the controller. @throws DeclarationError */
export const sumOf = readOnce((path) => scanFile(path).sum)

/** @throws DeclarationError if the file is a vault */
export const refuseVaultAt = (resource: string, path: string): void => {
  if (statSync(path, { throwIfNoEntry: false })?.isFile()) refuseVault(resource, path, startOf(path))
}

const listing = (keepEncrypted?: boolean) => readOnce((source) => listDirectory(source, keepEncrypted))
const LISTINGS = { true: listing(true), false: listing(false), undefined: listing() }

/** Lists a directory of the controller, and decrypts its vaults. Links are not followed. @throws DeclarationError */
export const entriesOf = (resource: string, source: string, keepEncrypted?: boolean): Entries =>
  LISTINGS[`${keepEncrypted}`](resource, source)

/** A gzipped tar of exactly these entries. The flags are those that GNU tar and bsdtar share. @throws ApplyError */
export async function* pack(cwd: string, names: readonly string[]): AsyncGenerator<Uint8Array> {
  const env = { ...process.env, COPYFILE_DISABLE: '1', TAR_OPTIONS: '' }
  const tar = spawn('tar', ['-czf', '-', '--no-recursion', '--no-xattrs', '--null', '-T', '-'], { cwd, env })
  const complaint = text(tar.stderr).catch(() => '')
  const ended = new Promise<number | null | Error>((resolve) => tar.once('close', resolve).once('error', resolve))
  // If tar ends before it has read all names, its exit status reports that.
  tar.stdin.on('error', () => undefined).end(encodeNames(names))
  try {
    yield* tar.stdout
    const ending = await ended
    if (ending === 0) return
    const reason = ending instanceof Error ? ending.message : (await complaint).split('\n')[0]
    throw new ApplyError(`its source cannot be packed: ${reason}`)
  } finally {
    tar.kill()
  }
}

/** Uploads the content, and returns its path on the host. */
export const send = async (
  content: AsyncIterable<Uint8Array>,
  { upload, uploadStream }: Pick<ApplyInput<unknown, unknown>, 'upload' | 'uploadStream'>,
): Promise<string> => (uploadStream === undefined ? upload(await buffer(content)) : uploadStream(content))
