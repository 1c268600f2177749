import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import type { Resource } from '../../../src/core/declare/resource.ts'
import { command, directory, file, service, symlink, tree } from '../../../src/core/index.ts'
import { systemctlIn } from '../../stand-ins/systemctl.ts'
import { myName as owner } from '../resources/law.ts'
import { planned, toyHost, toyRun } from './toy.ts'

type Reader = (enabled: Resource, read: string) => Resource

const READERS: Readonly<Record<string, Reader>> = {
  service: (enabled) => service('toy', { running: true, reloadOn: [enabled] }),
  command: (enabled, read) => command('read', { run: read, on: [enabled] }),
}

/** The role `site` declares two files, and the link to one of them is the host's own. */
const hostWith = (t: ExecutionContext, reader: Reader) => {
  const host = toyHost(t)
  const at = (name: string) => join(host.dir, name)
  const read = `cat ${at('enabled')}/* >>${at('seen')} 2>/dev/null || :`
  systemctlIn(at('bin'), { 'toy.service': { restart: read, reload: read } })
  mkdirSync(at('enabled'))
  writeFileSync(at('linked'), 'old ')
  const runWith = async (site: readonly Resource[], first: readonly Resource[] = []) => {
    let repeats = 0
    writeFileSync(at('seen'), '')
    const roles = {
      server: () => [...first, directory(at('enabled')), reader(directory(at('enabled')), read)],
      site: () => site,
    }
    const ran = await toyRun([host], roles, { repeat: () => repeats++ })
    t.deepEqual(ran.errors, [])
    return { seen: readFileSync(at('seen'), 'utf8'), repeats, planned: planned(ran) }
  }
  const run = (linked: string, other: string, first?: readonly Resource[]) =>
    runWith([file(at('linked'), { content: linked }), file(at('other'), { content: other })], first)
  return { at, link: at('enabled/default'), run, runWith }
}

for (const [name, reader] of Object.entries(READERS)) {
  test(`a ${name} follows a later role's file through a link that no role declares`, async (t) => {
    const { link, run } = hostWith(t, reader)
    symlinkSync('../linked', link)
    t.like(await run('one', 'a'), { seen: 'old one', repeats: 0 })
    t.like(await run('two', 'a'), { seen: 'two', repeats: 0 })
    t.like(await run('two', 'b'), { seen: '', repeats: 0 })
    t.deepEqual((await run('two', 'b')).planned, [])
    rmSync(link)
    await run('two', 'b')
    t.deepEqual((await run('two', 'b')).planned, [])
  })

  test(`a ${name} follows a file behind two links`, async (t) => {
    const { at, link, run } = hostWith(t, reader)
    symlinkSync('linked', at('hop'))
    symlinkSync('../hop', link)
    await run('one', 'a')
    t.like(await run('two', 'a'), { seen: 'two', repeats: 0 })
  })

  test(`a ${name} follows a declared link on the way to the target`, async (t) => {
    const { at, link, runWith } = hostWith(t, reader)
    for (const [release, text] of Object.entries({ a: 'one', b: 'two', c: 'two' })) {
      mkdirSync(at(release))
      writeFileSync(at(`${release}/site`), text)
    }
    symlinkSync('../current/site', link)
    const run = (release: string) => runWith([symlink(at('current'), release)])
    await run('a')
    t.like(await run('b'), { seen: 'two', repeats: 0 })
    t.like(await run('c'), { seen: '', repeats: 0 })
  })

  test(`a ${name} follows the one file of a tree to which a link leads`, async (t) => {
    const { at, link, runWith } = hostWith(t, reader)
    symlinkSync('../tree/linked', link)
    const run = (linked: string, other: string) => {
      // a process reads each source once
      const source = at(`${linked}-${other}`)
      mkdirSync(source)
      for (const [file, text] of Object.entries({ linked, other })) writeFileSync(join(source, file), text)
      return runWith([tree(at('tree'), { source, owner })])
    }
    await run('one', 'a')
    t.like(await run('two', 'a'), { seen: 'two', repeats: 0 })
    t.like(await run('two', 'b'), { seen: '', repeats: 0 })
  })

  test(`another run follows if the link in the directory of a ${name} appears during the run`, async (t) => {
    const { link, run } = hostWith(t, reader)
    const install = [command('install', { run: `ln -s ../linked ${link}`, unless: `test -L ${link}` })]
    t.like(await run('one', 'a', install), { seen: 'old ', repeats: 1 })
    t.like(await run('one', 'a', install), { seen: 'one', repeats: 0 })
    t.deepEqual((await run('one', 'a', install)).planned, [])
  })
}
