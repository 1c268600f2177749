import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { authorizedKey, line, Secret } from '../../../core/index.ts'
import type { LineOptions } from '../../../core/resources/files/line.ts'
import { applyOnce, differences, HOSTILE, law, sandbox } from '../law.ts'
import { privateHost } from '../private-host.ts'
import { sh } from '../sh.ts'
import { show, wrongTable } from '../tables.ts'

const CASES: readonly [title: string, options: LineOptions, before: string, after: string][] = [
  [
    'replaces the last match',
    { match: /^#?Port\s/, line: 'Port 2' },
    '#Port 22\nx\nPort 1\ny\n',
    '#Port 22\nx\nPort 2\ny\n',
  ],
  ['appends', { line: 'b' }, 'a\n', 'a\nb\n'],
  ['appends to a last line without its end', { line: 'b' }, 'a', 'a\nb\n'],
  ['fills an empty file', { line: 'b' }, '', 'b\n'],
  ['adds a line once that its pattern does not match', { match: /^x/, line: 'b' }, 'x1\nx2\n', 'x1\nb\n'],
  ['inserts after', { line: 'b', after: /^\[a\]/ }, '[a]\n[c]\n', '[a]\nb\n[c]\n'],
  ['inserts before', { line: 'b', before: /^EXIT/i }, 'exit 0\n', 'b\nexit 0\n'],
  ['removes every match', { match: /\d/, absent: true }, '1\na\n2\n', 'a\n'],
  ['keeps other bytes', { match: /^a/, line: 'a=2' }, '\xff\0\r\na=1\r\n\xfe', '\xff\0\r\na=2\n\xfe'],
  ...HOSTILE.filter((text) => !/[\r\n]/.test(text)).map((text): [string, LineOptions, string, string] => [
    `writes ${text}`,
    { line: text },
    'x\n',
    `x\n${Buffer.from(text).toString('latin1')}\n`,
  ]),
]
for (const [title, options, before, after] of CASES)
  test(`law: ${title}`, async (t) => {
    const at = sandbox(t)
    writeFileSync(join(at, "it's"), before, 'latin1')
    t.is((await law(t, at, line(join(at, "it's"), options))).length, 1)
    t.is(readFileSync(join(at, "it's"), 'latin1'), after)
  })

test('shows the old and the new line, unless one may be secret', async (t) => {
  const [open = '', shut = ''] = ['open', 'shut'].map((name) => join(sandbox(t), name))
  writeFileSync(open, 'a=1\r\n', { mode: 0o644 })
  writeFileSync(shut, 'a=1\n', { mode: 0o600 })
  const shown = async (path: string, text: string | Secret) =>
    (await differences(line(path, { match: /^a=/, line: text }))).map(show).join()
  t.deepEqual([await shown(open, 'a=2'), await shown(open, 'a=1')], ['line: a=1 → a=2', ''])
  t.regex(await shown(shut, 'a=2'), /^line: secret, mark \w+ → a=2$/)
  t.notRegex(await shown(open, Secret.of('a', 'a=2')), /a=/)
})

test('changes nothing if the file is missing or the validator rejects it', async (t) => {
  const path = join(sandbox(t), 'x')
  t.regex((await applyOnce(line(path, { line: 'a' }))).stderr, /the file does not exist/)
  t.is((await applyOnce(line(path, { line: 'a', create: true }))).code, 0)
  const env = { CARAVAN_RUN_DIRECTORY: sandbox(t) }
  t.regex((await applyOnce(line(path, { line: 'b', validate: '! grep b "$1"' }), { env })).stderr, /validator rejects/)
  t.is(readFileSync(path, 'utf8'), 'a\n')
})

const KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl'

test("authorizedKey: keeps one line of a key in the user's own file, beside other keys", async (t) => {
  const world = await privateHost(t)
  if (world === undefined) return
  const run = async (script: string) => (await sh(script, world.options)).stdout
  await run('useradd -m -d /var/ada ada')
  await law(t, world, authorizedKey('ada', `${KEY} ada@laptop\n`))
  t.is(await run("cd /var/ada; stat -c '%U %a' .ssh .ssh/*"), 'ada 700\nada 600\n')
  await run(`printf '%s\\n' other '${KEY}' >>/var/ada/.ssh/authorized_keys`)
  await law(t, world, authorizedKey('ada', `no-pty ${KEY}`))
  t.is(await run('cat /var/ada/.ssh/*'), `other\nno-pty ${KEY}\n`)
  await law(t, world, authorizedKey('ada', KEY, { absent: true }))
  t.is(await run('cat /var/ada/.ssh/*'), 'other\n')
})

wrongTable([
  [() => line('/a', {}), /needs "line"/],
  [() => line('/a', { line: 'a\nb' }), /use block/],
  [() => line('/a', { line: 'a', match: '^a' as never }), /must be a regular expression/],
  [() => line('/a', { line: Secret.of('s', 'abcd') }), /needs a "match"/],
  [() => authorizedKey('ada', 'files/ci.pub'), /is the name of a file/],
])
