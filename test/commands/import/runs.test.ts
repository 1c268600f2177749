import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import type { RunInput } from '../../../core/converge/host-run.ts'
import { factsCache } from '../../../core/converge/observe/facts-cache.ts'
import type { Play } from '../../../core/declare/play.ts'
import { planned, toyHost, toyRun } from '../../converge/toy.ts'
import { fileNeeds } from '../../programs/needs.ts'
import { importIn, projectWith } from './project.ts'

const test = fileNeeds('root')

/** Imports a play with a role for each list of tasks. `DIR` in them is the directory of a host, and `HANDLERS` starts these. */
const siteWith = async (t: ExecutionContext, roles: readonly string[], names = ['node-1']) => {
  const hosts = names.map((name) => toyHost(t, name))
  const dirs = Object.fromEntries(hosts.map(({ host, dir }) => [host.name, dir]))
  const files = roles.flatMap((role, index) =>
    role
      .replaceAll('DIR', '{{ dirs[inventory_hostname] }}')
      .split('HANDLERS')
      .map((tasks, part) => [`roles/r${index}/${part === 0 ? 'tasks' : 'handlers'}/main.yml`, tasks]),
  )
  const site = [{ hosts: 'all', vars: { dirs }, roles: roles.map((_, index) => `r${index}`) }]
  const project = projectWith(t, { ...Object.fromEntries(files), 'site.yml': JSON.stringify(site) })
  await importIn(project, 'site.yml')
  const { plays }: { plays: Play[] } = await import(join(project, 'playbooks/site.plays.ts'))
  const given = { plays, selected: new Set(plays.keys()), cache: factsCache(join(project, 'facts')) }
  const path = (name: string) => join(dirs['node-1'] ?? '', name)
  return {
    path,
    run: (more: Partial<RunInput> = {}) => toyRun(hosts, {}, { ...given, ...more }),
    read: (name: string) => (existsSync(path(name)) ? readFileSync(path(name), 'utf8') : undefined),
  }
}

const VERSION = [
  `- copy: dest=DIR/program content=2
- command: cat DIR/program
  register: version
- copy: dest=DIR/config content=for-{{ version.stdout }}`,
  '- copy: dest=DIR/later content=for-{{ version.stdout }}',
]

test('asks after the change that brings a program, and reruns in one round trip', async (t) => {
  const { run, read, path } = await siteWith(t, VERSION)
  const check = await run({ check: true })
  t.deepEqual(
    [check.exit, planned(check)],
    [2, [`firm file ${path('program')}`, 'firm rest of the role r0', 'firm rest of the role r1']],
  )
  t.deepEqual((await run()).errors, [])
  t.deepEqual([read('config'), read('later')], ['for-2', 'for-2'])
  t.like((await run()).summary.hosts['node-1'], { changed: 0, roundTrips: 1 })
})

test('follows a reply that the run has changed, and only after a second yes', async (t) => {
  const { run, read, path } = await siteWith(t, VERSION)
  for (const [name, text] of Object.entries({ program: '1', config: 'for-1', later: 'for-1' }))
    writeFileSync(path(name), text)
  const answers = [true, false]
  t.deepEqual((await run({ approve: async () => answers.shift() ?? false })).errors, ['stopped by you'])
  t.deepEqual([read('program'), read('config')], ['2', 'for-1'])
  t.deepEqual((await run()).errors, [])
  t.deepEqual([read('config'), read('later')], ['for-2', 'for-2'])
})

test('asks again after the change of an earlier role', async (t) => {
  const asking = '- stat: path=DIR/a\n  register: a\n- copy: dest=DIR/b content=seen\n  when: a.stat.exists'
  const { run, read } = await siteWith(t, ['- copy: dest=DIR/a content=x', asking])
  t.deepEqual([(await run()).errors, read('b')], [[], 'seen'])
})

test('keeps a reply for the later tasks, although they change what it was about', async (t) => {
  const append = (word: string) => `- shell: echo ${word} >>DIR/log\n  when: not log.stat.exists`
  const tasks = [
    '- stat: path=DIR/log\n  register: log',
    append('a'),
    '- stat: path=DIR/log\n  register: now',
    append('{{ now.stat.exists }}'),
  ]
  const { run, read } = await siteWith(t, [tasks.join('\n')])
  t.deepEqual([(await run()).errors, read('log')], [[], 'a\nTrue\n'])
  t.is((await run({ check: true })).exit, 0)
})

test('fails when a command that reads still fails after the changes', async (t) => {
  const { run } = await siteWith(t, ['- copy: dest=DIR/a content=x\n- command: grep y DIR/a\n  register: out'])
  for (const check of [false, true]) t.regex((await run({ check })).errors.join(), /^grep y \S+ exited with 1$/)
})

test('lists the holes of all roles, and changes no host', async (t) => {
  const hole = (module: string) => `- ${module}: name=a\n  when: inventory_hostname == 'node-2'`
  const { run, read } = await siteWith(
    t,
    [`- copy: dest=DIR/a content=x\n${hole('snap')}`, hole('npm')],
    ['node-1', 'node-2'],
  )
  const { exit, errors } = await run()
  t.deepEqual(
    [exit, errors, read('a')],
    [1, ['the module snap is not supported', 'the module npm is not supported'], undefined],
  )
})

test('reads files, accounts and packages', async (t) => {
  const tasks = `- find: paths=DIR patterns=*.conf
  register: found
- getent: database=passwd key=root
- package_facts:
- service_facts:
  when: found.matched == 0
- copy: dest=DIR/seen content="{{ found.files[0].path | basename }} {{ getent_passwd.root[1] }} {{ 'dpkg' in ansible_facts.packages }}"`
  const { run, read, path } = await siteWith(t, [tasks])
  for (const name of ['.hidden.conf', 'a b.conf']) writeFileSync(path(name), '')
  t.deepEqual([(await run()).errors, read('seen')], [[], 'a b.conf 0 True'])
})

test('follows a change of a directory, and not its content', async (t) => {
  const tasks =
    '- file: path=DIR/data state=directory\n  register: data\n- shell: echo ran >>DIR/data/log\n  when: data.changed'
  const { run, read } = await siteWith(t, [tasks])
  t.deepEqual([(await run()).errors, (await run()).errors, read('data/log')], [[], [], 'ran\n'])
})

test('follows a deletion across an inquiry, and does not run again when a task is no longer declared', async (t) => {
  const tasks = `- find: paths=DIR patterns=*.old
  register: old
- file: path={{ item }} state=absent
  loop: "{{ old.files | map(attribute='path') | list + [dirs[inventory_hostname] + '/never'] }}"
  register: removed
- stat: path=DIR
- shell: echo ran >>DIR/log
  when: removed.changed`
  const { run, read, path } = await siteWith(t, [tasks])
  writeFileSync(path('a.old'), '')
  t.deepEqual([(await run()).errors, (await run()).errors, read('log')], [[], [], 'ran\n'])
})

test('runs the listeners of all roles at the end of the play, and the last handler of a name', async (t) => {
  const handler = (name: string, word: string) =>
    `- name: ${name}\n  listen: topic\n  shell: echo ${word} $(cat DIR/b) >>DIR/log\n`
  const { run, read, path } = await siteWith(t, [
    `- copy: dest=DIR/a content=a\n  notify: topic\nHANDLERS\n${handler('own', 'own')}${handler('same', 'first')}`,
    `- copy: dest=DIR/b content=b\nHANDLERS\n${handler('same', 'last')}`,
  ])
  t.deepEqual([(await run()).errors, read('log')], [[], 'own b\nlast b\n'])
  writeFileSync(path('a'), 'edited')
  t.deepEqual([(await run({ selected: new Set([0]) })).errors, read('log')], [[], 'own b\nlast b\n'.repeat(2)])
  t.is((await run({ check: true })).exit, 0)
})

test('observes files again after a command', async (t) => {
  const { run, read, path } = await siteWith(t, [
    '- command: mv DIR/a DIR/b creates=DIR/b\n- copy: dest=DIR/a content=José\n- replace: path=DIR/b regexp=o\\w+ replace=ü',
  ])
  writeFileSync(path('a'), 'José')
  t.deepEqual([(await run()).errors, read('a'), read('b')], [[], 'José', 'Jü'])
})

test('refuses a selection without the tasks that have the tag always', async (t) => {
  const { run, read } = await siteWith(t, [
    '- { set_fact: n=1, tags: always }',
    '- copy: dest=DIR/a content={{ n | default(0) }}',
  ])
  t.regex((await run({ selected: new Set([1]) })).errors.join(), /tasks with the tag always/)
  t.deepEqual([read('a'), (await run()).errors, read('a')], [undefined, [], '1'])
})
