/**
 * npm run build: makes the package `caravan` in dist/: bundled JavaScript, since Node strips no types below node_modules,
 * and types, templates and docs in the same places as here. `npm pack ./dist` makes its archive.
 */
import { execFileSync } from 'node:child_process'
import { copyFileSync, cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bundle } from './bundle.ts'

const root = join(import.meta.dirname, '..')
const dist = join(root, 'dist')

rmSync(dist, { recursive: true, force: true })
execFileSync(process.execPath, [join(root, 'node_modules/typescript/bin/tsc'), '-p', import.meta.dirname], {
  stdio: 'inherit',
})

// playbooks name the package as a project does, so they are the same there; plays.mjs was compiled, and tables are made here alone
const copied = (path: string): boolean => !/\.ts$|playbooks\/plays\.mjs$|docs\/tables/.test(path)
for (const path of ['lab', 'playbooks', 'docs'])
  cpSync(join(root, path), join(dist, path), { recursive: true, filter: copied })
for (const path of ['starter', 'templates', 'inventory.schema.json', 'inventory.yaml', 'versions.yaml'])
  cpSync(join(root, path), join(dist, path), { recursive: true })
for (const path of ['README.md', 'CHANGELOG.md', 'LICENSE']) copyFileSync(join(root, path), join(dist, path))

const {
  private: _,
  scripts: __,
  devDependencies,
  optionalDependencies,
  ...own
} = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))

/** `./core/index.ts` → its types and its code. */
const built = (path: string) => {
  const code = path.replace(/\.ts$/, '.js')
  return { types: code.replace(/\.(m?)js$/, '.d.$1ts'), default: code }
}

await bundle(root, dist, Object.values(own.exports), Object.keys(own.dependencies))

const { ava } = devDependencies
const made = {
  ...own,
  exports: {
    ...Object.fromEntries(Object.entries<string>(own.exports).map(([name, path]) => [name, built(path)])),
    './package.json': './package.json',
  },
  // what `caravan init` writes into a project; npm installs none of it with the package
  devDependencies: { ava, ...optionalDependencies },
}
writeFileSync(join(dist, 'package.json'), `${JSON.stringify(made, null, 2)}\n`)
