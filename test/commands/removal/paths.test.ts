import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import test, { type ExecutionContext } from 'ava'
import { absent, command, file, tree, unmanaged } from '../../../src/core/index.ts'
import { note } from '../../core/converge/toy.ts'
import { project } from './project.ts'

test('a file, a link and a directory that leave the code leave the host', async (t) => {
  const { run, paths, file, link, directory } = project(t)
  const kept = [file('kept')]
  await run({ web: [...kept, directory('a/b', true), file('a/b/c'), link('link', 'kept')] })
  const check = await run({ web: kept }, { flags: ['--check'] })
  t.is(check.exit, 2)
  t.deepEqual(check.plan, ['web › absent a/b/c', 'web › absent link', 'web › absent a/b', 'web › absent a'])
  t.is(paths().length, 5)
  t.like(await run({ web: kept }), { exit: 0, warnings: [] })
  t.deepEqual(paths(), ['kept'])
  t.like(await run({ web: kept }), { exit: 0, plan: [], warnings: [], roundTrips: 1 })
})

test('the things of a deleted role go, under its name', async (t) => {
  const { run, paths, file } = project(t)
  await run({ web: [file('web')], blog: [file('blog')] })
  t.like(await run({ web: [file('web')] }), { exit: 0, plan: ['blog › absent blog'] })
  t.deepEqual(paths(), ['web'])
})

test('a file that was there before stays, and is mentioned once', async (t) => {
  const { run, paths, file, at } = project(t)
  writeFileSync(at('old'), 'by hand\n')
  await run({ web: [file('old')] })
  const { exit, warnings } = await run({ web: [] })
  t.is(exit, 0)
  t.regex(warnings.join(), /web no longer declares file old\. It stays, because it was there before/)
  t.deepEqual(paths(), ['old'])
  t.like(await run({ web: [] }), { warnings: [], roundTrips: 1 })
})

test("a file that an earlier change of the same run brings is not Caravan's", async (t) => {
  const { run, paths, file, at } = project(t)
  const vendor = command('vendor', { run: `echo vendor >${at('conf')}`, unless: `[ -e ${at('conf')} ]` })
  t.is((await run({ web: [vendor, file('conf')] })).exit, 0)
  t.like(await run({ web: [] }), { exit: 0, plan: [] })
  t.deepEqual(paths(), ['conf'])
})

test('an edited file or link stays, and so does its directory', async (t) => {
  const { run, paths, file, link, directory, at } = project(t)
  await run({ web: [directory('d'), file('d/edited'), file('d/plain'), link('link', 'one')] })
  writeFileSync(at('d/edited'), 'by hand\n')
  rmSync(at('link'))
  symlinkSync('other', at('link'))
  const { exit, warnings } = await run({ web: [] })
  t.is(exit, 0)
  t.regex(warnings.join(), /file d\/edited.*because it was edited/)
  t.deepEqual(paths(), ['d', 'd/edited', 'link'])
  t.like(await run({ web: [] }), { warnings: [], plan: [], roundTrips: 1 })
})

test('a file that is edited between the plan and its turn stays', async (t) => {
  const { run, file, at } = project(t)
  await run({ first: [], web: [file('a')] })
  const edit = command('edit', { run: `echo later >${at('a')}`, unless: `grep -q later ${at('a')}` })
  t.is((await run({ first: [edit], web: [] })).exit, 0)
  t.is(readFileSync(at('a'), 'utf8'), 'later\n')
})

test('a directory with other content stays, and the warning has the code that removes it', async (t) => {
  const { run, paths, directory, at } = project(t)
  await run({ web: [directory('data')] })
  writeFileSync(at('data/rows'), '1\n')
  const { plan, warnings } = await run({ web: [] })
  t.deepEqual(plan, [])
  t.regex(warnings.join(), /not empty; to remove it, declare absent\('data', { recursive: true }\)/)
  t.deepEqual(paths(), ['data', 'data/rows'])
  t.like(await run({ web: [] }), { warnings: [], roundTrips: 1 })
})

test('a directory stays while a declared file is in it', async (t) => {
  const { run, paths, file, directory } = project(t)
  await run({ web: [directory('d'), file('d/a')] })
  t.like(await run({ web: [file('d/a')] }), { plan: [], warnings: [], roundTrips: 1 })
  await run({ web: [] })
  t.deepEqual(paths(), [])
})

test('a file that is declared under its other path stays', async (t) => {
  const { run, file, at } = project(t)
  mkdirSync(at('real'))
  symlinkSync('real', at('alias'))
  await run({ web: [file('real/a', 'same\n')] })
  t.like(await run({ web: [file('alias/a', 'same\n')] }), { exit: 0, plan: [] })
  t.is(readFileSync(at('real/a'), 'utf8'), 'same\n')
})

test('a file goes with its old content if the change of that has failed', async (t) => {
  const { run, paths, file: plain, at } = project(t)
  await run({ web: [plain('a', 'old\n')] })
  const failing = command('fails', { run: 'exit 1', unless: `[ -e ${at('never')} ]` })
  t.is((await run({ web: [failing, file(at('a'), { content: 'new\n' })] })).exit, 1)
  t.is((await run({ web: [] })).exit, 0)
  t.deepEqual(paths(), [])
})

test('unmanaged keeps a thing, also once that declaration is gone', async (t) => {
  const { run, paths, file } = project(t)
  await run({ web: [file('a')] })
  t.like(await run({ web: [unmanaged(file('a'))] }), { exit: 0, plan: [], warnings: [] })
  t.like(await run({ web: [] }), { plan: [], warnings: [], roundTrips: 1 })
  await run({ web: [file('a')] })
  await run({ web: [] })
  t.deepEqual(paths(), ['a'])
})

/** An exclusive tree, with a declared file and a declared directory that has an upload. */
const siteWithUploads = async (t: ExecutionContext) => {
  const made = project(t)
  const { run, at, dir, directory } = made
  mkdirSync(`${dir}/source`)
  writeFileSync(`${dir}/source/index.html`, '')
  const site = tree(at('site'), { source: `${dir}/source`, exclusive: true, owner: process.getuid?.() ?? 0 })
  const [uploads, settings] = [directory('site/uploads'), made.file('site/settings')]
  t.is((await run({ web: [site, uploads, settings] })).exit, 0)
  writeFileSync(at('site/uploads/photo'), '')
  return { ...made, site, uploads, settings, before: made.paths() }
}

test('an exclusive tree keeps unmanaged paths', async (t) => {
  const { run, paths, site, uploads, settings, before } = await siteWithUploads(t)
  for (const _ of ['first run', 'rerun'])
    t.like(await run({ web: [site, unmanaged([uploads, settings])] }), { exit: 0, plan: [], warnings: [] })
  t.deepEqual(paths(), before)
})

test('an exclusive tree deletes a full directory that left the code only once it is declared absent', async (t) => {
  const { run, paths, at, site, settings, before } = await siteWithUploads(t)
  for (const _ of ['first run', 'rerun']) {
    const { exit, errors } = await run({ web: [site, settings] })
    t.deepEqual(paths(), before)
    t.deepEqual(
      [exit, errors],
      [1, ['tree site would delete directory site/uploads, which the role web has declared before']],
    )
  }
  t.is((await run({ web: [site, settings, absent(at('site/uploads'), { recursive: true })] })).exit, 0)
  t.deepEqual(paths(), ['site', 'site/index.html', 'site/settings'])
})

test('an exclusive tree deletes no data that the host has on record', async (t) => {
  const { run, paths, at, site, uploads, settings, file } = await siteWithUploads(t)
  await run({ web: [site, settings], data: [uploads, file('site/uploads/.keep')] })
  const before = paths()
  const refuses = async (...args: Parameters<typeof run>) => {
    t.regex((await run(...args)).errors.join(), /^tree site would delete /)
    t.deepEqual(paths(), before)
  }
  await refuses({ web: [site, settings], data: [] }, { flags: ['--roles', 'web'] })
  // the removal of .keep would also remove an empty directory
  await refuses({ web: [site, settings] })
  await refuses({ web: [site, settings] }, { playbook: 'other.mjs' })
  writeFileSync(at('site/settings'), 'by hand\n')
  await refuses({ web: [site], data: [uploads, file('site/uploads/.keep')] })
  // without the tree, the directory is listed as left
  t.is((await run({ web: [settings] })).exit, 0)
  t.regex((await run({ web: [site, settings] })).errors.join(), /^tree site would delete directory site\/uploads/)
})

test('an exclusive tree does not stop the removal of unchanged things', async (t) => {
  const { run, paths, at, site } = await siteWithUploads(t)
  rmSync(at('site/uploads/photo'))
  t.like(await run({ web: [site] }), { exit: 0, errors: [] })
  t.deepEqual(paths(), ['site', 'site/index.html'])
})

test('does not report that a thing stays when the plan deletes it', async (t) => {
  const { run, at, site, uploads } = await siteWithUploads(t)
  writeFileSync(at('site/settings'), 'by hand\n')
  for (const web of [[site, uploads], [absent(at('site'), { recursive: true })]])
    t.notRegex((await run({ web }, { flags: ['--check'] })).warnings.join(), /It stays/)
})

test('a path that was declared absent is forgotten', async (t) => {
  const { run, paths, file, at } = project(t)
  await run({ web: [file('a')] })
  await run({ web: [absent(at('a'))] })
  writeFileSync(at('a'), 'a\n')
  t.like(await run({ web: [] }), { plan: [], warnings: [] })
  t.deepEqual(paths(), ['a'])
})

test("a thing of the project's own type is only listed", async (t) => {
  const { run, paths, at } = project(t)
  await run({ web: [note(at('a'), 'text')] })
  const { plan, warnings } = await run({ web: [] })
  t.deepEqual(plan, [])
  t.regex(warnings.join(), /note a\. It stays, because its type has no removal/)
  t.deepEqual(paths(), ['a'])
})

test('a host without a record loses nothing', async (t) => {
  const { run, paths, file, toy } = project(t)
  await run({ web: [file('a'), file('b')] })
  for (const name of ['record', 'created', 'history']) rmSync(`${toy.dir}/lib/${name}`, { recursive: true })
  await run({ web: [file('a'), file('b'), file('c')] })
  await run({ web: [] })
  t.deepEqual(paths(), ['a', 'b'])
})
