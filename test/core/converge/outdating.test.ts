import test from 'ava'
import { isOutdatedIn } from '../../../src/core/converge/plan/outdating.ts'
import type { Resource } from '../../../src/core/declare/resource.ts'
import { authorizedKey, file, user } from '../../../src/core/index.ts'

const KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA'

test('a key is outdated by the later changes of a growing plan: the home of its user, and sshd_config', (t) => {
  const planned: { kind: string; resource: Resource }[] = []
  const outdatedAfter = (resource: Resource) => {
    planned.push({ kind: 'firm', resource })
    return ['ada', 'bob'].filter((name) => isOutdatedIn(planned, authorizedKey(name, KEY)))
  }
  t.deepEqual(outdatedAfter(file('/etc/motd', { content: '' })), [])
  t.deepEqual(outdatedAfter(user('ada', { shell: '/bin/sh' })), [])
  t.deepEqual(outdatedAfter(user('ada', { home: '/srv/ada' })), ['ada'])
  t.deepEqual(outdatedAfter(file('/etc/ssh/sshd_config.d/keys.conf', { content: '' })), ['ada', 'bob'])
})
