import test from 'ava'
import { sh } from '../resources/sh.ts'
import { needs } from './needs.ts'

const SCRIPTS = '.ci/run .ci/declared-only .ci/in-container test/stand-ins/systemctl'

needs('shellcheck')('starts a declared program from a script without the environment', async (t) => {
  t.like(await sh(`shellcheck ${SCRIPTS}`), { code: 0, stdout: '' })
})

const isGuarded = process.env.CARAVAN_DECLARED !== undefined
if (!isGuarded) console.warn('skipped: the test of undeclared programs, which runs only through .ci/declared-only')
const guarded = isGuarded ? test : test.skip

guarded('rejects an undeclared program in CI, by name and by path', async (t) => {
  for (const command of ['shellcheck --version', '/usr/sbin/haproxy -v']) {
    const { code, stderr } = await sh(command)
    t.is(code, 127)
    t.regex(stderr, /is not declared/)
  }
})
