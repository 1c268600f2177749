import { randomBytes } from 'node:crypto'
import { closeSync, fchmodSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { CaravanError } from '../errors.ts'
import { quote } from './quote.ts'

/** Writes a file atomically: the old file stays until the new one is on disk. @throws CaravanError */
export const writeWholeSync = (path: string, content: string | Uint8Array, mode: number): void => {
  const part = join(dirname(path), `.${basename(path)}.${randomBytes(6).toString('hex')}`)
  try {
    withFile(part, 'wx', (file) => {
      fchmodSync(file, mode)
      writeFileSync(file, content)
    })
    renameSync(part, path)
    withFile(dirname(path), 'r', () => {})
  } catch (error) {
    const { code = String(error) } = error as NodeJS.ErrnoException
    throw new CaravanError(`${path} cannot be written: ${code}`, { hint: `df -h ${quote(dirname(path))}` })
  } finally {
    rmSync(part, { force: true })
  }
}

/** Like `writeWholeSync`, but returns a promise. */
export const writeWhole = async (path: string, content: string | Uint8Array, mode: number): Promise<void> =>
  writeWholeSync(path, content, mode)

/** Opens a file, runs `work`, and syncs the file to disk. */
const withFile = (path: string, flags: string, work: (file: number) => void): void => {
  const file = openSync(path, flags, 0o600)
  try {
    work(file)
    fsyncSync(file)
  } finally {
    closeSync(file)
  }
}
