import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, writeFileSync } from 'node:fs'
import type { ExecutionContext } from 'ava'
import { declare, type Resource } from '../../../../src/core/declare/resource.ts'
import * as c from '../../../../src/core/index.ts'
import { fileNeeds } from '../../../programs/needs.ts'
import { noteType, toyHost, toyRun } from '../toy.ts'
import { inDirectory, program, undosIn } from './toy-program.ts'

const test = fileNeeds('root')

const BEFORE = `chmod 755 .; mkdir -p etc/sub etc/tree/old source/new; cd etc
printf '[a]\\nkey = 1\\n' >conf; echo '{"a":1}' >json; echo 'password=sesame' >env; ln -s conf link; chmod 640 conf
echo 1 >tree/old/file; echo 1 >tree/kept; echo 2 >../source/kept; echo 2 >../source/new/file`

const SNAPSHOT = `find . -printf '%p %y %m %u:%g %l\\n' | sort; grep -r '' . | sort`

const host = (t: ExecutionContext, owner = 'root') => {
  const toy = toyHost(t)
  inDirectory(toy.dir, `${BEFORE}; chown -hR ${owner} .`)
  const etc = `${toy.dir}/etc`
  const run = (resources: readonly Resource[]) => toyRun([toy], { app: () => resources }, { undoes: true })
  return { toy, dir: toy.dir, etc, run, before: inDirectory(etc, SNAPSHOT) }
}

const INPUTS: Readonly<Record<string, (etc: string, owner: string) => readonly Resource[]>> = {
  file: (etc, owner) => ['conf', "new $(x) 'file\\n"].map((name) => c.file(`${etc}/${name}`, { content: '2', owner })),
  line: (etc) => [c.line(`${etc}/link`, { line: 'more' }), c.line(`${etc}/env`, { line: 'more' })],
  block: (etc) => [c.block(`${etc}/conf`, { name: 'ours', content: 'more\n' })],
  ini: (etc) => [c.ini(`${etc}/conf`, { section: 'a', settings: { key: '2' } })],
  json: (etc, owner) => [c.json(`${etc}/json`, { merge: { a: 2 }, owner })],
  symlink: (etc, owner) => ['link', 'new'].map((name) => c.symlink(`${etc}/${name}`, 'sub', { owner })),
  absent: (etc) => ['conf', 'link', 'sub'].map((name) => c.absent(`${etc}/${name}`)),
  directory: (etc, owner) => ['sub', 'new'].map((name) => c.directory(`${etc}/${name}`, { mode: '2750', owner })),
  permissions: (etc) => [c.permissions(`${etc}/conf`, { mode: '0600', group: 'adm' })],
  tree: (etc, owner) => [c.tree(`${etc}/tree`, { source: `${etc}/../source`, exclusive: true, owner })],
}

for (const [type, inputs] of Object.entries(INPUTS))
  for (const owner of ['root', 'daemon'])
    test(`the fifth law: after an undo of ${type}, a directory of ${owner} is as before`, async (t) => {
      const { dir, etc, run, before } = host(t, owner)
      const ran = await run(program(dir, inputs(etc, owner), `cp -a ${etc} ${dir}/changed; false`))
      t.like(undosIn(ran), [{ end: 'working' }], `${ran.errors} ${undosIn(ran)[0]?.message}`)
      t.not(inDirectory(`${dir}/changed`, SNAPSHOT), before)
      for (const place of ['etc', 'loaded']) t.is(inDirectory(`${dir}/${place}`, SNAPSHOT), before)
      t.deepEqual([ran.exit, readdirSync(`${dir}/lib/undo`)], [1, []])
    })

test("undoes the changes on both sides of a type's own dead-man switch, as that of an exclusive key", async (t) => {
  const { dir, etc, run, before } = host(t)
  writeFileSync(`${dir}/bin/systemd-run`, '#!/bin/sh\ncase $* in *--on-active*) ;; *) exit 1 ;; esac\n')
  const deadMan = { name: 'toy', save: ':', restore: ':' }
  const key = declare({ ...noteType, effect: 'none', guards: { deadMan: () => deadMan } }, `${dir}/key`, { text: '1' })
  const [first, second] = [c.file(`${etc}/conf`, { content: '2' }), c.file(`${etc}/env`, { content: '2' })]
  const ran = await run(program(dir, [first, key, second], 'false'))
  t.is(inDirectory(etc, SNAPSHOT), before)
  t.like(undosIn(ran), [{ end: 'working' }])
})

test('keeps the rejected file for root, and no copy after a good change', async (t) => {
  const { dir, etc, run } = host(t)
  await run(program(dir, [c.file(`${etc}/conf`, { content: 'bad' })], 'false'))
  t.is(inDirectory(dir, `cat lib/rejected/*${etc}/conf; stat -c ' %a' lib/rejected`), 'bad 700\n')
  t.is((await run(program(dir, [c.file(`${etc}/conf`, { content: 'good' })]))).exit, 0)
  t.is(inDirectory(dir, 'find lib/undo -type f; ls lib | grep rejected || :'), '')
})

test('puts back a file that was edited since, and keeps the edit among the rejected files', async (t) => {
  const { dir, etc, run, before } = host(t)
  const ran = await run(program(dir, [c.file(`${etc}/conf`, { content: '2' })], `echo theirs >${etc}/conf; false`))
  t.regex(undosIn(ran)[0]?.message ?? '', /edited after the change, and are among the rejected files: .*conf$/m)
  t.is(inDirectory(etc, SNAPSHOT), before)
  t.is(inDirectory(dir, `cat lib/rejected/*${etc}/conf`), 'theirs\n')
})

test('leaves a new file that was written to since', async (t) => {
  const { dir, etc, run } = host(t)
  const ran = await run(program(dir, [c.file(`${etc}/new`, { content: '' })], `echo rows >${etc}/new; false`))
  t.regex(undosIn(ran)[0]?.message ?? '', /stay, because they were written to after the change: .*new$/m)
  t.is(inDirectory(etc, 'cat new'), 'rows\n')
})

test('removes the parents that a new directory has brought', async (t) => {
  const { dir, etc, run, before } = host(t)
  await run(program(dir, [c.directory(`${etc}/a/b/c`, { parents: true })], 'false'))
  t.is(inDirectory(etc, SNAPSHOT), before)
})

test('undoes a change below a directory in which a program keeps creating files', async (t) => {
  const { dir, etc, run, before } = host(t)
  const script = "console.log(); for (;;) { fs.mkdirSync('busy'); fs.rmdirSync('busy') }"
  const writer = spawn(process.execPath, ['-e', script], { cwd: `${etc}/sub` })
  t.teardown(() => void writer.kill())
  await once(writer.stdout, 'data')
  // each of them saves its parent, which changes during only some of the saves
  const below = Array.from({ length: 20 }, (_, name) => c.directory(`${etc}/sub/${name}`, { parents: true }))
  await run(program(dir, below, 'false'))
  writer.kill()
  await once(writer, 'close')
  t.is(inDirectory(etc, `rm -df sub/busy; ${SNAPSHOT}`), before)
})

test('warns in the plan of a change that was undone, but not of its correction', async (t) => {
  const { dir, etc, run } = host(t)
  const warns = async (content: string) =>
    /was undone at/.test(
      JSON.stringify((await run(program(dir, [c.file(`${etc}/conf`, { content })], 'false'))).events),
    )
  t.deepEqual([await warns('bad'), await warns('bad'), await warns('other')], [false, true, false])
})

test('deletes the rejected files when a secret changes, also in a procedure without checks', async (t) => {
  const { dir, etc, run, toy } = host(t)
  await run(program(dir, [c.file(`${etc}/env`, { content: 'password=sesame port=x' })], 'false'))
  await toyRun([toy], { app: () => [c.file(`${etc}/env`, { content: c.Secret.of('password', 'rotated') })] })
  t.is(inDirectory(dir, 'grep -rl sesame lib || :'), '')
})

test('undoes a file that has got a new secret', async (t) => {
  const { dir, etc, run, before } = host(t)
  const content = c.Secret.of('env', 'port=x\npassword=rotated\n', [c.Secret.of('password', 'rotated')])
  t.like(undosIn(await run(program(dir, [c.file(`${etc}/env`, { content })], 'false'))), [{ end: 'working' }])
  t.is(inDirectory(etc, SNAPSHOT), before)
})

test('lists a new directory that a program has filled as staying, and not as undone', async (t) => {
  const { dir, etc, run } = host(t)
  const inputs = [c.directory(`${etc}/data`), c.file(`${etc}/conf`, { content: '2' })]
  const [undo] = undosIn(await run(program(dir, inputs, `touch ${etc}/data/rows; false`)))
  t.regex(undo?.message ?? '', /^undone: file \S*conf\nthese changes stay: directory \S*data$/m)
})

test('removes a new file that two changes have written', async (t) => {
  const { dir, etc, run, before } = host(t)
  const lines = ['a', 'b'].map((line) => c.line(`${etc}/new`, { line, create: true }))
  await run(program(dir, lines, 'false'))
  t.is(inDirectory(etc, SNAPSHOT), before)
})

test('names no former files if it could not copy them', async (t) => {
  const { dir, etc, run } = host(t)
  inDirectory(dir, `printf '#!/bin/sh\nexit 2' >bin/tar; chmod +x bin/tar`)
  const [undo] = undosIn(await run(program(dir, [c.file(`${etc}/conf`, { content: '2' })], 'false')))
  t.regex(undo?.message ?? '', /^not undone, because .* could not be saved/)
  t.notRegex(undo?.message ?? '', /the former files/)
})

test('reports a program that does not recover', async (t) => {
  const { dir, etc, run } = host(t)
  inDirectory(dir, `echo 'echo no start; exit 1' >in-recovery`)
  const ran = await run(program(dir, [c.file(`${etc}/conf`, { content: '2' })], 'false'))
  t.like(undosIn(ran), [{ end: 'broken' }])
  t.regex(undosIn(ran)[0]?.message ?? '', /^undone, and still broken: no start$/m)
})

test('finishes an undo that was cut off, even when nothing else differs', async (t) => {
  const { dir, etc, run, before } = host(t)
  inDirectory(dir, `echo 'cp -a ${dir}/lib/undo ${dir}/at-cut; exit 1' >in-recovery`)
  await run(program(dir, [c.file(`${etc}/conf`, { content: '2' })], 'false'))
  inDirectory(dir, 'rm in-recovery; mv at-cut/* lib/undo')
  t.is((await run(program(dir, []))).exit, 0)
  t.is(inDirectory(`${dir}/loaded`, SNAPSHOT), before)
  t.deepEqual(readdirSync(`${dir}/lib/undo`), [])
})

test('keeps the copy of a file that cannot go back, and puts it back in the next run', async (t) => {
  const { dir, etc, run, before } = host(t)
  const fullDisk = `printf '#!/bin/sh\\necho tar: No space left >&2; exit 2' >${dir}/bin/tar; chmod +x ${dir}/bin/tar`
  const ran = await run(program(dir, [c.file(`${etc}/conf`, { content: '2' })], `${fullDisk}; false`))
  t.regex(undosIn(ran)[0]?.message ?? '', /^not undone, because a file could not be put back.*No space left/)
  inDirectory(dir, 'rm bin/tar')
  t.is((await run(program(dir, []))).exit, 0)
  t.is(inDirectory(etc, SNAPSHOT), before)
})
