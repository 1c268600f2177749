import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { compile } from '../../../../src/core/converge/observe/compile.ts'
import type { Resource } from '../../../../src/core/declare/resource.ts'
import { command, directory, file, line, permissions, service } from '../../../../src/core/index.ts'
import { systemctlIn } from '../../../stand-ins/systemctl.ts'
import { planned, toyHost, toyInput, toyRun } from '../../converge/toy.ts'

/** `read` has a line for each start and reload, with the sites that the unit then found. */
const hostOf = (t: ExecutionContext) => {
  const host = toyHost(t)
  const at = (name: string) => join(host.dir, name)
  const reading = `! grep -rqs typo ${at('sites')} && { cat ${at('sites')}/*; echo; } >>${at('read')}`
  systemctlIn(at('bin'), { 'toy.service': { restart: reading, reload: reading } })
  mkdirSync(at('sites'))
  const run = async (texts: readonly string[]) => {
    writeFileSync(at('read'), '')
    const sites = texts.flatMap((content, index) => {
      const site = file(at(`sites/${index}`), { content })
      return [site, service('toy', { running: true, reloadOn: [site] })]
    })
    const ran = await toyRun([host], { sites: () => sites }, { undoes: true })
    return { ...ran, read: readFileSync(at('read'), 'utf8').split('\n').slice(0, -1) }
  }
  return { at, run }
}

test('a unit that a loop declares after each file starts at the first, and reloads once for the others', async (t) => {
  const { run } = hostOf(t)
  t.like(await run([...'abcde']), { exit: 0, read: ['a', 'abcde'] })
  t.deepEqual(planned(await run([...'abcde'])), [])
  for (const sites of ['aBcde', 'abcde', 'abCDe']) t.deepEqual((await run([...sites])).read, [sites])
})

test('the next run reloads for a file in the middle of a loop that changed by hand and back', async (t) => {
  const { at, run } = hostOf(t)
  await run([...'abcde'])
  writeFileSync(at('sites/2'), 'C')
  t.deepEqual((await run([...'abCde'])).read, ['abCde'])
})

test('a broken file in the middle of a loop is undone with its neighbours', async (t) => {
  const { at, run } = hostOf(t)
  await run([...'abcd'])
  t.is((await run(['a', 'B', 'typo', 'd', 'e'])).exit, 1)
  t.deepEqual(
    [1, 2].map((index) => readFileSync(at(`sites/${index}`), 'utf8')),
    ['b', 'c'],
  )
  t.false(existsSync(at('sites/4')))
  t.is((await run([...'aBCde'])).read.at(-1), 'aBCde')
})

type Loop = Readonly<{
  between?: (index: number) => Resource | readonly Resource[]
  validate?: boolean
  isImported?: true
}>

const KEPT: Readonly<Record<string, Loop>> = {
  'a command lies between them': { between: (index) => command(`c${index}`, { run: 'true', unless: 'test -e /a' }) },
  'another unit lies between them': { between: (index) => service(`other${index}`, { running: true }) },
  'a file between them may need a directory that the unit creates': {
    between: (index) => file(`/var/lib/toy${index}/seed`, { content: '' }),
  },
  'a mode between them may be of a path that the unit creates': {
    between: (index) => permissions(`/etc/toy/made${index}`, { mode: '0700' }),
  },
  'an edit between them may be of a file that the unit creates': {
    between: (index) => line(`/etc/toy/made${index}`, { line: 'a' }),
  },
  'their options differ': { validate: true },
  'the role is imported': { isImported: true },
}

const countSteps = (t: ExecutionContext, { between, validate, isImported }: Loop): number => {
  const loop = [0, 1, 2, 3].flatMap((index) => {
    const site = file(`/etc/toy/${index}`, { content: '' })
    const options = { restartOn: [site], ...(validate && { validate: `test -e ${site.id}` }) }
    return [site, ...[between?.(index) ?? []].flat(), service('toy', options)]
  })
  const toy = toyHost(t)
  const { plays, selected, inventory } = toyInput([toy], { sites: () => loop }).input
  const own = plays.map((play) => ({ ...play, role: { ...play.role, ...(isImported && { isImported }) } }))
  const entries = compile(own, selected, { ...toy.host, facts: { arch: 'amd64' } } as never, inventory)
  return entries.filter(({ resource }) => resource.id === 'toy.service').length
}

for (const [reason, loop] of Object.entries(KEPT))
  test(`each declaration of a unit stays a step if ${reason}`, (t) =>
    t.deepEqual([countSteps(t, loop), countSteps(t, {})], [4, 2]))

test('a loop may declare a directory with a file for each of its items', (t) => {
  const between = (index: number) => [directory(`/srv/${index}`), file(`/srv/${index}/index.html`, { content: '' })]
  t.is(countSteps(t, { between }), 2)
})

test('a loop may edit one file for each of its items', (t) =>
  t.is(countSteps(t, { between: (index) => line('/etc/toy/all', { line: `item ${index}` }) }), 2))
