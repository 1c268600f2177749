/** Caravan and its peers as commands on the lab's machines. */
import { execFile } from 'node:child_process'
import { globSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { parse, stringify } from 'yaml'
import { cacheDirectory } from '../../../core/local/directories.ts'
import { labPath } from '../../../lab/config.ts'
import { inventoryText } from '../machines.ts'
import type { Relay } from '../relay.ts'
import { inventory } from './state.ts'

export const PEERS = ['ansible-core==2.18.19', 'mitogen==0.3.54', 'pyinfra==3.10.0']
/** Beside the lab's secrets. */
export const INVENTORY = labPath('peers.yaml')
const python = join(cacheDirectory(), 'peers')

const run = (program: string, args: readonly string[], env: NodeJS.ProcessEnv = {}) =>
  promisify(execFile)(program, args, { env: { ...process.env, ...env }, maxBuffer: 1e8 })

/** Builds Caravan's package, and installs the peers outside of the repository. */
export const installTools = async (): Promise<void> => {
  await run(process.execPath, ['packaging/build.ts'])
  await run('python3', ['-m', 'venv', python])
  await run(`${python}/bin/pip`, ['install', '--quiet', ...PEERS])
}

const ansible = (room: string, strategy: string) => () =>
  run(`${python}/bin/ansible-playbook`, ['-i', `${room}/hosts.json`, `${import.meta.dirname}/site.yaml`], {
    LC_ALL: 'C.UTF-8',
    ANSIBLE_HOME: room,
    ANSIBLE_PIPELINING: '1',
    ANSIBLE_FORKS: '20',
    ANSIBLE_STRATEGY: strategy,
    ANSIBLE_STRATEGY_PLUGINS: globSync(`${python}/lib/*/site-packages/ansible_mitogen/plugins/strategy`)[0],
    ANSIBLE_PYTHON_INTERPRETER: '/usr/bin/python3',
    ANSIBLE_SSH_ARGS: `-o ControlMaster=auto -o ControlPersist=600 -o ServerAliveInterval=5 -o ControlPath=${room}/%C -o UserKnownHostsFile=${room}/known_hosts`,
  })

/** `room` holds the peers' inventories. Without `roles`, Caravan runs all. */
export const toolsIn = (room: string, roles: readonly string[]) => ({
  Caravan: () =>
    run(
      process.execPath,
      [
        'node_modules/.bin/zx',
        'dist/playbooks/site.mjs',
        '--inventory',
        INVENTORY,
        '--yes',
        ...roles.flatMap((role) => ['--roles', role]),
      ],
      { CARAVAN_AGE_IDENTITY: labPath('age-identity.txt') },
    ),
  pyinfra: () =>
    run(`${python}/bin/pyinfra`, ['-y', '--no-wait', `${room}/hosts.py`, `${import.meta.dirname}/deploy.py`]),
  'Ansible with Mitogen': ansible(room, 'mitogen_free'),
  'Ansible with pipelining': ansible(room, 'free'),
})

/** Writes an inventory for each tool, with a route and a state for each host. */
export const writeInventories = (room: string, routes: readonly Relay[], states: readonly object[]): void => {
  const [key, known] = [labPath('id_ed25519'), join(room, 'known_hosts')]
  const data = parse(inventoryText())
  const hosts = inventory.hosts.map(({ name, ssh }, index) => {
    const { address, port } = routes[index] as Relay
    Object.assign(data.hosts[name], { address, port })
    const vars = {
      ...states[index],
      ...{ ansible_port: port, ansible_user: 'root', ansible_ssh_private_key_file: key },
      ...{ ssh_port: port, ssh_user: 'root', ssh_key: key, ssh_known_hosts_file: known },
    }
    return { entry: [address, vars] as const, line: `${address},[${address}]:${port} ${ssh.hostKeys[0]}\n` }
  })
  const entries = hosts.map(({ entry }) => entry)
  writeFileSync(INVENTORY, stringify(data))
  writeFileSync(known, hosts.map(({ line }) => line).join(''))
  writeFileSync(`${room}/hosts.json`, JSON.stringify({ all: { hosts: Object.fromEntries(entries) } }))
  writeFileSync(`${room}/hosts.py`, `lab = [tuple(one) for one in ${JSON.stringify(entries)}]\n`)
}
