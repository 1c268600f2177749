import test from 'ava'
import {
  compose,
  directory,
  file,
  ini,
  line,
  mariadbDatabase,
  mariadbUser,
  packages,
  permissions,
  postgresDatabase,
  postgresGrant,
  postgresUser,
  type Resource,
  unmanaged,
  venv,
} from '../../../src/core/index.ts'
import { toyRun } from '../converge/toy.ts'
import { wholeRuns } from './whole-run.ts'

const validate = 'test -s "$1"'

/** Two complementary declarations, the one that they amount to, and one that contradicts the first. */
const merges = <Options>(
  declare: (options: Options) => Resource,
  first: Options,
  second: Options,
  both: Options,
  rival: Options,
) =>
  test(`${declare(first).type.name} merges complementary declarations, and no others`, (t) => {
    const { type, want } = declare(first)
    t.deepEqual(type.owners?.merge?.(want, declare(second).want), declare(both).want)
    t.is(type.owners?.merge?.(want, declare(rival).want), undefined)
  })

merges<object>(
  (options) => directory('/a', options),
  { owner: 'a' },
  { mode: '0700' },
  { owner: 'a', mode: '0700' },
  { owner: 'b' },
)
merges<object>((options) => file('/a', { content: 'a', ...options }), {}, { validate }, { validate }, { content: 'b' })
merges<object>((options) => line('/a', { line: 'a', ...options }), {}, { validate }, { validate }, { absent: true })
merges<object>(
  (options) => permissions('/a', options),
  { owner: 'a' },
  { group: 'b' },
  { owner: 'a', group: 'b' },
  { owner: 'b' },
)
merges<object>(
  (options) => packages([{ name: 'curl', ...options }])[0] as Resource,
  { latest: true },
  {},
  { latest: true },
  { version: '1' },
)
merges<object>(
  (options) => venv('/opt/a', options),
  { packages: ['a==1'] },
  { packages: ['b'] },
  { packages: ['a==1', 'b'] },
  { packages: ['A==2'] },
)
merges<object>(
  (options) => compose('/a', options),
  { profiles: ['a'] },
  { profiles: ['b'] },
  { profiles: ['a', 'b'] },
  { absent: true },
)
merges<object>(
  (options) => postgresDatabase('a', options),
  { owner: 'a', extensions: ['a'] },
  { extensions: ['b'] },
  { owner: 'a', extensions: ['a', 'b'] },
  { owner: 'b' },
)
merges<object>((options) => postgresUser('a', options), { password: 'a' }, {}, { password: 'a' }, { password: 'b' })
merges<object>((options) => mariadbDatabase('a', options), { charset: 'a' }, {}, { charset: 'a' }, { charset: 'b' })
merges<Record<string, string[]>>(
  (privileges) => mariadbUser('a', { privileges }),
  { 'a.*': ['ALL'] },
  { 'b.*': ['ALL'] },
  { 'a.*': ['ALL'], 'b.*': ['ALL'] },
  { 'a.*': ['SELECT'] },
)

test('two roles share a new directory and a section, unless they set one key differently', async (t) => {
  const { at, host, shell } = wholeRuns(t)
  const role = (options: object, settings: Record<string, number>) => () => [
    directory(`${at}/app`, { ...options }),
    ini(`${at}/app/conf`, { section: 's', settings, create: true }),
  ]
  t.deepEqual(
    (await toyRun([host], { first: role({}, { a: 1 }), second: role({ mode: '0750' }, { b: 2 }) })).errors,
    [],
  )
  t.is(await shell('stat -c %a app; cat app/conf'), '750\n[s]\na = 1\nb = 2')
  t.regex(
    (await toyRun([host], { first: role({}, { a: 1 }), second: role({}, { a: 2, b: 2 }) })).errors.join(),
    /contradict each other/,
  )
})

test('rejects an exclusive grant or section that would remove an unmanaged one', (t) => {
  const grant = (privileges: 'SELECT' | 'INSERT', more: object) =>
    postgresGrant('report', { database: 'shop', on: 'tables', privileges: [privileges], ...more })
  const pairs: readonly (readonly [Resource, Resource])[] = [
    [grant('SELECT', { exclusive: true }), grant('INSERT', { names: ['orders'] })],
    [
      ini('/etc/a', { section: 'a', settings: { b: 1 }, exclusive: true }),
      ini('/etc/a', { section: 'a', settings: { c: 1 } }),
    ],
  ]
  for (const [exclusive, kept] of pairs)
    t.throws(() => exclusive.type.paths?.among?.(exclusive, [exclusive, unmanaged(kept)]), { message: /contradict/ })
})

test('rejects a grant that another revokes, and no other', (t) => {
  const grant = (options: object) =>
    postgresGrant('report', { database: 'shop', on: 'tables', privileges: ['SELECT'], ...options })
  const insert = grant({ names: ['orders'], privileges: ['INSERT'] })
  const beside = (options: object) => () => insert.type.paths?.among?.(insert, [grant(options), insert])
  t.throws(beside({ exclusive: true }), { message: /contradict each other/ })
  t.throws(beside({ absent: true, privileges: ['ALL'] }), { message: /contradict each other/ })
  t.notThrows(beside({ absent: true }))
  for (const options of [{ names: ['users'] }, { privileges: ['ALL'] }, { createdBy: 'shop' }])
    t.notThrows(beside({ exclusive: true, ...options }))
})

test('a venv is not upgraded before a later role limits its versions', (t) => {
  const upgradesWith = (options: object) => {
    const [first, later] = [venv('/opt/a', { packages: ['a'], latest: true }), venv('/opt/a', options)]
    const site = [first, later].map((resource, play) => ({
      resource,
      play,
      position: play,
      role: '',
      isSelected: true,
    }))
    const { merge, steps } = first.type.owners ?? {}
    return steps?.(site, site, merge?.(first.want, later.want) ?? first.want)?.map(
      ({ resource }) => resource.want.latest,
    )
  }
  t.deepEqual(upgradesWith({ packages: ['a==1'] }), [false, true])
  t.deepEqual(upgradesWith({ requirements: '/a.txt' }), [false, true])
  t.deepEqual(upgradesWith({ packages: ['b'] }), [true, true])
})
