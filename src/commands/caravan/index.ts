import { existsSync, globSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { CaravanError, UsageError } from '../../core/errors.ts'
import { projectRoot } from '../../core/local/project.ts'
import { surviveClosedPipe } from '../../core/terminal/closed-pipe.ts'
import { printError } from '../../core/terminal/errors.ts'
import { described } from '../../core/text/layout.ts'
import { didYouMean } from '../../core/text/nearest.ts'
import { COMPLETE, versionLine } from '../shared/runner.ts'
import { kindOf, playbooksFor } from '../shared/starter.ts'
import { completion } from './completion.ts'
import { docs } from './docs.ts'
import { doctor } from './doctor.ts'
import { importCommand } from './import.ts'
import { init } from './init.ts'
import { render } from './render.ts'
import { report } from './report.ts'
import { template } from './template.ts'
import { vars } from './vars.ts'
import { defineZxGlobals } from './zx-globals.ts'

/** Commands that need no playbook. */
const OWN: Readonly<Record<string, Readonly<{ summary: string; run: () => Promise<void> }>>> = {
  init,
  import: importCommand,
  doctor,
  template,
  vars,
  render,
  docs,
  completion,
  report,
}

/** The program `caravan`: runs the project's playbooks by name. It prints errors and never throws. */
export const caravan = async (): Promise<void> => {
  surviveClosedPipe(process.stdout, process.stderr)
  const [program = '', own = '', name = '--help', ...rest] = process.argv
  const known = [...Object.keys(OWN), ...playbooks().map(({ name }) => name)]
  if (name === COMPLETE) return complete(known, rest)
  if (name === '--version') return print(versionLine())
  if (name === '--help' || name === '-h' || name === 'help') return print(helpText())
  const playbook = join(projectRoot, 'playbooks', `${name}.mjs`)
  if (Object.hasOwn(OWN, name)) {
    process.argv = [program, own, ...rest]
    return OWN[name]?.run()
  }
  if (known.includes(name)) {
    process.argv = [program, playbook, ...rest]
    defineZxGlobals()
    return import(pathToFileURL(playbook).href).catch(reportUnloadable)
  }
  printError(unknown(name, known), { json: false, verbose: false })
  process.exitCode = 1
}

const print = (text: string): void => void process.stdout.write(text)

const unknown = (name: string, known: readonly string[]): UsageError => {
  if (!existsSync(join(projectRoot, 'playbooks')))
    return new UsageError(`${projectRoot} has no playbooks`, { hint: 'npx caravan init begins a project here' })
  const path = `playbooks/${name}.mjs`
  const isAdded = playbooksFor(kindOf(projectRoot) ?? 'cluster').includes(path) && !existsSync(join(projectRoot, path))
  const hint = isAdded ? 'npx caravan init adds it' : 'npx caravan --help lists the commands'
  if (!isAdded && playbooksFor('cluster').includes(path) && !playbooksFor('servers').includes(path))
    return new UsageError(`${name} is for the cluster, and this project is for your own servers`, { hint })
  return new UsageError(`there is no ${path} in ${projectRoot}${didYouMean(name, known)}`, { hint })
}

/** The hint for each of Node's errors about a module that cannot be loaded. */
const UNLOADABLE: Readonly<Record<string, string>> = {
  ERR_MODULE_NOT_FOUND: 'correct the import, or run npm install',
  ERR_PACKAGE_PATH_NOT_EXPORTED: 'correct the import, or "exports" in that package.json',
  ERR_INVALID_TYPESCRIPT_SYNTAX: 'npm run types shows the mistake',
  ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX:
    'Node only removes types, so write it without enum, namespace or parameter properties',
}

const reportUnloadable = (error: NodeJS.ErrnoException): void => {
  const hint = UNLOADABLE[error?.code ?? '']
  if (hint === undefined && !(error instanceof CaravanError)) throw error
  const at = /^(?:file:\/\/)?(\/.*:\d+)\n/.exec(error.stack ?? '')?.[1]
  const shown = error instanceof CaravanError ? error : new CaravanError(error.message, { at, hint })
  printError(shown, { json: process.argv.includes('--json'), verbose: false })
  process.exitCode = 1
}

/** Lists the project's playbooks, without the modules beside them. A comment at the top is the summary. */
const playbooks = (): readonly Readonly<{ name: string; summary: string }>[] =>
  globSync('playbooks/*.mjs', { cwd: projectRoot })
    .sort()
    .flatMap((path) => {
      const text = readFileSync(join(projectRoot, path), 'utf8').trimStart()
      const [, summary = ''] = /^(?:#!.*\s+)?\/\/ ?(.*)/.exec(text) ?? []
      return /^#!|['"]caravan\/start['"]/.test(text) ? [{ name: basename(path, '.mjs'), summary }] : []
    })

const helpText = (): string => {
  const lines = (rows: readonly Readonly<{ name: string; summary: string }>[]) =>
    described(rows.map(({ name, summary }) => [`  ${name.padEnd(10)}`, summary]))
  return [
    'caravan: sets up your servers over SSH, or a whole cluster of Nomad, Consul and CrateDB.',
    '',
    'usage: npx caravan COMMAND [flags]',
    '',
    `playbooks of ${projectRoot}:`,
    ...lines(playbooks()),
    '',
    'built-in commands:',
    ...lines(Object.entries(OWN).map(([name, { summary }]) => ({ name, summary }))),
    '',
    'npx caravan COMMAND --help describes a command.',
    '',
  ].join('\n')
}

const complete = async (known: readonly string[], words: readonly string[]): Promise<void> => {
  const [name = '', ...rest] = words
  if (rest.length === 0) return print(known.flatMap((one) => (one.startsWith(name) ? [`${one}\n`] : [])).join(''))
  const [program = '', own = ''] = process.argv
  process.argv = [program, own, name, COMPLETE, ...rest]
  if (known.includes(name)) await caravan()
}
