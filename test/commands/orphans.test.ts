import test from 'ava'
import { orphansIn } from '../../commands/shared/orphans.ts'
import { noProviders } from '../../core/declare/providers.ts'
import { artifact, defineRole, directory, file, play, z } from '../../core/index.ts'
import { facts, host, releasesOf } from '../roles/fixtures.ts'

const role = (name: string, ...paths: readonly string[]) =>
  defineRole(name, z.strictObject({}), () => [
    directory('/etc/web'),
    ...paths.map((path) => file(path, { content: 'x' })),
  ])
const tools = defineRole('tools', z.strictObject({}), () => [
  artifact('tools', { ...releasesOf('1.2.3')('cni-plugins'), to: '/opt/tools/' }),
])
const cluster = {
  name: 'toy',
  within: 1,
  observe: () => ':',
  parse: () => ({ healthy: true, leader: true, voter: true }),
}
const plays = [
  play(role('web', '/etc/web/web.conf')),
  play(role('db', '/etc/db.conf'), { on: 'servers', cluster }),
  play(tools),
  play(role('cloud', '/etc/cloud.conf'), { on: 'controller' }),
]
const left = host('node-2', '10.33.0.3', 1, [])
const inventory = {
  file: 'inventory.yaml',
  cluster: { name: 'caravan', datacenter: 'dc1', network: '10.33.0.0/16', expose: 'private' },
  hosts: [host('node-1', '10.33.0.2', 0), left],
  groups: { servers: ['node-1'] },
  versions: { set: 'current' },
  downloads: { by: 'host', keys: {} },
} as const
const found = (own: typeof left, ...lines: readonly string[]) =>
  orphansIn(lines.map((line) => `${line}\n`).join(''), plays, { ...own, facts: facts.debian12 }, inventory, noProviders)

const ALL = ['/etc/web/web.conf', '/etc/db.conf', '/opt/tools/a', '/var/lib/caravan/established-toy']

test('reports files left from a former group as orphans, but not declared files', (t) => {
  t.deepEqual(found(inventory.hosts[0], ...ALL, 'that is all'), [])
  t.deepEqual(
    found(left, ...ALL, 'that is all').map(({ role, path }) => [role, path]),
    [
      ['db', '/etc/db.conf'],
      ['db', '/var/lib/caravan/established-toy'],
    ],
  )
})

test('reports an undeclared file inside a declared directory', (t) =>
  t.deepEqual(found(left, '/etc/web/other.conf', 'that is all'), [
    { host: 'node-2', role: undefined, path: '/etc/web/other.conf' },
  ]))

test('treats truncated output as an error, not as a clean host', (t) => {
  for (const lines of [[], ['/etc/web/web.conf']])
    t.throws(() => found(left, ...lines), { message: 'the host did not report what Caravan installed' })
})
