import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { promisify } from 'node:util'
import { secretsPlace } from '../shared/opening-secrets.ts'
import { lockFile } from '../shared/releases.ts'
import { type Input, type Keeper, UnsupportedVerb } from './program.ts'

/** Saves the inventory, `secrets.age` and `versions.lock` beside the backups, because a restore needs them first. */
export const keepFiles = async (input: Input, { call }: Keeper): Promise<readonly string[]> => {
  const { file } = input.inventory
  const paths = [file, secretsPlace(input).file, lockFile(input.inventory)].filter((path) => existsSync(path))
  const members = paths.flatMap((path) => ['-C', dirname(path), basename(path)])
  const { stdout } = await promisify(execFile)('tar', ['-c', ...members], { encoding: 'buffer', maxBuffer: 2 ** 26 })
  try {
    await call('files', stdout)
  } catch (error) {
    if (error instanceof UnsupportedVerb) return []
    throw error
  }
  return paths.map((path) => basename(path))
}
