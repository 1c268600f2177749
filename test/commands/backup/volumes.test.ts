import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { savedVolumes, unsavedVolumes } from '../../../commands/shared/volumes/program.ts'
import type { Fleet } from '../../../core/remote/ssh.ts'
import { sandbox } from '../../resources/law.ts'
import { hosts } from '../../roles/fixtures.ts'
import { runHere } from '../in-process.ts'

const vars = {
  storage: {
    volumes: {
      'crate-data': {},
      uploads: { backup: true },
      sql: { backup: { dump: 'pg_dump', load: 'psql' } },
      cache: { backup: false },
      mail: {},
    },
  },
  nomad: { hostVolumes: { 'old[slot]': { path: '/srv/old' }, certs: { path: '/etc/ssl', readOnly: true } } },
}

test('saves dumps before files, and names the volumes without a backup', (t) => {
  const withVolumes = [0, 1, undefined].map((slot) => ({ ...hosts[0], slot, vars }))
  t.deepEqual(
    savedVolumes({ hosts: withVolumes, fleet: {} as Fleet }).map(({ id }) => id),
    ['sql[0]', 'sql[1]', 'uploads[0]', 'uploads[1]'],
  )
  t.deepEqual(unsavedVolumes(withVolumes), ['mail', 'old'])
  t.deepEqual(unsavedVolumes([{ ...hosts[0], vars: {} }]), [])
})

for (const [line, message] of [
  ['restore --volume upload', /no volume upload.*uploads/],
  ['restore --volume mail', /no volume mail/],
  ['restore --path a', /--path requires --volume/],
  ['restore --volume uploads --tables', /--volume excludes/],
  ['restore --volume uploads --path a/../../b', /not a path inside the volume/],
  ['restore --volume uploads --path /etc', /not a path inside the volume/],
  ['restore --volume uploads --path ./', /not a path inside the volume/],
  ['backup tables --volume sql', /a volume has no tables/],
] as const)
  test(`rejects ${line} before it connects`, async (t) => {
    const inventory = join(sandbox(t), 'inventory.yaml')
    writeFileSync(inventory, JSON.stringify({ vars, hosts: { a: { address: '127.0.0.1', port: 1, slot: 0 } } }))
    const [playbook, ...words] = line.split(' ')
    const { status, stderr } = await runHere(`playbooks/${playbook}.mjs`, [...words, '--inventory', inventory])
    t.is(status, 1)
    t.regex(stderr, message)
  })
