// The real Ansible runs imported/ on node-1, and its import runs on node-2.
import { spawnSync } from 'node:child_process'
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { labPath } from '../../lab/config.ts'
import { labReset, nodeNamed } from '../../lab/index.ts'
import { projectWith } from '../commands/import/project.ts'
import { saySkipped, slow } from './full.ts'
import { NODES, on } from './machines.ts'
import { COLLECTIONS, installPeers } from './peers/tools.ts'

saySkipped('imported roles beside the real Ansible')

const inventory =
  () => `${['node-1', 'node-2'].map((name) => `${name} ansible_host=${nodeNamed(name).address}`).join('\n')}
[all:vars]
ansible_user=root
ansible_pipelining=true
ansible_ssh_private_key_file=${labPath('id_ed25519')}
ansible_ssh_common_args=-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null
`

const snapshotOf = async (name: string) =>
  new Set((await on(name, readFileSync('test/lab/imported/snapshot.sh', 'utf8'))).split('\n'))

slow("finds no change on Ansible's machine, and makes an equal one, also with other vars", async (t) => {
  await labReset({ nodes: NODES.length, log: t.log })
  t.teardown(() => labReset({ nodes: NODES.length, log: t.log }))
  const cwd = projectWith(t, { hosts: inventory() })
  cpSync('test/lab/imported', cwd, { recursive: true })
  const ansible = join(await installPeers([COLLECTIONS]), 'ansible-playbook')
  const run = (program: string, ...words: readonly string[]) => {
    const { status, stdout, stderr } = spawnSync(program, words, { cwd, env: { ...process.env, LC_ALL: 'C.UTF-8' } })
    t.is(status, 0, `${stdout}${stderr}`)
  }
  const caravan = (...words: readonly string[]) =>
    run(process.execPath, 'node_modules/caravan/commands/caravan.mjs', ...words)
  caravan('import', 'site.yml')
  for (const vars of ['word=first', 'word=second port=8001']) {
    run(ansible, 'site.yml', '-i', 'hosts', '-l', 'node-1', '-e', vars)
    caravan('play-site', '--yes', '-l', 'node-2', '-e', vars)
    caravan('play-site', '--check', '-e', vars)
    const [theirs, ours] = [await snapshotOf('node-1'), await snapshotOf('node-2')]
    t.true(ours.has('/srv/count:1:notified'))
    t.deepEqual(
      [...ours].filter((line) => !theirs.has(line)),
      [...theirs].filter((line) => !ours.has(line)),
    )
  }
})
