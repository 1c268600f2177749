/** Where the mirror keeps what it made. All labs of this computer share it. */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { cacheDirectory } from '../../core/local/directories.ts'
import { caravanRoot } from '../../core/local/project.ts'
import { moduleOf, type Program } from './programs.ts'

/** This computer's architecture, and so the machines', as Debian and Go call it. */
export const ARCH = process.arch === 'arm64' ? 'arm64' : 'amd64'

export const mirrorPath = (...parts: string[]): string => join(cacheDirectory(), 'mirror', ...parts)

/** Of the module that pins the sources of a program. */
export const moduleDirectory = (program: Program): string => join(caravanRoot, 'lab/mirror/modules', moduleOf(program))

/** Where the binaries of a program are once they were built or unpacked: another recipe is another directory. */
export const binariesOf = (program: Program): string => {
  if ('condaBuild' in program) return mirrorPath('packaged', `${moduleOf(program)}-${program.condaBuild}`)
  const { minutes: _, use: __, ...recipe } = program
  return mirrorPath('built', `${moduleOf(program)}-${hashOf(moduleDirectory(program), JSON.stringify([recipe, ARCH]))}`)
}

/** Twelve hexadecimal digits that change with the files below a directory, or with `more`. */
export const hashOf = (directory: string, more = ''): string => {
  const hash = createHash('sha256').update(more)
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true })
  const files = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name))
  for (const file of files.sort()) hash.update(`\0${relative(directory, file)}\0`).update(readFileSync(file))
  return hash.digest('hex').slice(0, 12)
}
