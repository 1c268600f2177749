import test from 'ava'
import { cron, type Resource } from '../../../../src/core/index.ts'
import { hostFunctions } from '../../../../src/core/local/host-script.ts'
import { quote } from '../../../../src/core/remote/shell.ts'
import fc from '../../../property.ts'
import { fragment } from '../sh.ts'

const sh = hostFunctions('resources/cron/cron.sh')

/** Edits the table with one start of awk for each of the texts. */
const edited = async (lines: readonly string[], texts: readonly string[]): Promise<string> => {
  const steps = texts.map((text) => `table_text=$(run_table edit ${quote(text)}; echo .); table_text=\${table_text%.}`)
  const start = `has_users=0 table_text=${quote(lines.map((line) => `${line}\n`).join(''))}`
  return (await fragment([sh.define('run_table'), start, ...steps, 'printf %s "$table_text"'].join('\n'))).stdout
}

const lines = fc.constantFrom(
  ...['#Ansible: a', '#Ansible: b ', '#Ansible: c', '@daily x', '@daily  x', '@daily y', '#@daily x'],
  ...['A=1', ' B = "2"', 'C=1', '', '# note'],
)

const job = (name: string) =>
  fc.constantFrom('', '\nline @daily x', '\nline @daily y').map((line) => `job ${name}${line}`)

const variable = (name: string) =>
  fc
    .tuple(fc.constantFrom('', '\nafter A', '\nbefore B'), fc.constantFrom('', `\nline ${name}="1"`))
    .map((rest) => `variable ${name}${rest.join('')}`)

const entries = fc
  .tuple(...[...'abc'].map(job), ...[...'ABC'].map(variable))
  .chain((all) => fc.shuffledSubarray(all, { minLength: 2 }))

test('leaves the same table after many entries in one pass as after a pass for each', async (t) => {
  const property = fc.asyncProperty(fc.array(lines, { maxLength: 10 }), entries, async (table, all) => {
    t.is(await edited(table, [all.join('\n')]), await edited(table, all))
  })
  await fc.assert(property, { numRuns: 60 })
})

test('removes only the entries whose line is still the observed one', async (t) => {
  const table = ['#Ansible: a', '@daily x', '#Ansible: b', '@daily by hand']
  t.is(await edited(table, ['job a\nwas @daily x\njob b\nwas @daily y']), '#Ansible: b\n@daily by hand\n')
})

test('installs a crontab once for the consecutive jobs of its user', async (t) => {
  const all = ['root', 'root', 'root', 'web'].map((user, index) => cron(`${index}`, { at: '@daily', run: 'x', user }))
  const { type } = all[0] as Resource
  t.like(await type.batches?.applyAll?.(all as never), [{ count: 3 }, { count: 1 }])
})

test('notes the second of two equal jobs as new if the first takes over a line without a name', async (t) => {
  const both = ['a', 'b'].map((name) => `job ${name}\nline @daily x\nnote ${name}`).join('\n')
  const script = `has_users=0 table_text='@daily x\n'\n${sh.call('run_table', 'missing', both)}`
  t.is((await fragment(script)).stdout, 'b\n')
})
