/** npm run bench:peers: Caravan beside pyinfra and Ansible. docs/benchmarks.md has the method and the flags. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { labReset } from '../../../lab/index.ts'
import { on } from '../machines.ts'
import { relay } from '../relay.ts'
import { inventory, stateOf } from './state.ts'
import { INVENTORY, installTools, PEERS, toolsIn, writeInventories } from './tools.ts'

const text = (value: string) => ({ type: 'string', default: value }) as const
const { values } = parseArgs({
  options: {
    rounds: text('5'),
    budget: text('Infinity'),
    delays: text('0,30'),
    cases: text('same,changed,first'),
    roles: text(''),
  },
})

const onAll = (script: string) => Promise.all(inventory.hosts.map(({ name }) => on(name, script)))

/** No service restarts on it. */
const FILE = '/etc/modules-load.d/caravan-overlay.conf'
/** Ansible needs it on the hosts. Its installation is not timed. */
const PYTHON =
  'python3 -c "import apt" || { apt-get update && apt-get install -y --no-install-recommends python3-apt; }'

type Case = Readonly<{ title: string; roles: readonly string[]; before: () => Promise<unknown>; proof: string }>

const chosen = values.roles.split(',').filter(Boolean)
const CASES: Readonly<Record<string, Case>> = {
  same: { title: 'no change', roles: chosen, before: async () => {}, proof: `test -s ${FILE}` },
  changed: { title: 'one file changed', roles: chosen, before: () => onAll(`: >${FILE}`), proof: `test -s ${FILE}` },
  // the peers have no modules that form a cluster
  first: {
    title: 'first run, three roles',
    roles: ['base', 'firewall', 'docker'],
    before: () => labReset({ log: () => {} }).then(() => onAll(PYTHON)),
    proof: `test -s ${FILE} && docker info && nft list table inet caravan`,
  },
}

/** The tools take turns, so that other load hits all alike. Returns the seconds of each tool's runs. */
const measure = async (room: string, { roles, before, proof }: Case): Promise<readonly number[][]> => {
  const tools = Object.entries(toolsIn(room, roles)).map(([name, work]) => ({ name, work, times: [] as number[] }))
  for (let round = 0; round < Number(values.rounds); round++)
    for (const { name, work, times } of tools) {
      if (times.reduce((sum, seconds) => sum + seconds, 0) > Number(values.budget)) continue
      await before()
      const began = performance.now()
      await work()
      times.push((performance.now() - began) / 1000)
      console.error(`${name}: ${times.at(-1)?.toFixed(1)} s`)
      await onAll(proof)
    }
  return tools.map(({ times }) => times)
}

/** The lower one of an even number. */
const median = (times: readonly number[]): number =>
  times.toSorted((a, b) => a - b)[(times.length - 1) >> 1] ?? Number.NaN

const rowOf = async (one: Case, delay: number): Promise<string> => {
  const room = mkdtempSync(join(tmpdir(), 'caravan-peers-'))
  const routes = await Promise.all(
    inventory.hosts.map(({ address }, index) =>
      delay === 0 ? { address, port: 22, close: () => {} } : relay(`127.0.0.${index + 2}`, address, delay / 2),
    ),
  )
  try {
    // Caravan makes the state that the peers are given
    writeInventories(room, routes, [])
    await toolsIn(room, one.roles).Caravan()
    const states = await Promise.all(inventory.hosts.map((host) => stateOf(host, one.roles, room)))
    writeInventories(room, routes, states)
    console.error(`${one.title}: the peers check ${states.flatMap(Object.values).flat().length} things`)
    const all = await measure(room, one)
    const [own = 0, ...peers] = all.map(median)
    const cells = peers.map((seconds) => `${seconds.toFixed(1)} s (${(seconds / own).toFixed(1)} ×)`)
    return [one.title, `${delay} ms`, `${own.toFixed(1)} s`, ...cells, all.map(({ length }) => length).join(', ')].join(
      ' | ',
    )
  } finally {
    for (const { close } of routes) close()
    for (const path of [room, INVENTORY]) rmSync(path, { recursive: true, force: true })
  }
}

const cases = values.cases.split(',').map((name) => CASES[name])
if (cases.every((one) => one !== undefined)) {
  await Promise.all([installTools(), onAll(PYTHON)])
  console.error(PEERS.join(', '))
  console.log(`| case | delay | ${Object.keys(toolsIn('', [])).join(' | ')} | runs of each |\n${'|---'.repeat(7)}|`)
  for (const one of cases)
    for (const delay of values.delays.split(',')) console.log(`| ${await rowOf(one, Number(delay))} |`)
} else {
  console.error(`--cases takes some of ${Object.keys(CASES).join(', ')}`)
  process.exitCode = 1
}
