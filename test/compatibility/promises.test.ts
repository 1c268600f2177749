// What was written for Caravan 0.1.0 as of commit ea59b4b, and what it stored, works with each later version. `promises.json` and
// `project/` were made with that commit: where one of these tests fails, mend the product and not the file.
import { spawnSync } from 'node:child_process'
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test from 'ava'
import { defineRole, z } from '../../core/index.ts'
import { projectRoot } from '../../core/local/project.ts'
import { runHere } from '../commands/in-process.ts'
import { needs } from '../programs/needs.ts'

const promises: Readonly<{
  /** Import → names. */
  exports: Readonly<Record<string, readonly string[]>>
  /** Playbook → flags. */
  playbooks: Readonly<Record<string, readonly string[]>>
  /** Keys of the inventory; `*` stands for any name. */
  inventory: readonly string[]
}> = JSON.parse(readFileSync(join(import.meta.dirname, 'promises.json'), 'utf8'))

test('every name that could be imported still can', async (t) => {
  const missing = await Promise.all(
    Object.entries(promises.exports).map(async ([path, names]) => {
      const found: object = await import(path)
      return names.filter((name) => !(name in found)).map((name) => `${path}: ${name}`)
    }),
  )
  t.deepEqual(missing.flat(), [])
})

test('every playbook still takes its flags', async (t) => {
  for (const [name, flags] of Object.entries(promises.playbooks)) {
    const { status, stdout } = await runHere(`playbooks/${name}.mjs`, ['--help'])
    t.is(status, 0, name)
    t.deepEqual(
      flags.filter((flag) => !stdout.includes(`  ${flag} `)),
      [],
      name,
    )
  }
})

test('a role still takes its options by their former names', (t) => {
  const options = { spares: () => 'true', handsOver: () => 'sync' }
  t.like(
    defineRole('old', z.strictObject({}), () => [], options),
    options,
  )
})

type Schema = Readonly<{
  properties?: Schemas
  additionalProperties?: Schema
  items?: Schema
  anyOf?: readonly Schema[]
}>
type Schemas = Readonly<Record<string, Schema>>

const keysOf = (schema: Schema, at = ''): readonly string[] => {
  const below = at === '' ? '' : `${at}.`
  return [
    ...Object.entries(schema.properties ?? {}).flatMap(([key, one]) => [below + key, ...keysOf(one, below + key)]),
    ...(typeof schema.additionalProperties === 'object' ? keysOf(schema.additionalProperties, `${below}*`) : []),
    ...(schema.items === undefined ? [] : keysOf(schema.items, `${at}[]`)),
    ...(schema.anyOf ?? []).flatMap((one) => keysOf(one, at)),
  ]
}

test('the inventory still takes every key', (t) => {
  const known = new Set(keysOf(JSON.parse(readFileSync(join(projectRoot, 'inventory.schema.json'), 'utf8'))))
  t.deepEqual(
    promises.inventory.filter((key) => !known.has(key)),
    [],
  )
})

/** The project as a team had it, with this version of Caravan. */
const project = mkdtempSync(join(tmpdir(), 'caravan-project-'))
test.after.always('nothing is left', () => rmSync(project, { recursive: true }))
test.before('a project that was begun with that version', () => {
  cpSync(join(import.meta.dirname, 'project'), project, { recursive: true })
  // git keeps no such mode
  chmodSync(join(project, 'identity.txt'), 0o600)
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
  mkdirSync(join(project, 'node_modules'))
  for (const [name, path] of Object.entries({ caravan: projectRoot, zx: join(projectRoot, 'node_modules/zx') }))
    symlinkSync(path, join(project, 'node_modules', name))
  cpSync(join(project, 'records'), join(project, '.caravan/runs'), { recursive: true })
})

const run = (playbook: string, ...words: readonly string[]) => {
  const zx = join(projectRoot, 'node_modules/zx/build/cli.js')
  const env = { ...process.env, CARAVAN_AGE_IDENTITY: join(project, 'identity.txt'), NO_COLOR: '1' }
  return spawnSync(process.execPath, [zx, `playbooks/${playbook}.mjs`, ...words], {
    cwd: project,
    env,
    encoding: 'utf8',
  })
}

needs('ssh')('its inventory, role and lock file are read, and its hosts are asked', (t) => {
  const { status, stderr, stdout } = run('site', '--check')
  t.is(status, 1)
  const refused = [1, 2, 3].map((host) => `127.0.0.${host} refuses connections on port 1`)
  for (const line of refused) t.true(`${stdout}${stderr}`.includes(line), `${stdout}${stderr}`)
  t.notRegex(`${stdout}${stderr}`, /inventory\.yaml:|versions\.lock:|could not be read/)
})

test('its secrets open, and its records are shown', (t) => {
  t.regex(run('secrets', 'show', 'crate-admin-password').stdout, /^\S{16,}\n$/)
  t.regex(run('secrets', 'show').stdout, /^nomad-gossip-key +since 2026-12-24/m)
  t.regex(run('history').stdout, /^20261217T120000-drift +site +3 hosts/m)
  t.is(JSON.parse(run('history', '--json').stdout.split('\n')[0] ?? '').run, '20261217T120000-drift')
})
