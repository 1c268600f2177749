// What was written for commits ea59b4b and c2a8b1b9, and what they stored, works with each later version. The JSON files and
// the projects were made with those commits: where one of these tests fails, fix the product and not the file.
import { spawnSync } from 'node:child_process'
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test from 'ava'
import { defineRole, z } from '../../core/index.ts'
import { projectRoot } from '../../core/local/project.ts'
import { runHere } from '../commands/in-process.ts'
import { needs } from '../programs/needs.ts'

type Promises = Readonly<{
  /** Import → names. */
  exports: Readonly<Record<string, readonly string[]>>
  /** Playbook → flags. */
  playbooks: Readonly<Record<string, readonly string[]>>
  /** Keys of the inventory; `*` stands for any name. */
  inventory: readonly string[]
}>
const ALL: readonly Promises[] = ['promises.json', 'promises-c2a8b1b9.json'].map((name) =>
  JSON.parse(readFileSync(join(import.meta.dirname, name), 'utf8')),
)

test('every name that could be imported still can', async (t) => {
  const missing = await Promise.all(
    ALL.flatMap((one) => Object.entries(one.exports)).map(async ([path, names]) => {
      const found: object = await import(path)
      return names.filter((name) => !(name in found)).map((name) => `${path}: ${name}`)
    }),
  )
  t.deepEqual(missing.flat(), [])
})

test('every playbook still takes its flags', async (t) => {
  for (const [name, flags] of ALL.flatMap((one) => Object.entries(one.playbooks))) {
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
  const { spares, handsOver } = defineRole('old', z.strictObject({}), () => [], options)
  t.deepEqual([spares({} as never), handsOver({} as never)], ['true', 'sync'])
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
    ALL.flatMap((one) => one.inventory).filter((key) => !known.has(key)),
    [],
  )
})

/** The projects as teams had them, with this version of Caravan. */
const room = mkdtempSync(join(tmpdir(), 'caravan-project-'))
test.after.always('nothing is left', () => rmSync(room, { recursive: true }))
const PROJECTS = ['project', 'project-c2a8b1b9']
test.before('projects that were begun with those versions', () => {
  mkdirSync(join(room, 'node_modules'))
  for (const [name, path] of Object.entries({ caravan: projectRoot, zx: join(projectRoot, 'node_modules/zx') }))
    symlinkSync(path, join(room, 'node_modules', name))
  for (const name of PROJECTS) {
    cpSync(join(import.meta.dirname, name), join(room, name), { recursive: true })
    // git keeps no such mode
    chmodSync(join(room, name, 'identity.txt'), 0o600)
    writeFileSync(join(room, name, 'package.json'), '{ "type": "module" }')
  }
  cpSync(join(room, 'project/records'), join(room, 'project/.caravan/runs'), { recursive: true })
})

const runIn =
  (name: string) =>
  (playbook: string, ...words: readonly string[]) => {
    const project = join(room, name)
    const zx = join(projectRoot, 'node_modules/zx/build/cli.js')
    const env = { ...process.env, CARAVAN_AGE_IDENTITY: join(project, 'identity.txt'), NO_COLOR: '1' }
    return spawnSync(process.execPath, [zx, `playbooks/${playbook}.mjs`, ...words], {
      cwd: project,
      env,
      encoding: 'utf8',
    })
  }

const run = runIn('project')

for (const name of PROJECTS)
  needs('ssh')(`reads the inventory, roles and lock file of ${name}, and asks its hosts`, (t) => {
    const { status, stderr, stdout } = runIn(name)('site', '--check')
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

test('compiles the changed plays, the job and the template of a project of c2a8b1b9', (t) => {
  writeFileSync(
    join(room, 'project-c2a8b1b9/playbooks/declared.mjs'),
    `import { names, resourcesOf, textOf } from 'caravan/testing'
import { plays } from './plays.mjs'
const of = (name) => resourcesOf(plays.find(({ role }) => role.name === name).role)
const at = (name) => plays.findIndex(({ role }) => role.name === name)
console.log(at('backup') - at('hello'), plays[at('docker')].serial, names(of('hello'))[0])
console.log(textOf(of('coredns'), '/etc/coredns/Corefile'))`,
  )
  const { stdout, stderr } = runIn('project-c2a8b1b9')('declared')
  t.regex(stdout, /^1 false nomadJob hello\n.*\n# ours\n/s, stderr)
  t.is(runIn('project-c2a8b1b9')('secrets', 'show', 'hello-key').stdout, 'of-the-team\n')
})
