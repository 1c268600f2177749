// Several declarations of one thing, in whole runs.
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { command, directory, group, json, line, type Resource, ready, service, user } from '../../../src/core/index.ts'
import { engineOn } from '../../../src/testing/laws/engine.ts'
import { privateMachine } from '../../../src/testing/laws/private-machine.ts'
import { NEIGHBOURS } from '../../laws/subject.ts'
import { needs } from '../../programs/needs.ts'
import { systemctlIn } from '../../stand-ins/systemctl.ts'
import { memoryCache, note, planned, toyHost, toyRun } from './toy.ts'

type Roles = Readonly<Record<string, readonly Resource[]>>

/** A host with the stopped unit `web`, which reads the files of `conf` at each restart and reload. */
const webHost = (t: ExecutionContext) => {
  const host = toyHost(t)
  const at = (name: string) => join(host.dir, name)
  mkdirSync(at('conf'))
  const reads = (verb: string) => `echo ${verb} $(grep -hs . ${at('conf')}/*) >>${at('log')}`
  systemctlIn(at('bin'), { 'web.service': { restart: reads('restart'), reload: reads('reload') } })
  const cache = memoryCache()
  const run = (roles: Roles, only?: readonly string[]) => {
    const functions = Object.fromEntries(Object.entries(roles).map(([name, resources]) => [name, () => resources]))
    return toyRun([host], functions, { cache, ...(only && { only }) })
  }
  /** Returns the lines that a successful run added to the log. */
  const converge = async (roles: Roles, only?: readonly string[]) => {
    writeFileSync(at('log'), '')
    t.deepEqual((await run(roles, only)).errors, [])
    return readFileSync(at('log'), 'utf8').split('\n').slice(0, -1)
  }
  const conf = (name: string, version = 1) => note(at(`conf/${name}`), `${name}${version}`)
  const site = (name: string, list: 'restartOn' | 'reloadOn', version = 1) => [
    conf(name, version),
    service('web', { enabled: true, running: true, [list]: [conf(name, version)] }),
  ]
  return { at, run, converge, conf, site }
}

test('makes a unit current after each role, and needs one round trip for the rerun', async (t) => {
  const { run, converge, site } = webHost(t)
  const roles = { blog: site('blog', 'reloadOn'), wiki: site('wiki', 'reloadOn') }
  t.deepEqual(await converge(roles), ['restart blog1', 'reload blog1 wiki1'])
  t.like((await run(roles)).summary.hosts['node-1'], { changed: 0, unchanged: 3, roundTrips: 1 })
  t.deepEqual(await converge({ ...roles, blog: site('blog', 'reloadOn', 2) }), ['reload blog2 wiki1'])
})

test('reloads once after an input was dropped and its file removed', async (t) => {
  const { at, converge, site } = webHost(t)
  const kept = { wiki: site('wiki', 'reloadOn'), shop: site('shop', 'reloadOn') }
  await converge({ blog: site('blog', 'reloadOn'), ...kept })
  rmSync(at('conf/blog'))
  t.deepEqual(await converge(kept), ['reload shop1 wiki1'])
  t.deepEqual(await converge(kept), [])
})

test('reloads twice in one role, around a command that needs the first reload', async (t) => {
  const { at, converge, site } = webHost(t)
  const issue = command('issue', {
    run: `grep -q http1 ${at('log')} && echo cert >${at('conf/pem')}`,
    unless: `test -e ${at('conf/pem')}`,
  })
  const web = [...site('http', 'reloadOn'), issue, service('web', { reloadOn: [issue] })]
  t.deepEqual(await converge({ web }), ['restart http1', 'reload http1 cert'])
  t.deepEqual(await converge({ web }), [])
})

test('restarts once for an input that two declarations share', async (t) => {
  const { converge, site } = webHost(t)
  const roles = (version: number) => ({
    blog: [...site('main', 'restartOn', version), ...site('main', 'restartOn', version)],
    wiki: site('main', 'restartOn', version),
  })
  t.deepEqual(await converge(roles(1)), ['restart main1'])
  t.deepEqual(await converge(roles(2)), ['restart main2'])
  t.deepEqual(await converge(roles(3), ['wiki']), ['restart main3'])
})

for (const marker of ['with', 'without'])
  test(`--roles neither does nor loses the restart of another role, ${marker} a marker`, async (t) => {
    const { at, converge, site } = webHost(t)
    writeFileSync(at('conf/wiki'), 'wiki1')
    await converge({ blog: site('blog', 'restartOn'), wiki: site('wiki', 'reloadOn') })
    if (marker === 'without') rmSync(at('run/web.service'))
    // as after a run that was cut off
    writeFileSync(at('conf/blog'), 'blog2')
    const blog = site('blog', 'restartOn', 2)
    t.deepEqual(await converge({ blog, wiki: site('wiki', 'reloadOn') }, ['wiki']), [])
    const roles = { blog, wiki: site('wiki', 'reloadOn', 2) }
    t.deepEqual(await converge(roles, ['wiki']), ['reload blog2 wiki2'])
    t.deepEqual(await converge(roles), ['restart blog2 wiki2'])
  })

test('playbooks that share a unit do not restart it in turns', async (t) => {
  const { at, converge, site } = webHost(t)
  const removed = note(at('conf/default'))
  const blog = [removed, service('web', { running: true, restartOn: [removed] })]
  await converge({ blog })
  t.deepEqual(await converge({ wiki: site('wiki', 'restartOn') }), ['restart wiki1'])
  t.deepEqual(await converge({ blog }), [])
})

for (const fields of [3, 4])
  test(`an older marker with ${fields} fields causes no restart when a role is added`, async (t) => {
    const { at, converge, site } = webHost(t)
    const blog = site('blog', 'restartOn')
    await converge({ blog })
    const older = readFileSync(at('run/web.service'), 'utf8').split(' ').slice(0, fields).join(' ')
    writeFileSync(at('run/web.service'), `${older}\n`)
    writeFileSync(at('conf/blog'), 'blog1')
    t.deepEqual(await converge({ blog }), [])
    t.deepEqual(await converge({ blog, wiki: site('wiki', 'reloadOn') }), ['reload blog1 wiki1'])
  })

test('rejects opposite states of a unit', async (t) => {
  const roles = { blog: [service('web', { running: true })], wiki: [service('web', { running: false })] }
  t.regex((await webHost(t).run(roles)).errors.join(), /role blog.*role wiki.*contradict each other/)
})

test('waits in each role that declares the same wait', async (t) => {
  const { at, run, site } = webHost(t)
  const answers = ready('web answers', { check: `! grep -s wiki ${at('log')}`, within: '1s' })
  const { events } = await run({
    blog: [...site('blog', 'reloadOn'), answers],
    wiki: [...site('wiki', 'reloadOn'), answers],
  })
  t.like(
    events.find(({ event }) => event === 'error'),
    { error: { role: 'wiki', resource: 'ready web answers' } },
  )
})

test('runs a shared command after the inputs of each role', async (t) => {
  const { at, run, converge, conf } = webHost(t)
  const role = (input: Resource, script = `echo $(cat ${at('conf')}/*) >>${at('log')}`) => [
    input,
    command('index', { run: script, on: [input] }),
  ]
  const blog = role(conf('blog'))
  t.deepEqual(await converge({ blog, wiki: role(conf('wiki')) }), ['blog1', 'blog1wiki1'])
  t.deepEqual(await converge({ blog, wiki: role(conf('wiki', 2)) }, ['wiki']), ['blog1wiki2'])
  t.deepEqual(planned(await run({ blog, wiki: role(conf('wiki', 2)) })), [])
  t.regex((await run({ blog, wiki: role(conf('wiki'), 'date') })).errors.join(), /contradict each other/)
})

needs('root')('reloads for what roles, commands and people change in an input directory', async (t) => {
  const { at, converge, conf } = webHost(t)
  const sites = directory(at('conf'))
  const web = [sites, service('web', { running: true, reloadOn: [sites] })]
  t.deepEqual(await converge({ web, blog: [conf('blog')] }), ['restart', 'reload blog1'])
  t.deepEqual(await converge({ web, blog: [conf('blog', 2)] }, ['blog']), ['reload blog2'])
  rmSync(at('conf/blog'))
  t.deepEqual(await converge({ web }), ['reload'])
  const writes = (path: string) => command(path, { run: `echo made >${at(path)}`, unless: `test -e ${at(path)}` })
  t.deepEqual(await converge({ web: [writes('outside'), ...web] }), [])
  t.deepEqual(await converge({ web: [writes('conf/inside'), ...web, ...web] }), ['reload made'])
  symlinkSync('../outside', at("conf/it's a\n$(link)"))
  t.deepEqual(await converge({ web }), ['reload made made'])
  t.deepEqual(await converge({ web: [note(at('outside'), 'edited'), ...web] }), ['reload made edited'])
})

needs('root')('validates the file of a later role, and lets that role correct it', async (t) => {
  const { at, run, converge, conf } = webHost(t)
  const sites = directory(at('conf'))
  const web = [sites, service('web', { running: true, reloadOn: [sites], validate: `! grep -r blog0 ${at('conf')}` })]
  t.regex((await run({ web, blog: [conf('blog', 0)] })).errors.join(), /would not start/)
  t.deepEqual(await converge({ web, blog: [conf('blog')] }), ['reload blog1'])
})

needs('root')('runs a command when a file in its input directory changes', async (t) => {
  const { at, converge, conf } = webHost(t)
  const sites = directory(at('conf'))
  const index = command('index', { run: `echo ran >>${at('log')}`, on: [sites] })
  t.deepEqual(await converge({ web: [sites, conf('blog'), index] }), ['ran'])
  t.deepEqual(await converge({ web: [sites, conf('blog'), note(at('outside'), 'new'), index] }), [])
  t.deepEqual(await converge({ web: [sites, conf('blog', 2), index] }), ['ran'])
})

needs('private-host')('adds a user to a group that is created after its first declaration', async (t) => {
  const machine = await privateMachine()
  t.teardown(() => machine.close())
  await machine.run(NEIGHBOURS)
  const { errors } = await engineOn(machine)([
    user('shop', { system: true, groups: ['adm'] }),
    group('uploads'),
    user('shop', { system: true, groups: ['uploads'] }),
  ])
  t.deepEqual(errors, [])
  t.is((await machine.run('id -Gn shop')).stdout.toString(), 'shop adm uploads\n')
})

test('reports the mistakes of all roles in one run, and accepts a mode as Ansible writes it', async (t) => {
  const role = (mode: string) => () => [directory('/srv/shared', { mode })]
  const { events } = await toyRun(
    [toyHost(t)],
    { first: role('9'), second: role('02775'), third: role('12775') },
    { check: true },
  )
  const error = events.find((event) => event.event === 'error')?.error
  t.deepEqual(`${error?.message}${error?.detail}`.match(/mode "\d+"/g), ['mode "9"', 'mode "12775"'])
  t.is(role('02775')()[0]?.want.mode, '2775')
})

needs('root')('reloads before a wait between two files of a later role', async (t) => {
  const { at, converge, conf } = webHost(t)
  const sites = directory(at('conf'))
  const web = [sites, service('web', { running: true, reloadOn: [sites] })]
  const answers = ready('blog answers', { check: `grep blog ${at('log')}`, within: '1s' })
  t.deepEqual(await converge({ web, sites: [conf('blog'), answers, conf('wiki')] }), [
    'restart',
    'reload blog1',
    'reload blog1 wiki1',
  ])
})

needs('root')('starts a unit after the later role that corrects a rejected file', async (t) => {
  const { at, converge, conf } = webHost(t)
  const sites = directory(at('conf'))
  const web = [sites, service('web', { running: true, reloadOn: [sites], validate: `! grep -r blog0 ${at('conf')}` })]
  writeFileSync(at('conf/blog'), 'blog0')
  t.deepEqual(await converge({ web, blog: [conf('blog')] }), ['restart blog1'])
})

needs('root')('names the later role that corrects a rejected file when the earlier role waits', async (t) => {
  const { at, run, converge, conf } = webHost(t)
  const sites = directory(at('conf'))
  const web = [sites, service('web', { running: true, reloadOn: [sites], validate: `! grep -r blog0 ${at('conf')}` })]
  const roles = { web: [...web, ready('web answers', { check: 'true', within: '1s' })], blog: [conf('blog')] }
  writeFileSync(at('conf/blog'), 'blog0')
  t.regex((await run(roles)).events.find((event) => event.event === 'error')?.error.hint ?? '', /--roles blog$/)
  await converge(roles, ['blog'])
  t.deepEqual(await converge(roles), ['restart blog1'])
})

for (const input of ['file', 'directory'])
  for (const declaring of ['both roles', 'the first role'])
    needs('root')(`a command of ${declaring} follows a ${input} that two roles write to`, async (t) => {
      const { at, converge, conf } = webHost(t)
      const sites = directory(at('conf'))
      const role = (name: string, version: number, hasCommand: boolean) => {
        const entry = line(at('conf/all'), { line: `${name}${version}`, match: new RegExp(name), create: true })
        const run = `echo $(grep -h . ${at('conf')}/*) >>${at('log')}`
        const index = command('index', { run, on: [input === 'file' ? entry : sites] })
        const other = note(at(name), 'other')
        return [sites, other, input === 'file' ? entry : conf(name, version), ...(hasCommand ? [index] : [])]
      }
      const roles = (blog: number, wiki: number) => ({
        blog: role('blog', blog, true),
        wiki: role('wiki', wiki, declaring === 'both roles'),
      })
      t.deepEqual(await converge(roles(1, 1)), ['blog1', 'blog1 wiki1'])
      rmSync(at('wiki'))
      t.deepEqual(await converge(roles(2, 1)), ['blog2 wiki1'])
      t.deepEqual(await converge(roles(2, 2), ['wiki']), ['blog2 wiki2'])
      t.deepEqual(await converge(roles(2, 2)), [])
    })

test('names the two roles that contradict each other among several that declare a thing', async (t) => {
  const setting = (merge: Record<string, number>) => () => [json('/etc/a.json', { merge })]
  const roles = { other: setting({ a: 1 }), blog: setting({ b: 1 }), wiki: setting({ b: 2 }) }
  t.regex((await toyRun([toyHost(t)], roles)).errors.join(), /role blog.*role wiki.*contradict each other/)
})
