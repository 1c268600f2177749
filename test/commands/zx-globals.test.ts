import { spawnSync } from 'node:child_process'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { caravanRoot } from '../../src/core/local/project.ts'
import { directoryWith } from '../ansible/inventory/files.ts'

const outputOf = (t: ExecutionContext, code: string, ...flags: readonly string[]): string => {
  const cwd = directoryWith(t, { 'package.json': '{}', 'playbooks/own.mjs': `#!/usr/bin/env zx\n${code}` })
  symlinkSync(join(caravanRoot, 'node_modules'), join(cwd, 'node_modules'))
  symlinkSync(join(caravanRoot, 'src/commands/caravan.mjs'), join(cwd, 'caravan'))
  const { stdout, stderr } = spawnSync(process.execPath, ['caravan', 'own', ...flags], { cwd, encoding: 'utf8' })
  return (stdout + stderr).trim()
}

test('gives a playbook each export of zx as a global, also if it imports zx itself', (t) => {
  const code = `const { default: _, 'module.exports': __, ...zx } = await import('zx')
const others = Object.keys(zx).filter((name) => globalThis[name] !== zx[name])
console.log(others, await (await fetch('data:,text')).text())`
  t.is(outputOf(t, code), '[] text')
})

test('loads zx at the first use of a global, with the arguments as they were typed', (t) => {
  const code = `import { createRequire } from 'node:module'
const isLoaded = () => Object.keys(createRequire(import.meta.url).cache).some((file) => file.includes('/zx/'))
const before = isLoaded()
process.argv = process.argv.slice(0, 2)
globalThis.sleep = 'own'
console.log(before, typeof fetch('data:,').pipe, argv.tag, (await $\`echo a\`).stdout.trim(), sleep)`
  t.is(outputOf(t, code, '--tag', 'v1'), 'false function v1 a own')
})
