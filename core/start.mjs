// Playbooks import this first, statically: on an older Node the TypeScript behind them could not even be read.
import { existsSync } from 'node:fs'
import module from 'node:module'
import { homedir } from 'node:os'
import { join } from 'node:path'

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)
const isPackage = import.meta.url.includes('/node_modules/')
const problem =
  major < 22 || (major === 22 && minor < 19)
    ? `Caravan needs Node 22.19 or newer, and this is ${process.versions.node}: ${
        isPackage
          ? 'npm install node@24 brings one into this project, and npx uses it'
          : 'start playbooks by npx, after npm ci (npx zx playbooks/site.mjs)'
      }`
    : isPackage && existsSync(new URL('errors.ts', import.meta.url))
      ? 'npm has not built this package, because it ran no scripts: npm install --ignore-scripts=false'
      : undefined
if (problem !== undefined) {
  console.error(problem)
  // nothing has begun yet, and the imports that follow could only fail
  process.exit(1)
}

// what was stripped and compiled once is read from there: it halves the time until the first line
module.enableCompileCache(join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'caravan', 'node'))

// For each import Node looks up the real path and the nearest package.json, which is a quarter of a start. Caravan's own
// relative imports need neither.
const root = new URL('../', import.meta.url).href
const [ending, format] = isPackage ? ['.js', 'module'] : ['.ts', 'module-typescript']
const folders = ['core/', 'commands/', 'hetzner/', 'lab/', 'roles/'].map((name) => `${root}${name}`)
module.registerHooks({
  resolve: (specifier, context, next) =>
    specifier.startsWith('.') && specifier.endsWith(ending) && folders.some((one) => context.parentURL?.startsWith(one))
      ? { url: new URL(specifier, context.parentURL).href, format, shortCircuit: true }
      : next(specifier, context),
})
