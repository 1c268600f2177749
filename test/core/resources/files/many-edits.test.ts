import { readFileSync, statSync, writeFileSync } from 'node:fs'
import test from 'ava'
import { batchesOf } from '../../../../src/core/converge/observe/probe-script.ts'
import { block, ini, line, type Resource } from '../../../../src/core/index.ts'
import { hostFunctions } from '../../../../src/core/local/host-script.ts'
import { revealed } from '../../../../src/core/secrets/secret.ts'
import fc from '../../../property.ts'
import { planned, toyHost, toyRun } from '../../converge/toy.ts'
import { applyOnce, sandbox } from '../law.ts'
import { fragment } from '../sh.ts'

const EDITS: Readonly<Record<string, (path: string, key: string) => Resource>> = {
  'a line': (path, key) => line(path, { match: new RegExp(`^${key} ?=`), line: `${key}=new`, occurrence: 'last' }),
  'a line after another': (path, key) => line(path, { line: `${key} follows`, after: /^[ab]/ }),
  'no line': (path, key) => line(path, { match: new RegExp(`^${key}`), absent: true }),
  'a key': (path, key) => ini(path, { section: 's', settings: { [key]: 'new' } }),
  'no key': (path, key) => ini(path, { section: 's', settings: { [key]: null } }),
  'a section': (path, key) => ini(path, { section: key, settings: { [key]: 'new' } }),
  'a block': (path, key) => block(path, { name: key, content: `${key} inside\n`, before: /^\[/ }),
}

const KEYS = [...'abcdef']

const texts = fc
  .tuple(fc.shuffledSubarray(KEYS), fc.constantFrom('\n', '\r\n'), fc.boolean())
  .map(([keys, end, isEnded]) => ['[s]', ...keys.map((key) => `${key} = old`)].join(end) + (isEnded ? end : ''))

/** Two kinds, each for three keys in a row, so that edits are joined. */
const kinds = fc.array(fc.constantFrom(...Object.keys(EDITS)), { minLength: 2, maxLength: 2 })

test('leaves the same file after many edits in one run as after a run for each', async (t) => {
  const property = fc.asyncProperty(texts, kinds, async (text, chosen) => {
    const [host, at] = [toyHost(t), sandbox(t)]
    const editsOf = (path: string) =>
      KEYS.flatMap((key, index) => EDITS[chosen[index < 3 ? 0 : 1] as string]?.(path, key) ?? [])
    const [together, apart] = [`${at}/together`, `${at}/apart`]
    for (const path of [together, apart]) writeFileSync(path, text, { mode: 0o640 })
    t.deepEqual((await toyRun([host], { web: () => editsOf(together) })).errors, [])
    for (const edit of editsOf(apart)) await toyRun([host], { web: () => [edit] })
    t.deepEqual(
      [readFileSync(together, 'utf8'), statSync(together).mode],
      [readFileSync(apart, 'utf8'), statSync(apart).mode],
    )
    t.deepEqual(planned(await toyRun([host], { web: () => editsOf(together) })), [])
  })
  await fc.assert(property, { numRuns: 10 })
})

const iniLines = fc.constantFrom(
  ...['[s]', '[t]', '; [t]', '', 'a = 1', 'b=2', '  c = 1', '; a = 0', '#c=0', 'flag'],
  ...['q = "open', 'close"', 'e = 1 \\', '  more', 'l ='],
)

const iniEdits = fc.record({
  section: fc.constantFrom('s', 't', 'u'),
  settings: fc.dictionary(fc.constantFrom(...'abcqel'), fc.constantFrom(1, '"x', null, ['1', '2']), { maxKeys: 2 }),
  where: fc.constantFrom<Record<string, string>>({}, { id: 'one' }),
  keepOthers: fc.boolean(),
  exclusive: fc.boolean(),
})

test('reads the lines around an ini edit as a new start of awk does', async (t) => {
  const path = `${sandbox(t)}/conf`
  const textAfter = async (lines: readonly string[], groups: readonly (readonly Resource[])[]) => {
    writeFileSync(path, lines.map((text) => `${text}\n`).join(''))
    for (const edits of groups) {
      const made = await edits[0]?.type.batches?.applyAll?.(edits as never)
      const [all] = made as readonly { text: string }[]
      const { code, stderr } = await fragment(`${revealed(all?.text)}`)
      if (code !== 0) return stderr
    }
    return readFileSync(path, 'utf8')
  }
  const cases = [fc.array(iniLines, { maxLength: 14 }), fc.array(iniEdits, { minLength: 2, maxLength: 5 })] as const
  const property = fc.asyncProperty(...cases, async (lines, options) => {
    // a flag keeps each edit from being one that only removes, which would not be joined
    const edits = options.map((own) => ini(path, { ...own, flags: ['flag'], exactKeys: true }))
    const apart = edits.map((edit) => [edit])
    t.is(await textAfter(lines, [edits]), await textAfter(lines, apart))
  })
  await fc.assert(property, { numRuns: 40 })
})

test('observes all keys of an ini file with one start of awk', (t) => {
  const keys = Array.from({ length: 450 }, (_, index) =>
    ini(`/etc/${index % 2}.env`, { settings: { [`K${index}`]: 1 } }),
  )
  t.deepEqual(
    batchesOf(keys).map(({ resources }) => resources.length),
    [450],
  )
})

test('replaces a file once for many lines, and reads it with one probe', async (t) => {
  const [host, at] = [toyHost(t), sandbox(t)]
  const web = () => KEYS.map((key) => line(`${at}/conf`, { line: key, create: true }))
  t.like(await toyRun([host], { web }), { exit: 0, summary: { hosts: { 'node-1': { changed: KEYS.length } } } })
  t.is(readFileSync(`${at}/conf`, 'utf8'), `${KEYS.join('\n')}\n`)
  t.is(host.scripts.join('\n').match(/^write_step /gm)?.length, 1)
  // the probe has a second form for a directory of a user
  t.is(host.scripts.findLast((script) => script.includes('describe_shared'))?.match(/^describe_shared /gm)?.length, 2)
})

for (const kind of ['a line', 'a section', 'a block'])
  test(`starts awk once for all edits of a file, with ${kind} each`, async (t) => {
    const path = `${sandbox(t)}/conf`
    writeFileSync(path, '')
    const edits = KEYS.flatMap((key) => EDITS[kind]?.(path, key) ?? [])
    const made = await edits[0]?.type.batches?.applyAll?.(edits as never)
    const [all] = made as readonly { text: string }[]
    const counting = `awk() { case $* in *ended=*) echo started >&2 ;; esac; command awk "$@"; }`
    t.like(await fragment(`${counting}\n${revealed(all?.text)}`), { code: 0, stderr: 'started\n' })
    t.regex(readFileSync(path, 'utf8'), /a.*f/s)
  })

test('removes ranges that overlap', async (t) => {
  const at = sandbox(t)
  writeFileSync(`${at}/conf`, '1\n2\n3\n4\n5\n')
  const step = hostFunctions('resources/files/edit.sh').call('splice_lines', ':', ':', 'range 0 1 3\nrange 0 3 4')
  t.like(await fragment(`edited=${at}/conf tmp=${at}/new\n${step}`), { code: 0 })
  t.is(readFileSync(`${at}/new`, 'utf8'), '5\n')
})

test('blames only the line whose pattern the host rejects', async (t) => {
  const [host, at] = [toyHost(t), sandbox(t)]
  writeFileSync(`${at}/conf`, 'a\n')
  // grep -P requires a lookbehind of a limited length
  const web = () => [line(`${at}/conf`, { line: 'a' }), line(`${at}/conf`, { line: 'b', match: /(?<=a+)b/ })]
  const { events } = await toyRun([host], { web })
  const errors = events.flatMap((event) => (event.event === 'error' ? event.error : []))
  t.like(errors, [{ resource: `line ${at}/conf // (?<=a+)b` }])
  t.regex(errors.map(({ message }) => message).join('|'), /^[^|]*lookbehind[^|]*$/)
})

test('adds no line if the program that reads the file fails silently', async (t) => {
  const path = `${sandbox(t)}/conf`
  writeFileSync(path, 'a=1\n')
  const { text } = await applyOnce(line(path, { match: /^a=/, line: 'a=2' }))
  writeFileSync(path, 'a=1\n')
  t.like(await fragment(`sed() { return 4; }\n${text}`), { code: 1, stderr: 'the file cannot be searched\n' })
  const full = `sed() { echo No space left on device >&2; return 4; }\n${text}`
  t.like(await fragment(full), { code: 1, stderr: 'No space left on device\n' })
  t.is(readFileSync(path, 'utf8'), 'a=1\n')
})
