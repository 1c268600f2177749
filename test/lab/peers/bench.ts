/** npm run bench:peers -- [--rounds 5] [--delays 0,30] [--cases same,changed]. docs/benchmarks.md has the method. */
import { execFile } from 'node:child_process'
import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { parse, stringify } from 'yaml'
import { cacheDirectory } from '../../../core/local/directories.ts'
import { labPath } from '../../../lab/config.ts'
import { inventoryText, on } from '../machines.ts'
import { type Relay, relay } from '../relay.ts'
import { inventory, stateOf } from './state.ts'

const text = (value: string) => ({ type: 'string', default: value }) as const
const { values } = parseArgs({ options: { rounds: text('5'), delays: text('0,30'), cases: text('same,changed') } })

const PEERS = ['ansible-core==2.18.19', 'mitogen==0.3.54', 'pyinfra==3.10.0']
/** No service restarts on it. */
const CHANGED = '/usr/local/lib/caravan/nomad-after-boot'
const python = join(cacheDirectory(), 'peers')
const room = mkdtempSync(join(tmpdir(), 'caravan-peers-'))
const [key, known, ours] = [labPath('id_ed25519'), join(room, 'known_hosts'), labPath('peers.yaml')]

const run = (program: string, args: readonly string[], env: NodeJS.ProcessEnv = {}) =>
  promisify(execFile)(program, args, { env: { ...process.env, ...env }, maxBuffer: 1e8 })

const ansible = (strategy: string) => () =>
  run(`${python}/bin/ansible-playbook`, ['-i', `${room}/hosts.json`, `${import.meta.dirname}/site.yaml`], {
    LC_ALL: 'C.UTF-8',
    ANSIBLE_HOME: room,
    ANSIBLE_PIPELINING: '1',
    ANSIBLE_FORKS: '20',
    ANSIBLE_STRATEGY: strategy,
    ANSIBLE_STRATEGY_PLUGINS: globSync(`${python}/lib/*/site-packages/ansible_mitogen/plugins/strategy`)[0],
    ANSIBLE_PYTHON_INTERPRETER: '/usr/bin/python3',
    ANSIBLE_SSH_ARGS: `-o ControlMaster=auto -o ControlPersist=600 -o ControlPath=${room}/%C -o UserKnownHostsFile=${known}`,
  })

const TOOLS = {
  Caravan: () =>
    run(process.execPath, ['node_modules/.bin/zx', 'playbooks/site.mjs', '--inventory', ours, '--yes'], {
      CARAVAN_AGE_IDENTITY: labPath('age-identity.txt'),
    }),
  pyinfra: () =>
    run(`${python}/bin/pyinfra`, ['-y', '--no-wait', `${room}/hosts.py`, `${import.meta.dirname}/deploy.py`]),
  'Ansible with Mitogen': ansible('mitogen_free'),
  'Ansible with pipelining': ansible('free'),
}

const writeInventories = (ways: readonly Pick<Relay, 'address' | 'port'>[], states: readonly object[]): void => {
  const data = parse(inventoryText())
  const hosts = inventory.hosts.map(({ name, ssh }, index) => {
    const { address, port } = ways[index] as Relay
    Object.assign(data.hosts[name], { address, port })
    const vars = {
      ...states[index],
      ...{ ansible_port: port, ansible_user: 'root', ansible_ssh_private_key_file: key },
      ...{ ssh_port: port, ssh_user: 'root', ssh_key: key, ssh_known_hosts_file: known },
    }
    return { entry: [address, vars] as const, line: `${address},[${address}]:${port} ${ssh.hostKeys[0]}\n` }
  })
  const entries = hosts.map(({ entry }) => entry)
  writeFileSync(ours, stringify(data))
  writeFileSync(known, hosts.map(({ line }) => line).join(''))
  writeFileSync(`${room}/hosts.json`, JSON.stringify({ all: { hosts: Object.fromEntries(entries) } }))
  writeFileSync(`${room}/hosts.py`, `lab = [tuple(one) for one in ${JSON.stringify(entries)}]\n`)
}

const onAll = (script: string) => Promise.all(inventory.hosts.map(({ name }) => on(name, script)))

/** The tools take turns, so that other load hits all alike. Returns the median seconds of each. */
const measure = async (changes: boolean): Promise<readonly number[]> => {
  const tools = Object.entries(TOOLS).map(([name, work]) => ({ name, work, times: [] as number[] }))
  for (let round = 0; round < Number(values.rounds); round++)
    for (const { name, work, times } of tools) {
      if (changes) await onAll(`echo '# drift' >>${CHANGED}`)
      const began = performance.now()
      await work()
      times.push((performance.now() - began) / 1000)
      console.error(`${name}: ${times.at(-1)?.toFixed(1)} s`)
      await onAll(`! grep '# drift' ${CHANGED}`)
    }
  return tools.map(({ times }) => times.sort((a, b) => a - b)[Math.floor(times.length / 2)] ?? Number.NaN)
}

const open: Relay[] = []
try {
  await run('python3', ['-m', 'venv', python])
  await run(`${python}/bin/pip`, ['install', '--quiet', ...PEERS])
  const states = await Promise.all(inventory.hosts.map((host) => stateOf(host, room)))
  console.log(
    `${PEERS.join(', ')} check ${states.flatMap(Object.values).flat().length} things. Medians of ${values.rounds}.\n`,
  )
  console.log(`| | delay | ${Object.keys(TOOLS).join(' | ')} |\n|---|---|---|---|---|---|`)
  for (const delay of values.delays.split(',').map(Number)) {
    const ways = await Promise.all(
      inventory.hosts.map(({ address }, index) =>
        delay === 0 ? { address, port: 22, close: () => {} } : relay(`127.0.0.${index + 2}`, address, delay / 2),
      ),
    )
    open.push(...ways)
    writeInventories(ways, states)
    // it learns the facts of these addresses
    await TOOLS.Caravan()
    for (const name of values.cases.split(',')) {
      const [own = 0, ...peers] = await measure(name === 'changed')
      const cells = peers.map((seconds) => `${seconds.toFixed(1)} s (${(seconds / own).toFixed(1)} ×)`)
      console.log(
        `| ${name === 'changed' ? 'one file changed' : 'no change'} | ${delay} ms | ${own.toFixed(1)} s | ${cells.join(' | ')} |`,
      )
    }
  }
} finally {
  for (const { close } of open) close()
  for (const path of [room, ours]) rmSync(path, { recursive: true, force: true })
}
