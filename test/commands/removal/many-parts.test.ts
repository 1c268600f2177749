import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { block, ini, json, line, type Resource } from '../../../src/core/index.ts'
import { partKind } from '../../../src/core/resources/files/parts.ts'
import { fragment } from '../../core/resources/sh.ts'
import { project } from './project.ts'

const NAMES = Array.from({ length: 12 }, (_, index) => `name${index + 10}`)

const PARTS: Readonly<Record<string, (path: string, name: string) => Resource>> = {
  lines: (path, name) => line(path, { line: name }),
  blocks: (path, name) => block(path, { name, content: name }),
  keys: (path, name) => ini(path, { settings: { [name]: name } }),
  sections: (path, name) => ini(path, { section: name, settings: { key: name } }),
  peers: (path, name) => ini(path, { section: 'Peer', where: { PublicKey: `${name}=` }, settings: { Address: name } }),
}

for (const [kind, declare] of Object.entries(PARTS))
  test(`notes and removes many ${kind} of a file together, and keeps one that was there`, async (t) => {
    const { run, at, toy } = project(t)
    const [path, [found = '', ...own]] = [at('conf'), NAMES]
    writeFileSync(path, '# start\n')
    await project(t).run({ web: [declare(path, found)] })
    const before = readFileSync(path, 'utf8')
    t.like(await run({ web: NAMES.map((name) => declare(path, name)) }), { exit: 0 })
    t.true((toy.scripts.join('\n').match(/^print_missing_parts /gm)?.length ?? 0) <= 1)
    t.true(own.every((name) => readFileSync(path, 'utf8').includes(name)))
    const start = toy.scripts.length
    t.like(await run({ web: [] }), { exit: 0, errors: [] })
    t.is(readFileSync(path, 'utf8'), before)
    const rewrites = toy.scripts.slice(start).flatMap((script) => script.match(/^write_step /gm) ?? [])
    t.is(rewrites.length, ['sections', 'peers'].includes(kind) ? 2 : 1)
  })

for (const [kind, finder, parts] of [
  ['line', 'find_own_line', 'lines'],
  ['ini key', 'find_own_setting', 'peers'],
] as const)
  test(`computes each checksum once when it looks for many dropped ${parts}`, async (t) => {
    const { run, at } = project(t)
    const path = at('conf')
    writeFileSync(path, '')
    const web = NAMES.flatMap((name) => PARTS[parts]?.(path, name) ?? [])
    await run({ web })
    const { removal } = partKind(kind, finder)
    const things = web.flatMap(({ type, id, want }) => type.things?.(id, want) ?? []).filter((one) => one.kind === kind)
    const removals = things.flatMap(
      ({ id, trace = '' }) => removal?.({ kind, id, path, role: 'web', keys: ['0'], traces: [trace] }, []) ?? [],
    )
    writeFileSync(at('sha256sum'), `#!/bin/sh\necho >>${at('sums')}\nexec /usr/bin/sha256sum`, { mode: 0o755 })
    const counting = `PATH=${at('.')}:$PATH`
    t.like(await fragment(`${counting}\n${removals[0]?.type.probe(removals)}`), { code: 0 })
    t.is(readFileSync(at('sums')).length, NAMES.length * (parts === 'peers' ? 2 : 1))
  })

test('leaves no empty line at the start of a file whose first sections go', async (t) => {
  const { run, at } = project(t)
  const web = NAMES.map((section) => ini(at('conf'), { section, settings: { key: 1 }, create: true }))
  await run({ web })
  await run({ web: web.slice(-1) })
  t.is(readFileSync(at('conf'), 'utf8'), `[${NAMES.at(-1)}]\nkey = 1\n`)
})

test('removes many json keys with the round trips of one, and keeps an object with a foreign key', async (t) => {
  const removing = async (names: readonly string[]) => {
    const { run, at } = project(t)
    const merge = Object.fromEntries(['shared', ...names].map((name) => [name, { key: name }]))
    writeFileSync(at('conf'), '{}')
    await run({ web: [json(at('conf'), { merge })] })
    writeFileSync(at('conf'), JSON.stringify({ ...merge, shared: { key: 'shared', foreign: 1 } }))
    const { exit, roundTrips } = await run({ web: [] })
    t.deepEqual([exit, JSON.parse(readFileSync(at('conf'), 'utf8'))], [0, { shared: { foreign: 1 } }])
    return roundTrips
  }
  t.is(await removing(NAMES), await removing(['one']))
})

test('puts no checksum of a dropped part into the arguments of a program', async (t) => {
  const { run, at, toy } = project(t)
  const path = at('conf')
  writeFileSync(path, '')
  await run({ web: Object.values(PARTS).map((declare, index) => declare(path, `name${index}`)) })
  const logging = `#!/bin/sh\ncat /proc/$PPID/cmdline >>${at('commands')}\nexec /usr/bin/sha256sum "$@"`
  mkdirSync(join(toy.dir, 'bin'), { recursive: true })
  writeFileSync(join(toy.dir, 'bin/sha256sum'), logging, { mode: 0o755 })
  t.like(await run({ web: [] }), { exit: 0, errors: [] })
  t.regex(readFileSync(at('commands'), 'utf8'), /sha256sum/)
  t.notRegex(readFileSync(at('commands'), 'utf8'), /[0-9a-f]{32}/)
})
