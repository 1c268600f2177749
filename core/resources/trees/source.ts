import { execFile } from 'node:child_process'
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { declarationError } from '../common/declared.ts'
import { sha256Of } from '../common/observe.ts'

/** `content`: the sha256 of a file, the target of a link, or ''. */
export type Entry = Readonly<{ kind: 'f' | 'd' | 'l'; content: string; runs: boolean }>

/** By path, as `./a/b`, with each directory before its content. */
export type Entries = ReadonlyMap<string, Entry>

const MOST = { entries: 50_000, bytes: 1024 ** 3 }

// All hosts declare the same directory, some of them twice.
const known = new Map<string, Entries>()

/** Lists a directory of the controller. Links are not followed. @throws DeclarationError */
export const entriesOf = (resource: string, source: string): Entries => {
  const entries = known.get(source) ?? list(resource, source)
  known.set(source, entries)
  return entries
}

const list = (resource: string, source: string): Entries => {
  const entries = new Map<string, Entry>()
  let bytes = 0
  const walk = (directory: string): void => {
    for (const found of readdirSync(join(source, directory), { withFileTypes: true })) {
      const name = `${directory}/${found.name}`
      const path = source + name.slice(1)
      const { size, mode } = found.isFile() ? statSync(path) : { size: 0, mode: 0 }
      bytes += size
      if (entries.size >= MOST.entries || bytes > MOST.bytes) throw new Error('it has over 50,000 files or 1 GiB')
      const kind = found.isFile() ? 'f' : found.isDirectory() ? 'd' : found.isSymbolicLink() ? 'l' : undefined
      if (kind === undefined) throw new Error(`${path} is not a file, a directory or a link`)
      const content = kind === 'f' ? sha256Of(readFileSync(path)) : kind === 'l' ? readlinkSync(path) : ''
      entries.set(name, { kind, content, runs: kind === 'd' || (mode & 0o111) !== 0 })
      if (kind === 'd') walk(name)
    }
  }
  try {
    walk('.')
  } catch (error) {
    throw declarationError(resource, `its source cannot be read: ${(error as Error).message}`)
  }
  return entries
}

/** A gzipped tar of exactly these entries. The flags are those that GNU tar and bsdtar share. */
export const pack = async (cwd: string, names: readonly string[]): Promise<Uint8Array> => {
  const env = { ...process.env, COPYFILE_DISABLE: '1', TAR_OPTIONS: '' }
  const flags = ['-czf', '-', '--no-recursion', '--no-xattrs', '--null', '-T', '-']
  const packing = promisify(execFile)('tar', flags, { cwd, env, encoding: 'buffer', maxBuffer: 2 * MOST.bytes })
  packing.child.stdin?.end(nulls(names))
  return (await packing).stdout
}

export const nulls = (names: readonly string[]): Buffer => Buffer.from(names.map((name) => `${name}\0`).join(''))
