// The real Ansible runs imported/ on node-1, and its import runs on node-2.

import { spawnSync } from 'node:child_process'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { labReset } from '../../../src/lab/index.ts'
import { type Files, projectWith } from '../../ansible/import/project.ts'
import { saySkipped, slow } from './full.ts'
import { installAnsible, inventory, MACHINES } from './imported.ts'
import { on } from './machines.ts'

saySkipped('imported roles beside the real Ansible')

const snapshotOf = async (name: string) =>
  new Set((await on(name, readFileSync('test/slow/lab/imported/snapshot.sh', 'utf8'))).split('\n'))

/** New machines, and both tools in a project with these files. */
const begin = async (t: ExecutionContext, files: Files = {}) => {
  await labReset({ nodes: MACHINES.length, log: t.log })
  t.teardown(() => labReset({ nodes: MACHINES.length, log: t.log }))
  const cwd = projectWith(t, { hosts: inventory(), ...files })
  const program = await installAnsible()
  const run = (exit: number, name: string, ...words: readonly string[]): string => {
    const { status, stdout, stderr } = spawnSync(name, words, { cwd, env: { ...process.env, LC_ALL: 'C.UTF-8' } })
    t.is(status, exit, `${stdout}${stderr}`)
    return `${stdout}${stderr}`
  }
  const exiting =
    (exit: number) =>
    (...words: readonly string[]) =>
      run(exit, process.execPath, 'node_modules/caravan/src/commands/caravan.mjs', ...words)
  const ansible = (...words: readonly string[]) => run(0, program, 'site.yml', '-i', 'hosts', '-l', 'node-1', ...words)
  return { cwd, ansible, caravan: exiting(0), failing: exiting(1), drifting: exiting(2) }
}

slow('follows docs/first-move.md', async (t) => {
  const blocks = readFileSync('docs/first-move.md', 'utf8').match(/(?<=^```(?:yaml|text|ts)\n).*?(?=^```)/gms) ?? []
  const [site = '', tasks = '', report = '?', hole = '?', role = ''] = blocks
  const { cwd, ansible, caravan, failing } = await begin(t, { 'site.yml': site, 'roles/web/tasks/main.yml': tasks })
  const [code, play] = [join(cwd, 'roles/web/index.ts'), ['play-site', '-l', 'node-1']]
  ansible()
  t.is(caravan('import', '.', '--check').slice(0, report.length), report)
  caravan('init', '--for', 'servers', '--no-install')
  caravan('import', 'site.yml')
  t.true(readFileSync(code, 'utf8').includes(hole))
  t.regex(failing(...play, '--check'), /uri is not supported/)
  writeFileSync(code, role)
  t.regex(caravan(...play, '--check'), /nothing to change/)
  caravan(...play, '--yes', '-e', 'port=8081')
  t.is(await on('node-1', 'curl -s localhost:8081'), 'open')
})

slow("finds no change on Ansible's machine, and makes an equal one, also with other vars", async (t) => {
  const { cwd, ansible, caravan } = await begin(t)
  cpSync('test/slow/lab/imported', cwd, { recursive: true })
  caravan('import', 'site.yml')
  for (const vars of ['word=first', 'word=second port=8001']) {
    ansible('-e', vars)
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

const UNITS = `
- copy: { dest: /etc/systemd/system/once.service, content: "[Service]\\nType=oneshot\\nExecStart=/bin/sh -c 'echo ran >>/srv/once'\\n" }
- copy: { dest: /etc/systemd/system/never.service, content: "[Unit]\\nConditionPathExists=/no\\n[Service]\\nExecStart=/bin/sleep 1h\\n[Install]\\nWantedBy=multi-user.target\\n" }
  notify: restart never
- systemd: { name: "{{ item }}", state: started, enabled: "{{ item == 'never' }}", daemon_reload: true }
  loop: [once, never]`

slow('starts a unit that cannot stay active in every run, as Ansible does', async (t) => {
  const { ansible, caravan } = await begin(t, {
    'site.yml': '- { hosts: all, roles: [app] }',
    'roles/app/tasks/main.yml': UNITS,
    'roles/app/handlers/main.yml': '- { name: restart never, service: name=never state=restarted }',
  })
  caravan('import', 'site.yml')
  for (const expected of ['ran', 'ran\nran']) {
    ansible()
    caravan('play-site', '--yes', '-l', 'node-2')
    caravan('play-site', '--check')
    t.deepEqual([await on('node-1', 'cat /srv/once'), await on('node-2', 'cat /srv/once')], [expected, expected])
  }
})

const ORDER = `
- user: name=zed
- user: name=zed group=sudo
- file: path=/srv/zed state=directory owner=zed group=zed
- file: path=/srv/late state=directory
- user: name=ada
- group: name=late
- user: name=ada groups=late
- file: path=/srv/late state=directory owner=ada
- file: path=/srv/zed/root state=directory owner=root group=zed mode=0755
- file: path=/srv/zed/root/old.conf state=absent
- apt: name=ufw update_cache=yes
- apt: name=fail2ban install_recommends=no
- copy: dest=/srv/between content=a
- apt: name=iptables
  notify: note
- ufw: policy={{ item }}
  loop: [reject, deny]
- ufw: logging={{ item }}
  loop: [high, low]
- ufw: rule=allow port={{ item }}
  loop: [443, 81]
- ufw: rule=allow port=443 proto=tcp delete=yes
- ufw: rule=allow port=81 delete=yes
  when: closes is defined
- systemd: name=dpkg-db-backup.timer enabled=false
- copy: dest=/srv/same content=a
  notify: enable
  when: closes is defined`

const LOOK = `id zed; id ada; stat -c '%n %U:%G' /srv/zed /srv/zed/root /srv/late; ufw show added
grep -h 'POLICY=\\|^LOGLEVEL' /etc/default/ufw /etc/ufw/ufw.conf; apt-mark showmanual iptables; ls /srv
dpkg-query -W whois python3-pyinotify 2>&1; systemctl is-enabled dpkg-db-backup.timer || :`

slow('keeps the order of tasks for one user, directory, rule or unit, and the options of each apt task', async (t) => {
  const { ansible, caravan } = await begin(t, {
    'site.yml': '- { hosts: all, roles: [app] }',
    'roles/app/tasks/main.yml': ORDER,
    'roles/app/handlers/main.yml':
      '- { name: enable, systemd: name=dpkg-db-backup.timer state=restarted enabled=true }\n- { name: note, command: touch /srv/noted }',
  })
  caravan('import', 'site.yml')
  for (const vars of ['first=1', 'closes=1']) {
    ansible('-e', vars)
    caravan('play-site', '--yes', '-l', 'node-2', '-e', vars)
    t.is(await on('node-2', LOOK), await on('node-1', LOOK))
    if (vars === 'first=1') caravan('play-site', '--check', '-e', vars)
  }
})

const CLOSING: Files = {
  'package.json': JSON.stringify({ type: 'module' }),
  'site.yml': ['firewall', 'web', 'later'].map((role) => `- { hosts: all, roles: [${role}] }`).join('\n'),
  'roles/firewall/tasks/main.yml':
    '- service: name=ssh state=started\n- apt: name=ufw update_cache=yes\n- ufw: rule=allow port=2222\n- ufw: state=enabled policy=deny',
  'roles/web/tasks/main.yml': '- copy: dest=/srv/between content=a',
  'roles/later/handlers/main.yml': '- { name: restart, service: name=ssh state=restarted }',
}

slow('goes on to the role that opens the port which the firewall has closed', async (t) => {
  const { caravan } = await begin(t, { ...CLOSING, 'roles/later/tasks/main.yml': '- ufw: rule=allow port=22' })
  caravan('import', 'site.yml')
  t.regex(caravan('play-site', '--yes', '-l', 'node-2'), /a new login fails, so the run goes on to later /)
  t.regex(await on('node-2', 'ufw status; cat /srv/between'), /^Status: active.*a$/s)
})

slow('goes on to the role that moves sshd to the port which the firewall leaves open', async (t) => {
  const moving = '- lineinfile: path=/etc/ssh/sshd_config line="Port 2222"\n  notify: restart'
  const { caravan, failing, drifting } = await begin(t, { ...CLOSING, 'roles/later/tasks/main.yml': moving })
  caravan('import', 'site.yml')
  const output = failing('play-site', '--yes', '-l', 'node-2')
  t.log(output)
  t.regex(output, /not undone/)
  const moved = ['-l', 'node-2', '-e', 'ansible_port=2222']
  t.regex(drifting('play-site', '--check', ...moved), /it has an unconfirmed change/)
  t.regex(caravan('play-site', '--yes', ...moved), /nothing to change/)
  caravan('play-site', '--check', ...moved)
})
