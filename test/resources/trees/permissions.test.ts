import test from 'ava'
import { permissions } from '../../../core/index.ts'
import { warningsFor } from '../warnings.ts'

test('rejects recursive permissions for a top directory', (t) => {
  t.throws(() => permissions('/usr', { owner: 'alice', recursive: true }), { message: /part of the system/ })
})

test('warns before recursive permissions change a directory of the system', async (t) => {
  t.regex(
    (await warningsFor(permissions('/usr/bin', { owner: 'daemon', recursive: true }))).join(),
    /part of the system/,
  )
})

test('accepts recursive permissions below a directory of the system', (t) => {
  t.like(permissions('/var/lib/shop', { owner: 'alice', recursive: true }).want, { recursive: true })
})
