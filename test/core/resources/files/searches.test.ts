import { writeFileSync } from 'node:fs'
import test from 'ava'
import { block, line, type Resource } from '../../../../src/core/index.ts'
import { forGrep } from '../../../../src/core/resources/files/edit.ts'
import { startOf } from '../../../../src/core/resources/files/pattern-start.ts'
import { revealed } from '../../../../src/core/secrets/secret.ts'
import fc from '../../../property.ts'
import { sandbox } from '../law.ts'
import { fragment } from '../sh.ts'

const STARTS: readonly (readonly [RegExp, string])[] = [
  [/^port=/, 'port='],
  [/^#?\s*Port\b/i, 'port'],
  [/^[#;\s]*(#\s*)?net\.core\s*[=:]/, 'net.core'],
  [/^keys?( |$)/, 'key'],
  [/^größe/, 'größe'],
  [/port/, ''],
  [/^a|b/, ''],
  [/^a{0}b/, ''],
  [/^[^#]a/, ''],
  [/^(a)\1/, ''],
  [/^a(?<=a+)/, ''],
  [/^a[:b:]/, ''],
]

test('reads the start of a pattern only if all its matches have it, and the host accepts the rest', (t) => {
  for (const [pattern, start] of STARTS) t.is(startOf([forGrep(pattern)]), start, `${pattern}`)
  t.is(startOf(['(?:^port=)', '^Portal$']), 'port')
})

const textOf = (items: readonly string[], maxLength: number) =>
  fc.array(fc.constantFrom(...items), { maxLength }).map((chosen) => chosen.join(''))

const patterns = fc
  .tuple(
    textOf(['#?', '\\s*', '[#;]', '(# )?', ' ', '#+'], 2),
    textOf(['a', 'A', 'b', 'é', '😀', '1', '\\.'], 3),
    textOf(['a?', 'b*', 'é?', '😀?', '=', '\\s', '$', '\\b', '.', '[=:]', '(a|b)', '|b', '(?:1)?'], 2),
    fc.constantFrom('', 'i'),
  )
  .map(([margin, text, rest, flags]) => new RegExp(`^${margin}${text}${rest}`, flags))

const lines = fc.array(textOf([...'aaAb1é.=# ;\t\v\r', '😀'], 5), { minLength: 40, maxLength: 80 })

test('finds the lines that one grep for each pattern finds', async (t) => {
  const path = `${sandbox(t)}/conf`
  const observe = async (all: readonly Resource[]) =>
    all[0]?.type.parse((await fragment(all[0].type.probe(all))).stdout, all)
  const property = fc.asyncProperty(fc.array(patterns, { minLength: 8, maxLength: 12 }), lines, async (all, texts) => {
    writeFileSync(path, texts.join('\n'))
    const declare = (match: RegExp) => line(path, { match, absent: true })
    // the start of a pattern in such a group is not read
    const alone = all.map(({ source, flags }) => new RegExp(`(?=${source})`, flags))
    t.deepEqual(await observe(all.map(declare)), await observe(alone.map(declare)))
  })
  await fc.assert(property, { numRuns: 25 })
})

const EDITS: Readonly<Record<string, (path: string, key: string) => Resource>> = {
  'whole lines': (path, key) => line(path, { line: `${key} 1` }),
  patterns: (path, key) => line(path, { match: new RegExp(`^#?\\s*${key}\\s*=`), line: `${key} = 1` }),
  blocks: (path, name) => block(path, { name, content: name }),
}

for (const [kind, declare] of Object.entries(EDITS))
  test(`starts as many programs for 40 ${kind} of a file as for 20`, async (t) => {
    const path = `${sandbox(t)}/conf`
    const counting = ['grep', 'sed', 'awk'].map((name) => `${name}() { echo >&7; command ${name} "$@"; }`).join('\n')
    const programsFor = async (length: number) => {
      writeFileSync(path, 'key1 = 0\n')
      const edits = Array.from({ length }, (_, index) => declare(path, `key${index}`))
      const { type } = edits[0] as Resource
      const all = await type.batches?.applyAll?.(edits as never)
      const [made] = all as readonly { text: string }[]
      const { code, stderr } = await fragment(`exec 7>&2\n${counting}\n(${revealed(made?.text)})\n${type.probe(edits)}`)
      t.is(code, 0)
      return stderr.length
    }
    t.is(await programsFor(40), await programsFor(20))
  })

test('searches for more patterns than one grep compiles', async (t) => {
  const path = `${sandbox(t)}/conf`
  const keys = Array.from({ length: 200 }, (_, index) => `k${index}=`)
  writeFileSync(path, keys.map((key) => `${key}${'a'.repeat(60)}\n`).join(''))
  const all = keys.map((key) => line(path, { match: new RegExp(`^${key}${'[ac]'.repeat(60)}`), absent: true }))
  const { type } = all[0] as Resource
  t.like(
    type.parse((await fragment(type.probe(all))).stdout, all),
    keys.map((key) => ({ lines: [key + 'a'.repeat(60)] })),
  )
})
