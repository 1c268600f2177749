import { readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sshSettings, sshVersion } from './ssh-settings.ts'

/** The files that ssh reads by default. */
export const OWN_CONFIG = ['~/.ssh/config', '/etc/ssh/ssh_config']

/** The text of a configuration in any encoding, or ''. ssh itself reports an unreadable file. */
export const textOf = (path: string): string => {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

type Blocks = readonly (readonly string[])[]

/** An ssh configuration. The first value wins: Caravan's settings, `first`, the user's files, `last`. */
export const configText = (own: readonly string[], version: number, first: Blocks, last: Blocks = []): string => {
  // An Include applies only to its enclosing block, so put it under `Host *`.
  const theirs = ['Host *', ...own.map((file) => `Include "${file}"`)]
  const blocks = [['Host *', ...sshSettings(version)], ...first, theirs, ...last]
  return `${blocks.map((block) => block.join('\n  ')).join('\n\n')}\n`
}

/** Runs `work` with a temporary configuration file for `ssh -F`. */
export const withOwnConfig = async <T>(
  own: readonly string[],
  work: (config: string) => Promise<T>,
  last: Blocks = [],
): Promise<T> => {
  const directory = await mkdtemp(join(tmpdir(), 'caravan-ssh-'))
  try {
    const config = join(directory, 'config')
    await writeFile(config, configText(own, sshVersion(), [], last))
    return await work(config)
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}
