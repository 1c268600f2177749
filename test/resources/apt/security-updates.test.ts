import test from 'ava'
import { securityUpdates } from '../../../core/resources/apt/security-updates.ts'
import { garbageTable } from '../tables.ts'

const { type, want } = securityUpdates()
const context = { triggersRestart: () => false, nothingBefore: true }
const changes = (output: string) => type.diff(want, type.parse(output, [securityUpdates()])[0], context)

test('reports each pending fix as a change', (t) => {
  t.deepEqual(changes(''), [])
  t.deepEqual(changes('passwd 1:4.13+dfsg1-1 1:4.13.1+dfsg1-0+deb12u1\nlibssl3 3.0.1 3.0.2\n'), [
    { property: 'passwd', from: '1:4.13+dfsg1-1', to: '1:4.13.1+dfsg1-0+deb12u1' },
    { property: 'libssl3', from: '3.0.1', to: '3.0.2' },
  ])
})

garbageTable('security updates', (output) => type.parse(output, [securityUpdates()])[0], [
  'passwd 1',
  'passwd 1 2 3',
  '$(id) 1 2',
  'passwd 1 $(id)',
  '-y 1 2',
])
