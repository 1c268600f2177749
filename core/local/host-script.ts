import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { caravanRoot } from './project.ts'

/** The text of a `.sh` or `.awk` file of `core/`, without the comment lines, which no host needs. */
export const hostScript = (path: string): string =>
  readFileSync(join(caravanRoot, 'core', path), 'utf8').replaceAll(/^\s*#.*\n/gm, '')
