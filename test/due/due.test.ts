import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdtempSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { needs } from '../programs/needs.ts'
import { SLOW_FILES } from './parts.ts'
import { codeOf, whyDue } from './passes.ts'
import { passesWhole, usesOnly } from './run-file.ts'
import { isFresh } from './saved-cluster.ts'

const newDirectory = (t: ExecutionContext): string => {
  const directory = mkdtempSync(join(tmpdir(), 'caravan-due-'))
  t.teardown(() => rmSync(directory, { recursive: true }))
  return directory
}

test('parts.ts declares each slow file once, with paths that exist', (t) => {
  const found = globSync('test/{lab,crate,faults,fuzz,scale}/**/*.test.ts')
  t.deepEqual(SLOW_FILES.map(({ path }) => path).sort(), found.sort())
  const missing = SLOW_FILES.flatMap(({ covers }) => covers).filter((path) => !existsSync(path))
  t.deepEqual(missing, [])
})

needs('git')('makes a file due after a release or a change of its own part', (t) => {
  const cwd = newDirectory(t)
  const after = (script: string) => {
    execFileSync('sh', ['-ec', script], { cwd })
    return codeOf(['part'], cwd)
  }
  const pass = { commit: '', seconds: 1, ...after('git init -q; mkdir part; touch part/a part/b; git add part/a') }
  t.is(whyDue(pass, after('touch other; git add .')), undefined)
  t.is(whyDue(undefined, pass), 'has not passed since the last release')
  t.is(whyDue(pass, { ...pass, after: 'later' }), 'has not passed since the last release')
  for (const change of ['echo 1 >part/a', 'touch part/c', 'rm part/b', 'mv part/b part/c']) {
    t.is(whyDue(pass, after(change)), 'its part has changed', change)
    t.is(whyDue(pass, after('git clean -qf; git checkout -q .')), undefined, change)
  }
})

test('rejects a saved cluster that is incomplete, of other code, or four days old', (t) => {
  const stamp = join(newDirectory(t), 'code')
  t.false(isFresh(stamp, 'a'))
  writeFileSync(stamp, 'a')
  t.true(isFresh(stamp, 'a'))
  t.false(isFresh(stamp, 'b'))
  const fourDaysAgo = Date.now() / 1000 - 4 * 24 * 3600
  utimesSync(stamp, fourDaysAgo, fourDaysAgo)
  t.false(isFresh(stamp, 'a'))
})

test('detects a file that runs only some of its tests', (t) => {
  t.deepEqual(['test.serial.only(', 'slow.only(', '...only('].map(usesOnly), [true, true, false])
})

test('starts the lab files that make their own machines in the order in which they are due', async (t) => {
  process.env.CARAVAN_DUE = 'lab/netplan: has not passed\nfuzz/laws: has not passed\nlab/sshd: its part has changed'
  const { default: config } = await import('../lab/ava.mjs')
  const expected = ['check', 'netplan', 'sshd', 'example', 'laws'].map((name) => `test/lab/${name}.test.ts`)
  t.deepEqual(expected.toReversed().sort(config.sortTestFiles), expected)
})

for (const [what, second, isWhole] of [
  ['passes', "test('b', (t) => t.is(process.env.CARAVAN_FAULT, undefined))", true],
  ['fails', "test('b', (t) => t.fail())", false],
  ['is skipped', "test.skip('b', (t) => t.pass())", false],
] as const)
  test(`${isWhole ? 'counts' : 'does not count'} a file whose second test ${what}`, async (t) => {
    process.env.CARAVAN_FAULT = 'only one'
    const project = newDirectory(t)
    symlinkSync(resolve('node_modules'), join(project, 'node_modules'))
    writeFileSync(join(project, 'package.json'), '{ "ava": { "cache": false } }')
    writeFileSync(join(project, 'test.mjs'), `import test from 'ava'\ntest('a', (t) => t.pass())\n${second}`)
    t.is(await passesWhole(['env', '-C', project, process.execPath, 'node_modules/.bin/ava'], () => {}), isWhole)
  })
