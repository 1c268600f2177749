import { spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative, resolve, sep } from 'node:path'
import { CaravanError, UsageError } from '../../core/errors.ts'
import { caravanRoot } from '../../core/local/project.ts'
import { quote } from '../../core/local/quote.ts'
import { runCommand, version } from '../shared/runner.ts'

const usage = {
  playbook: 'init',
  command: 'npx caravan init',
  summary: 'Creates a repository for your cluster, or adds its missing files. Existing files stay.',
  positionals: '[DIRECTORY]',
  examples: ['             in this directory', 'infra        in a new one'],
  common: [],
  flags: {
    caravan: {
      type: 'string',
      value: 'SPEC',
      summary: 'where npm finds Caravan, such as git+URL or a path (default: where this one came from)',
    },
    ci: {
      type: 'string',
      value: 'github|gitlab',
      summary: 'add CI that plans each pull request and applies it once merged',
    },
    node: { type: 'boolean', summary: 'add the Node that Caravan is tested with, for computers with an older one' },
    noInstall: { type: 'boolean', summary: 'do not run npm install' },
  },
} as const

export const init = {
  summary: usage.summary,
  run: () =>
    runCommand(usage, async ({ positionals: [directory = '.', ...more], caravan, ci, node, noInstall }) => {
      if (more.length > 0) throw new UsageError(`one directory, not ${more.length + 1}`)
      const project = resolve(directory)
      if (existsSync(project) && !statSync(project).isDirectory()) throw new UsageError(`${project} is not a directory`)
      const written = [
        ...writePackage(project, caravan ?? ownSource(project), node),
        ...copyMissing(project, recipeFor(ci)),
      ]
      process.stdout.write(written.map((path) => `wrote ${path}\n`).join('') || 'nothing is missing\n')
      if (!noInstall) install(project)
      process.stdout.write(nextSteps(relative(process.cwd(), project)))
    }),
}

/** The configuration file of each CI system. */
const RECIPES = { github: '.github/workflows/site.yaml', gitlab: '.gitlab-ci.yml' } as const

/** Maps the CI file's path in the project to its source. @throws UsageError */
const recipeFor = (ci: string | undefined): ReadonlyMap<string, string> => {
  if (ci === undefined) return new Map()
  if (ci !== 'github' && ci !== 'gitlab')
    throw new UsageError(`--ci takes github or gitlab, not ${ci}`, {
      hint: 'docs/ci.md lists the steps for other CI systems',
    })
  return new Map([[RECIPES[ci], join(caravanRoot, `docs/ci/${ci}.yaml`)]])
}

const files = (): ReadonlyMap<string, string> => {
  const starter = join(caravanRoot, 'starter')
  const playbooks = globSync('playbooks/*.mjs', { cwd: caravanRoot })
  const own = globSync('**/*.*', { cwd: starter })
  const same = [...playbooks, 'inventory.yaml', 'inventory.schema.json']
  return new Map([
    ...same.map((path) => [path, join(caravanRoot, path)] as const),
    ...own.map((path) => [path, join(starter, path)] as const),
    // npm does not pack these files under their real names
    ...['gitignore', 'gitattributes'].map((name) => [`.${name}`, join(starter, name)] as const),
  ])
}

const copyMissing = (project: string, more: ReadonlyMap<string, string>): readonly string[] => {
  // a project with its own roles does not need the example role
  const hasRoles = existsSync(join(project, 'roles'))
  return [...files(), ...more].flatMap(([path, from]) => {
    const to = join(project, path)
    if (existsSync(to) || (hasRoles && path.includes('motd'))) return []
    mkdirSync(dirname(to), { recursive: true })
    copyFileSync(from, to)
    return [path]
  })
}

type Package = Record<string, unknown> &
  Readonly<{
    dependencies?: Record<string, string>
    devDependencies?: object
    optionalDependencies?: object
    scripts?: object
  }>

/** Adds missing entries to package.json. Versions are exact, so that colleagues and CI run the same code. */
const writePackage = (project: string, caravan: string, node: boolean): readonly string[] => {
  const path = join(project, 'package.json')
  const before = existsSync(path) ? readFileSync(path, 'utf8') : '{}'
  const own = parsePackage(path, before)
  const { dependencies, devDependencies } = ownPackage()
  const hasNode = own.devDependencies !== undefined && 'node' in own.devDependencies
  const after: Package = {
    name: basename(project).toLowerCase(),
    private: true,
    type: 'module',
    ...own,
    scripts: { test: 'ava', ...own.scripts },
    dependencies: { caravan, zx: dependencies.zx, ...own.dependencies },
    devDependencies: { ava: devDependencies.ava, ...own.devDependencies },
    ...(node &&
      !hasNode && {
        optionalDependencies: {
          ...nodePackages(),
          ...own.optionalDependencies,
        },
      }),
    ava: own.ava ?? { files: ['test/**/*.test.ts'], extensions: ['ts'] },
  }
  const text = `${JSON.stringify(after, null, 2)}\n`
  if (text === before) return []
  mkdirSync(project, { recursive: true })
  writeFileSync(path, text)
  return ['package.json']
}

const ownPackage = () => JSON.parse(readFileSync(join(caravanRoot, 'package.json'), 'utf8'))

/** A version alone is not enough, because `caravan` in the npm registry is another project. */
const ownSource = (project: string): string => {
  const [user = '', inside] = caravanRoot.split(`${sep}node_modules${sep}`)
  if (inside === undefined) return `file:${relative(project, caravanRoot)}`
  const manifest = join(user, 'package.json')
  const source = existsSync(manifest)
    ? parsePackage(manifest, readFileSync(manifest, 'utf8')).dependencies?.caravan
    : ''
  return source?.startsWith('file:') ? `file:${relative(project, resolve(user, source.slice(5)))}` : source || version()
}

/** One Node package per platform, verified by the lock file. The package `node` would bypass the lock file. */
export const nodePackages = (): Readonly<Record<string, string>> => {
  const { devDependencies, optionalDependencies } = ownPackage()
  const all: Record<string, string> = { ...devDependencies, ...optionalDependencies }
  return Object.fromEntries(Object.entries(all).filter(([name]) => /^node-(bin-)?(linux|darwin)-/.test(name)))
}

const parsePackage = (path: string, text: string): Package => {
  try {
    return JSON.parse(text) as Package
  } catch (error) {
    throw new CaravanError(`${path} is not JSON: ${(error as Error).message}`)
  }
}

const install = (project: string): void => {
  const { status } = spawnSync('npm', ['install', '--no-audit', '--no-fund'], { cwd: project, stdio: 'inherit' })
  if (status !== 0)
    throw new CaravanError('npm install failed: see above', { hint: `cd ${quote(project)} && npm install` })
}

const nextSteps = (directory: string): string =>
  [
    '',
    ...(directory === '' ? [] : [`cd ${quote(directory)}`]),
    'npx zx playbooks/setup.mjs            asks for your machines, and offers to run the site',
    'npx zx playbooks/site.mjs --lab       the same on three machines that this computer makes for itself',
    'npx caravan init --ci github          a plan on each pull request; or gitlab',
    '',
  ].join('\n')
