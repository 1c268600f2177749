/** Caravan and its peers as commands on the lab's machines. */
import { execFile } from 'node:child_process'
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { parse, stringify } from 'yaml'
import { cacheDirectory } from '../../../core/local/directories.ts'
import { labPath } from '../../../lab/config.ts'
import type { Relay } from '../relay.ts'

/** One end state, written for each tool. */
export type Site = Readonly<{
  /** Caravan's playbook and flags. */
  words: readonly string[]
  /** Caravan's inventory. The peers get its hosts and groups. */
  inventory: string
  identity: string
  /** The directory with the peers' `site.yaml` and `deploy.py`. */
  peers: string
  /** True: the hosts depend on each other, so the peers finish each task on all of them first. */
  inStep: boolean
  /** The peers' variables, for each host. */
  vars: readonly object[]
}>

export const PEERS = ['ansible-core==2.18.19', 'mitogen==0.3.54', 'pyinfra==3.10.0']
export const COLLECTIONS = 'ansible==11.13.0'
const python = join(cacheDirectory(), 'peers')

export const run = (program: string, args: readonly string[], env: NodeJS.ProcessEnv = {}) =>
  promisify(execFile)(program, args, { env: { ...process.env, ...env }, maxBuffer: 1e8 })

/** Installs the peers outside of the repository, and returns the directory of their programs. */
export const installPeers = async (more: readonly string[]): Promise<string> => {
  await run('python3', ['-m', 'venv', python])
  await run(`${python}/bin/pip`, ['install', '--quiet', ...PEERS, ...more])
  return `${python}/bin`
}

export const installTools = async (more: readonly string[]): Promise<void> => {
  await run(process.execPath, ['packaging/build.ts'])
  await installPeers(more)
}

/** Runs a site with the inventories in `room`. Returns the names of what the tool reports as changed. */
type Tool = (room: string, site: Site) => Promise<readonly string[]>

const found = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, name = '']) => name)

/** Beside the site's secrets. */
export const routedInventory = ({ inventory }: Site): string => join(dirname(inventory), 'peers.yaml')

const caravan: Tool = async (room, site) => {
  const words = ['node_modules/.bin/zx', ...site.words, '--inventory', routedInventory(site), '--yes', '--json']
  const env = { CARAVAN_AGE_IDENTITY: site.identity, PATH: `${room}/bin:${process.env.PATH}` }
  const lines = (await run(process.execPath, words, env)).stdout.trim().split('\n')
  const events = lines.map((line) => JSON.parse(line))
  return events.flatMap(({ event, kind, resource }) => (event === 'applied' && kind === 'change' ? [resource] : []))
}

const pyinfra: Tool = async (room, { peers, inStep }) => {
  const flags = inStep ? ['-y'] : ['-y', '--no-wait']
  const { stderr } = await run(`${python}/bin/pyinfra`, [...flags, `${room}/hosts.py`, `${peers}/deploy.py`])
  // the columns of its results: operation, hosts, success, error, no change
  return found(stderr.replaceAll(/ +/g, ' '), /^ (?!Grand total)(.*) \d+ \d+ - [-\d]+ ?$/gm)
}

const ansible =
  (prefix: string): Tool =>
  async (room, { peers, inStep }) => {
    const { stdout } = await run(`${python}/bin/ansible-playbook`, ['-i', `${room}/hosts.json`, `${peers}/site.yaml`], {
      LC_ALL: 'C.UTF-8',
      ANSIBLE_HOME: room,
      ANSIBLE_PIPELINING: '1',
      ANSIBLE_FORKS: '20',
      ANSIBLE_STRATEGY: prefix + (inStep ? 'linear' : 'free'),
      ANSIBLE_STRATEGY_PLUGINS: globSync(`${python}/lib/*/site-packages/ansible_mitogen/plugins/strategy`)[0],
      ANSIBLE_PYTHON_INTERPRETER: '/usr/bin/python3',
      ANSIBLE_SSH_ARGS: `-o ControlMaster=auto -o ControlPersist=600 -o ServerAliveInterval=5 -o ControlPath=${room}/%C -o UserKnownHostsFile=${room}/known_hosts`,
    })
    return found(stdout, /^TASK \[(.*)\].*\n(?:.+\n)*?changed: /gm)
  }

export const TOOLS = {
  Caravan: caravan,
  pyinfra,
  'Ansible with Mitogen': ansible('mitogen_'),
  'Ansible with pipelining': ansible(''),
}

/** The address of all relays. */
export const LOOPBACK = '127.0.0.1'

/** Writes an inventory for each tool. Only SSH takes the relays, because hosts use each other's real addresses. */
export const writeInventories = (room: string, relays: readonly Relay[], site: Site): void => {
  const [key, known] = [labPath('id_ed25519'), join(room, 'known_hosts')]
  const data = parse(readFileSync(site.inventory, 'utf8'))
  const hosts = Object.entries<{ address: string; hostKeys: string[] }>(data.hosts).map(([name, host], index) => {
    const { address, port } = relays[index] ?? { address: host.address, port: 22 }
    Object.assign(host, { port })
    const vars = {
      ...{ ...site.vars[index], address: host.address },
      ...{ ansible_host: address, ansible_port: port, ansible_user: 'root', ansible_ssh_private_key_file: key },
      ...{ ssh_hostname: address, ssh_port: port, ssh_user: 'root', ssh_key: key, ssh_known_hosts_file: known },
    }
    return {
      entry: [name, vars] as const,
      line: `${port === 22 ? address : `[${address}]:${port}`} ${host.hostKeys[0]}\n`,
    }
  })
  const groups = Object.entries<string[]>({ ...data.groups, lab: Object.keys(data.hosts) }).map(
    ([group, names]) => [group, hosts.flatMap(({ entry }) => (names.includes(entry[0]) ? [entry] : []))] as const,
  )
  writeFileSync(routedInventory(site), stringify(data))
  writeFileSync(known, hosts.map(({ line }) => line).join(''))
  const forAnsible = groups.map(([group, entries]) => [group, { hosts: Object.fromEntries(entries) }])
  writeFileSync(`${room}/hosts.json`, JSON.stringify(Object.fromEntries(forAnsible)))
  const forPyinfra = groups.map(([group, entries]) => `${group} = [tuple(one) for one in ${JSON.stringify(entries)}]\n`)
  writeFileSync(`${room}/hosts.py`, forPyinfra.join(''))
  if (relays.length === 0) return
  mkdirSync(`${room}/bin`, { recursive: true })
  const wrapper = `#!/bin/sh\nPATH=\${PATH#*:}\nexec ssh -o HostName=${LOOPBACK} "$@"\n`
  writeFileSync(`${room}/bin/ssh`, wrapper, { mode: 0o755 })
}
