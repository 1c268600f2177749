import test from 'ava'
import { permissions } from '../../../core/index.ts'

for (const path of ['/usr', '/usr/bin', '/var/lib', '/etc/ssh'])
  test(`rejects recursive permissions for ${path}`, (t) => {
    t.throws(() => permissions(path, { owner: 'alice', recursive: true }), { message: /part of the system/ })
  })

test('accepts recursive permissions below a directory of the system', (t) => {
  t.like(permissions('/var/lib/shop', { owner: 'alice', recursive: true }).want, { recursive: true })
})
