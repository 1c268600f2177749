import { readFileSync, writeFileSync } from 'node:fs'
import test from 'ava'
import { command, ini, Secret } from '../../../../src/core/index.ts'
import type { IniOptions } from '../../../../src/core/resources/files/ini.ts'
import { parseIni } from '../../../../src/core/resources/files/ini-script.ts'
import { toyRun } from '../../converge/toy.ts'
import { applyOnce, differences, law, sandbox } from '../law.ts'
import { garbageTable, wrongTable } from '../tables.ts'
import { wholeRuns } from '../whole-run.ts'

/** The options are added to those that set `k` of `[s]` to 2. */
const EDITS: readonly (readonly [title: string, before: string, after: string, options?: IniOptions])[] = [
  ['changes a key only in its section', '[s]\nk = 1\n[db]\nk = 1\n', '[s]\nk = 2\n[db]\nk = 1\n'],
  ['keeps a byte order mark and CRLF', '\ufeff[ s ] ; ours\r\nkk=1', '\ufeff[ s ] ; ours\r\nkk=1\r\nk=2\r\n'],
  ['keeps line ends of CR alone', '[s]\rk = 1\rz = 1\r', '[s]\rk = 2\rz = 1\r'],
  ['adds a key after its example', '[s]\n;k = 0\na = 1\n', '[s]\n;k = 0\nk = 2\na = 1\n'],
  ['adds a key before an include', '[s]\n\n!includedir /x\n', '[s]\nk = 2\n\n!includedir /x\n'],
  ['compares numbers as text', '[s]\nk: 2.0\n', '[s]\nk: 2\n'],
  ['removes a second line of the key', '[s]\nk=2\nk=1\n', '[s]\nk=2\n'],
  ['replaces an indented value', '[s]\nk = a\n  b[x=1]\nz = 1\n', '[s]\nk = 2\nz = 1\n'],
  ['replaces a continued value', '[s]\nk=a \\\nb=1\nz=1\n', '[s]\nk=2\nz=1\n'],
  ['replaces a quoted value', '[s]\nk = "a\n\n[b]\nc"\nz = 1\n', '[s]\nk = 2\nz = 1\n'],
  ['keeps the lines after a lone quote', '[s]\nk = "\nz = "a"\n', '[s]\nk = 2\nz = "a"\n'],
  ['keeps indented settings', '[s]\nk = 1\n   k:model = x\n', '[s]\nk = 2\n   k:model = x\n', { exactKeys: true }],
  ['adds an empty section', 'a=1\n', 'a=1\n\n[s]\n', { settings: {} }],
  [
    'removes other keys with exclusive',
    '[s]\n# ours\na=1\n[t]\na=1\n',
    '[s]\n# ours\nk=2\n[t]\na=1\n',
    { exclusive: true },
  ],
  ['adds a value with keepOthers', '[s]\nk=1\n', '[s]\nk=1\nk=2\n', { keepOthers: true }],
  ['repeats a key for a list', '[s]\nk=1\n', '[s]\nk=\nk=a\n', { settings: { k: ['', 'a'] } }],
  [
    'chooses a section with where',
    '[s]\nid=a=\nk=1\n[s]\nid=b\nk=1\n',
    '[s]\nid=a=\nk=2\n[s]\nid=b\nk=1\n',
    { where: { id: 'a=' } },
  ],
]

for (const [title, before, after, options] of EDITS)
  test(title, async (t) => {
    const path = `${sandbox(t)}/app.ini`
    writeFileSync(path, before)
    const resource = ini(path, { section: 's', settings: { k: 2 }, ...options })
    t.not((await differences(resource)).length, 0)
    t.is((await applyOnce(resource)).stderr, '')
    t.is(readFileSync(path, 'utf8'), after)
    t.deepEqual(await differences(resource), [])
  })

test('writes hostile text as it is', async (t) => {
  const [root, text] = [sandbox(t), `$(x) '"\\n&%s.*☃`]
  await law(t, root, ini(`${root}/a=\n${text}`, { section: text, settings: { [text]: text }, create: true }))
  t.is(readFileSync(`${root}/a=\n${text}`, 'utf8'), `[${text}]\n${text} = ${text}\n`)
})

test('rejects a repeated section, also when the same run brings the file', async (t) => {
  const { at, errors, shell } = wholeRuns(t)
  const peer = ini(`${at}/wg`, { section: 'Peer', settings: { k: 2 } })
  const bringing = command('package', { run: `printf '[Peer]\\n[Peer]\\n' >${at}/wg`, unless: `test -e ${at}/wg` })
  t.regex(await errors(bringing, peer), /this section several times/)
  t.regex(await errors(peer), /this section several times/)
  t.is(await shell('cat wg'), '[Peer]\n[Peer]')
})

test('shows neither the old nor the new value of a secret', async (t) => {
  const { at, converge, shell } = wholeRuns(t)
  await shell('echo key = old sesame >app.ini; chmod 0600 app.ini')
  const plan = await converge(ini(`${at}/app.ini`, { settings: { key: Secret.of('key', 'new sesame') } }))
  t.regex(plan.join(), /^ini: secret, mark \w+ → key = secret, mark \w+$/)
})

wrongTable([
  [() => ini('/a', {}), /it needs "section"/],
  [() => ini('/a', { section: '[PHP]' }), /without its brackets/],
  [() => ini('/a', { settings: { a: 1, A: 2 }, ignoreCase: true }), /given twice/],
  [() => ini('/a', { settings: { 'a=b': 1 } }), /is not a key/],
  [() => ini('/a', { settings: { a: 'x\n[admin]' } }), /the value of a must be/],
  [() => ini('/a', { settings: { a: undefined as never } }), /the value of a must be/],
  [() => ini('/a', { section: 's', settings: { a: 1 }, absent: true }), /set it to null/],
])

garbageTable('ini', parseIni, ['644\nwelcome\n'])

const OTHER_FORMS: readonly (readonly [text: string, refusal: RegExp, options?: IniOptions])[] = [
  ['[s]\nMAX_AGE = 1\n', /^line 2 has max_age in another case.*ignoreCase/],
  ['[S]\nmax_age = 1\n', /^line 1 has \[s\] in another case/],
  ['[s]\nmax-age = 1\n', /with other dashes/],
  ['[s]\n"max_age" = 1\n', /with other dashes/],
  ['[s]\nmax_age 1\n', /without "="/],
  ['[s]\na = 1\rmax_age = 1\n', /after a lone CR/],
  ['[s]\nmax_age = "open\n[t]\nsize = 5"\n', /^line 4 has a quote that may end the value of max_age/],
  ['[s]\na = "open\n[t]\n; 5"\n', /^line 4 has a quote/, { section: 's', absent: true, exactKeys: true }],
  ['a = "open\nsize = 5"\n', /may end the value of another key,/, { settings: { b: 1 }, exclusive: true }],
  ['max_age = 1\n', /outside of any section/],
  ['export PORT=1\n', /after "export"/, { settings: { PORT: null } }],
  ['[s]\nport = 1\n', /in a section/, { settings: { port: 2 } }],
  ['[s]\n# MAX_AGE = 1\nmax_age of logs = 1\n[t]\nMAX_AGE = 1\n', /^$/],
  ['[s]\nmax_age = 1\n  more = 1\n', /^line 3 .*may continue the value of max_age/],
  ['[s]\nmax_age = 2\n  more = 1\n', /^$/],
  ['[s]\nMAX_AGE = 1\n', /^$/, { section: 's', settings: { max_age: 2 }, exactKeys: true }],
  ['PORT=1\nport=2\n', /^$/, { settings: { port: 2, PORT: null } }],
  ['PORT=1\nport=2\n', /in a second spelling/, { settings: { port: 2 }, ignoreCase: true }],
  ['export PORT=1\n', /^$/, { settings: { 'export PORT': 2 } }],
  ['NO_PROXY=a\nno_proxy=a\n', /^$/, { settings: { NO_PROXY: 'b', no_proxy: 'b' } }],
]

test('rejects a file that has a key or section in another form', async (t) => {
  const path = `${sandbox(t)}/app.ini`
  for (const [text, refusal, options = { section: 's', settings: { max_age: 2 } }] of OTHER_FORMS) {
    writeFileSync(path, text)
    const error = await differences(ini(path, options)).then(
      () => '',
      ({ message, details }) => `${message}: ${details.hint}`,
    )
    t.regex(error, refusal, text)
    if (error === '') continue
    // as for a file that the plan could not see
    t.not((await applyOnce(ini(path, options))).code, 0, text)
    t.is(readFileSync(path, 'utf8'), text)
  }
})

test('removes no further lines after an earlier edit has changed which quote ends a value', async (t) => {
  const { at, shell, errors } = wholeRuns(t)
  const text = '[a]\nt="open\n[keep]\nimportant=1\n[b]\nname="x"\nsize=5"'
  writeFileSync(`${at}/app.ini`, text)
  const edit = (section: string, settings: Readonly<Record<string, string | null>>) =>
    ini(`${at}/app.ini`, { section, settings })
  const error = await errors(edit('b', { name: null }), edit('a', { t: 'fixed' }))
  t.regex(await shell('cat app.ini'), /\[keep\]\nimportant=1\n\[b\]/)
  t.regex(error, /in another form|has a quote/)
})

test('plans the lines that it writes, and a shell can read a new .env', async (t) => {
  const { at, shell, converge } = wholeRuns(t)
  await shell('echo PORT=1 >old')
  const edits = ['old', '.env'].map((name) => ini(`${at}/${name}`, { settings: { PORT: 2, A: 3 }, create: true }))
  const planned = (await converge(...edits)).map((change) => change.split(' → ')[1])
  t.deepEqual(planned, ['PORT=2', 'A=3', 'PORT=2 ⏎ A=3'])
  t.is(await shell('. ./.env; echo $PORT; cat old'), '2\nPORT=2\nA=3')
})

test('needs no second approval when an earlier role decides the separator', async (t) => {
  const { at, host, shell } = wholeRuns(t)
  await shell(': >app')
  const first = () => [ini(`${at}/app`, { settings: { a: 1 }, separator: '=' })]
  t.deepEqual((await toyRun([host], { first, second: () => [ini(`${at}/app`, { settings: { b: 1 } })] })).errors, [])
})
