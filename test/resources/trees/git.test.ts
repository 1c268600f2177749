import type { ExecutionContext } from 'ava'
import { git } from '../../../core/index.ts'
import { fileNeeds } from '../../programs/needs.ts'
import { myName as owner } from '../law.ts'
import { wrongTable } from '../tables.ts'
import { wholeRuns } from '../whole-run.ts'

const test = fileNeeds('git')
const GIT = 'git -c user.name=a -c user.email=a@example.com'
const commit = (text: string) => `echo ${text} >version; git add .; ${GIT} commit -qm ${text}`

const place = async (t: ExecutionContext) => {
  const runs = wholeRuns(t)
  await runs.shell(`git init -qb main repo; cd repo; ${commit('one')}; ${GIT} tag -am v1 v1; ${commit('two')}`)
  const app = (more: object = {}) => git(`${runs.at}/srv/app`, { repo: `${runs.at}/repo`, owner, ...more })
  return { ...runs, app, version: () => runs.shell('cat srv/app/version') }
}

test('checks out a tag, a branch that moves, and a commit', async (t) => {
  const { shell, converge, app, version } = await place(t)
  t.regex((await converge(app({ ref: 'v1' }))).join(), /^git: absent → v1 \(\w{12}\)$/)
  t.is(await version(), 'one')
  await converge(app({ ref: 'main' }))
  await shell(`cd repo; ${commit('three')}`)
  t.regex((await converge(app())).join(), /^git: \w{12} → HEAD/)
  t.is(await version(), 'three')
  await converge(app({ ref: await shell('git -C repo rev-parse main~') }))
  t.is(await version(), 'two')
})

test('needs no repository for a tag that is checked out', async (t) => {
  const { shell, converge, app } = await place(t)
  await converge(app({ ref: 'v1' }))
  await shell('rm -rf repo')
  t.deepEqual(await converge(app({ ref: 'v1' })), [])
})

test('keeps local changes and commits, unless the plan lists them as discarded', async (t) => {
  const { shell, converge, errors, app, version } = await place(t)
  await converge(app({ ref: 'v1' }))
  await shell('echo mine >srv/app/version')
  t.deepEqual(await converge(app({ ref: 'v1' })), [])
  t.is(await errors(app()), 'local changes would be lost: version')
  await shell(`cd srv/app; ${commit('mine')}`)
  t.regex(await errors(app()), /^local changes would be lost: commit \w+$/)
  await shell('echo again >srv/app/version')
  t.regex((await converge(app({ force: true }))).join(), /git: version commit \w+ → discarded/)
  t.is(await version(), 'two')
})

test('fails the plan for a missing ref or repository, and for a directory with other files', async (t) => {
  const { at, shell, run, app } = await place(t)
  const planned = async (more: object) => (await run([app(more)], true)).errors.join()
  t.regex(await planned({ ref: 'v9' }), /has no branch or tag v9/)
  t.regex(await planned({ repo: `${at}/none` }), /does not appear to be a git repository/)
  await shell('mkdir -p srv/app/data')
  t.regex(await planned({}), /has files, and is not a checkout/)
})

wrongTable([
  [() => git('/srv/a', { repo: 'https://ada:secret@example.com/a' }), /holds a password/],
  [() => git('/srv/a', { repo: '--upload-pack=x' }), /not a repository/],
  [() => git('/srv/a', { repo: 'a', ref: '--force' }), /not a branch/],
])
