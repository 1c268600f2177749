import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CaravanError } from '../errors.ts'

/** `strict`: bash, which ends a script at a failed command. `sh`: the plain `sh` of 0.1.0. */
export type Shell = 'strict' | 'sh'

export const isShell = (value: unknown): value is Shell => value === 'strict' || value === 'sh'

/** `isImplied`: the project has no setting, and keeps the shell with which it began. */
export type ProjectShell = Readonly<{ shell: Shell; isImplied?: true }>

type Manifest = Readonly<{ caravan?: { shell?: unknown }; dependencies?: { caravan?: string }; ava?: unknown }>

/** The shell of a project's own scripts, from `caravan.shell` in its package.json. @throws CaravanError */
export const shellOfProject = (project: string): ProjectShell => {
  const manifest: Manifest = JSON.parse(textOf(project, 'package.json').trim() || '{}')
  const shell = manifest.caravan?.shell
  if (isShell(shell)) return { shell }
  if (shell === undefined)
    return isOfFirstRelease(project, manifest) ? { shell: 'sh', isImplied: true } : { shell: 'strict' }
  throw new CaravanError(`caravan.shell must be "strict" or "sh", not ${JSON.stringify(shell)}`, {
    at: join(project, 'package.json'),
  })
}

/** Whether only the `init` of 0.1.0 has written this project. That release left no version, so its files decide. */
const isOfFirstRelease = (project: string, { dependencies, ava }: Manifest): boolean => {
  const attributes = textOf(project, '.gitattributes')
  const hasManifest = dependencies?.caravan !== undefined && ava !== undefined
  const hasInit = attributes.includes('merge=caravan') || (hasManifest && textOf(project, 'playbooks/plays.mjs') !== '')
  const hasLaterInit =
    attributes.includes('# Git merges these files secret by secret') ||
    textOf(project, '.npmrc').includes('`caravan` on npm is another project') ||
    textOf(project, 'playbooks/job.mjs').includes('caravan/commands/job')
  return hasInit && !hasLaterInit
}

const textOf = (project: string, path: string): string =>
  existsSync(join(project, path)) ? readFileSync(join(project, path), 'utf8') : ''

/** For a project whose shell is implied. */
export const IMPLIED_SHELL = {
  message:
    'this project began with 0.1.0, so its scripts continue after a failed line. Set "caravan": { "shell": "strict" } in package.json, or "sh" to keep that',
} as const
