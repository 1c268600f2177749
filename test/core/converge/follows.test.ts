import test from 'ava'
import { followsIn, isOutdatedAfter } from '../../../src/core/converge/plan/follows.ts'
import { declare, type Resource } from '../../../src/core/declare/resource.ts'
import {
  archive,
  authorizedKey,
  command,
  compose,
  debconf,
  directory,
  file,
  group,
  packages,
  postgresGrant,
  service,
  symlink,
  user,
  venv,
} from '../../../src/core/index.ts'
import { noteType, toyHost, toyRun } from './toy.ts'

const KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA'

test('a key is outdated by the later changes of a growing plan: the home of its user, and sshd_config', (t) => {
  const planned: { resource: Resource }[] = []
  const outdatedAfter = (resource: Resource) => {
    planned.push({ resource })
    return ['ada', 'bob'].filter((name) => isOutdatedAfter(authorizedKey(name, KEY), followsIn(planned)))
  }
  t.deepEqual(outdatedAfter(file('/etc/motd', { content: '' })), [])
  t.deepEqual(outdatedAfter(user('ada', { shell: '/bin/sh' })), [])
  t.deepEqual(outdatedAfter(user('ada', { home: '/srv/ada' })), ['ada'])
  t.deepEqual(outdatedAfter(file('/etc/ssh/sshd_config.d/keys.conf', { content: '' })), ['ada', 'bob'])
})

test('the keys of a search cover each change that passes its test', (t) => {
  const paths = ['/srv', '/srv/app', '/srv/app/in', '/srv/app/in/a', '/srv/app2', '/etc/apt/a', '/etc/default/ssh']
  const changes = [
    ...paths.flatMap((path) => [
      file(path, { content: '' }),
      directory(path),
      symlink(path, 'a'),
      archive(path, { path: '/a.tar' }),
      compose(path),
    ]),
    command('build', { run: 'true', unless: 'test -e /built' }),
    user('ada', { home: '/srv/ada' }),
    ...packages(['sl']),
  ]
  const on = [directory('/srv/app/in')]
  const readers = [
    service('app', { restartOn: on }),
    command('load', { run: 'true', on }),
    compose('/srv/app'),
    compose('/opt/app', { restartOn: on }),
    venv('/opt/venv', { requirements: '/srv/app/in/a' }),
    archive('/opt/data', { path: '/srv/app/in/a' }),
    authorizedKey('ada', KEY),
    postgresGrant('ada', { on: 'roles', names: ['pg_monitor'] }),
    ...packages([{ name: 'sl', latest: true }]),
  ]
  for (const reader of readers) {
    const withKeys = changes.filter((resource) => isOutdatedAfter(reader, followsIn([{ resource }])))
    const withoutKeys = changes.filter((resource) => isOutdatedAfter(reader, (passes) => passes(resource)))
    t.deepEqual(withKeys, withoutKeys, reader.type.name)
    t.not(withKeys.length, 0, reader.type.name)
  }
})

const NEIGHBOURS: Readonly<Record<string, (path: string, name: string) => readonly Resource[]>> = {
  'services with a directory': (path, name) => [directory(path), service(name, { restartOn: [directory(path)] })],
  'services with two declarations': (path, name) => [
    service(name, { running: true }),
    file(path, { content: '' }),
    service(name, { reloadOn: [file(path, { content: '' })] }),
  ],
  'masked services': (_, name) => [service(name, { masked: true })],
  'commands with a directory': (path, name) => [directory(path), command(name, { run: 'true', on: [directory(path)] })],
  'Compose projects': (path, name) => [compose(path, { name })],
  archives: (path) => [archive(path, { path: `${path}.tar` })],
  'users with two declarations': (_, name) => [user(name), group(`${name}s`), user(name, { groups: [`${name}s`] })],
  answers: (_, name) => [debconf(`${name}/question`, { type: 'string', value: 'a' })],
}

for (const [kind, neighboursAt] of Object.entries(NEIGHBOURS))
  test(`more ${kind} do not read an unrelated change more often`, async (t) => {
    const readsBeside = async (count: number): Promise<number> => {
      let reads = 0
      const site = (dir: string) => {
        const counted = new Proxy(noteType, {
          get: (type, member) => {
            reads++
            return Reflect.get(type, member)
          },
        })
        const names = Array.from({ length: count }, (_, index) => `toy${index}`)
        return [
          declare(counted, `${dir}/unrelated`, { text: 'new' }),
          ...names.flatMap((name) => neighboursAt(`${dir}/${name}`, name)),
        ]
      }
      const { errors } = await toyRun([toyHost(t)], { site }, { check: true })
      t.deepEqual(errors, [])
      return reads
    }
    t.is(await readsBeside(4), await readsBeside(2))
  })
