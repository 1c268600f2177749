// Playbooks import this first, statically, because an older Node cannot even parse the TypeScript that follows.
import { existsSync, readFileSync, statSync } from 'node:fs'
import module from 'node:module'
import { homedir, userInfo } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { setFlagsFromString } from 'node:v8'

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)
const isPackage = import.meta.url.includes('/node_modules/')
const hasSources = existsSync(new URL('errors.ts', import.meta.url))
const problem =
  major < 22 || (major === 22 && minor < 19)
    ? `Caravan needs Node 22.19 or newer, and this is ${process.versions.node}: ${
        isPackage
          ? 'npm install node@24 brings one into this project, and npx uses it'
          : 'start playbooks by npx, after npm ci (npx zx playbooks/site.mjs)'
      }`
    : isPackage && hasSources
      ? 'npm has not built this package, because it ran no scripts: npm install --ignore-scripts=false'
      : undefined
if (problem !== undefined) {
  console.error(problem)
  // Nothing has started yet, and the following imports would fail.
  process.exit(1)
}

// Most functions are done before optimising them pays off, so V8 waits twenty times as long as by default.
// Another V8 may lack these flags, and would print an error. Source: node --v8-options
if (major === 24) {
  // these load slower after a flag has changed
  for (const name of ['child_process', 'crypto', 'fs/promises', 'readline', 'tls']) process.getBuiltinModule(name)
  for (const [tier, calls] of Object.entries({ maglev: 8000, 'maglev-osr': 2000, turbofan: 60_000, osr: 10_000 }))
    setFlagsFromString(`--invocation-count-for-${tier}=${calls}`)
  // the loaded code stays, so a small young generation is collected a dozen times for nothing
  setFlagsFromString('--semi-space-growth-factor=32')
}

// After `sudo -E`, root would create a ~/.cache that its user cannot write.
if (process.geteuid?.() === 0 && existsSync(homedir()) && statSync(homedir()).uid !== 0)
  process.env.XDG_CACHE_HOME ||= join(userInfo().homedir, '.cache')

// Caching stripped and compiled code halves the time to the first line of output.
module.enableCompileCache(join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'caravan', 'node'))

// zod would compile a parser for each schema, and most are used once for each host. Source: zod, "globalConfig"
if (!('__zod_globalConfig' in globalThis)) Object.assign(globalThis, { __zod_globalConfig: { jitless: true } })

// For each import, Node looks up the real path and the nearest package.json. That takes a quarter of the start-up time.
// Relative imports in these folders need neither. The package is bundled and has few imports.
const root = new URL('../../', import.meta.url).href
const FOLDERS =
  /^(src\/(core|ansible|commands|hashicorp|hetzner|lab)|roles|node_modules\/(zod|age-encryption|@noble))\//
const SOURCES = /^(src\/(core|ansible|commands|hashicorp|hetzner|lab)|roles)\//

/**
 * The packages and built-in modules that Caravan's sources import.
 * @type {Map<string, import('node:module').ResolveFnOutput>}
 */
const packages = new Map()

module.registerHooks({
  resolve: (specifier, context, next) => {
    const { parentURL = '' } = context
    if (hasSources && /^\..*\.[jt]s$/.test(specifier) && FOLDERS.test(parentURL.replace(root, ''))) {
      const format = specifier.endsWith('.ts') ? 'module-typescript' : 'module'
      return { url: new URL(specifier, parentURL).href, format, shortCircuit: true }
    }
    if (hasSources && /^(node:.*|zod|yaml)$/.test(specifier) && SOURCES.test(parentURL.replace(root, ''))) {
      const key = `${specifier} ${[...context.conditions]}`
      const found = packages.get(key) ?? next(specifier, context)
      packages.set(key, found)
      return { ...found, shortCircuit: true }
    }
    // A linked package of roles has no Caravan or its own, whose types and secrets this one would not recognise.
    const resolved = next(
      specifier,
      /^caravan(\/|$)/.test(specifier) ? { ...context, parentURL: import.meta.url } : context,
    )
    requireUtf8(resolved.url)
    if (stripping === undefined && INSTALLED_TYPESCRIPT.test(resolved.url))
      stripping = module.registerHooks({ load: loadStripped })
    return isMislabelled(resolved) ? { ...resolved, format: 'module-typescript' } : resolved
  },
})

/**
 * Node would read U+FFFD for each other byte, and a role would write that to its hosts.
 * @param {string} url
 */
const requireUtf8 = (url) => {
  if (!/^file:(?!.*\/node_modules\/).*\.m?[jt]s$/.test(url) || !existsSync(new URL(url))) return
  if (process.getBuiltinModule('buffer').isUtf8(readFileSync(new URL(url)))) return
  console.error(`${fileURLToPath(url)}: the file is not UTF-8: save it as UTF-8`)
  process.exit(1)
}

/**
 * `npm init` writes "type": "commonjs", and Node would then fail at the first import of a role.
 * @param {import('node:module').ResolveFnOutput} resolved
 */
const isMislabelled = ({ format, url }) =>
  format === 'commonjs-typescript' &&
  url.endsWith('.ts') &&
  /^(im|ex)port (?!type |interface |\w+ = require|= )/m.test(readFileSync(new URL(url), 'utf8'))

// Node does not strip types below node_modules, so a package of roles would need a build.
const INSTALLED_TYPESCRIPT = /^file:.*\/node_modules\/.*\.m?ts$/

/** @type {unknown} */
let stripping

/** @type {import('node:module').LoadHookSync} */
const loadStripped = (url, context, next) => {
  if (!INSTALLED_TYPESCRIPT.test(url)) return next(url, context)
  const { emitWarning } = process
  // Node marks this function as experimental, although it strips all other files the same way.
  process.emitWarning = () => {}
  try {
    const source = module.stripTypeScriptTypes(readFileSync(new URL(url), 'utf8'), { sourceUrl: url })
    return { format: 'module', source, shortCircuit: true }
  } finally {
    process.emitWarning = emitWarning
  }
}
