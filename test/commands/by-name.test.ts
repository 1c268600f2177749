// Playbooks that `caravan NAME` runs.
import { spawnSync } from 'node:child_process'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { caravanRoot } from '../../src/core/local/project.ts'
import { directoryWith } from '../ansible/inventory/files.ts'

const outputOf = (t: ExecutionContext, code: string, ...flags: readonly string[]): string => {
  const cwd = directoryWith(t, {
    'package.json': '{}',
    'inventory.yaml': 'hosts: { web1: { address: web1.invalid } }',
    'playbooks/own.mjs': `#!/usr/bin/env zx\n${code}`,
  })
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

test('prints the error of a role that cannot be defined without a stack trace', (t) => {
  const code = `const { defineRole, z } = await import('caravan')
defineRole('web', z.strictObject({}), () => [], { spares: () => true })`
  t.regex(outputOf(t, code), /^[^\n]*unknown option "spares"[^\n]*\n {2}at playbooks\/own.mjs:3$/)
})

test('rejects a replace without its last plays before it reaches a host', (t) => {
  const code = `const { replace } = await import('caravan/commands/replace')
await replace({ plays: [], forget: () => [], whole: undefined })`
  t.regex(outputOf(t, code, 'web1'), /the option "whole" is missing/)
})
