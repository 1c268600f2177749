import test from 'ava'
import { sh } from '../resources/sh.ts'
import { needs } from './needs.ts'

const inCi = process.env.CARAVAN_DECLARED === undefined ? test.skip : test

needs('shellcheck')('starts a declared program from a script without the environment', async (t) => {
  t.like(await sh('shellcheck .ci/run .ci/declared-only'), { code: 0, stdout: '' })
})

inCi('rejects an undeclared program in CI, by name and by path', async (t) => {
  for (const command of ['shellcheck --version', '/usr/sbin/haproxy -v']) {
    const { code, stderr } = await sh(command)
    t.is(code, 127)
    t.regex(stderr, /is not declared/)
  }
})
