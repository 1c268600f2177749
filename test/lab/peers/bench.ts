/** npm run bench:peers: Caravan beside pyinfra and Ansible. docs/benchmarks.md has the method and the flags. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { nodeNamed } from '../../../lab/index.ts'
import { NODES } from '../machines.ts'
import { median, secondsOf } from '../meter.ts'
import { type Relay, relay } from '../relay.ts'
import type { Case, Converge, Name } from './case.ts'
import { installTools, LOOPBACK, PEERS, routedInventory, TOOLS, writeInventories } from './tools.ts'

const text = (value: string) => ({ type: 'string', default: value }) as const
const { values } = parseArgs({
  options: {
    example: { type: 'boolean' },
    rounds: text('5'),
    budget: text('Infinity'),
    delays: text('0,30'),
    cases: { type: 'string' },
    roles: text(''),
    peer: text(''),
  },
})

const names = Object.keys(TOOLS).filter((name) => name === 'Caravan' || name.includes(values.peer))

/** The tools take turns, so that other load hits all alike. Returns the seconds of each tool's runs. */
const measure = async (room: string, relays: readonly Relay[], one: Case): Promise<readonly number[][]> => {
  const converge: Converge = (tool, site) => {
    writeInventories(room, relays, site)
    return TOOLS[tool](room, site)
  }
  const opened = await one.open(converge, room)
  const tools = names.map((name) => ({ name: name as Name, times: [] as number[] }))
  for (let round = 0; round < Number(values.rounds); round++)
    for (const { name, times } of tools) {
      if (times.reduce((sum, seconds) => sum + seconds, 0) > Number(values.budget)) continue
      const running = converge(name, await one.before(opened))
      times.push(await secondsOf(() => running))
      console.error(`${name}: ${times.at(-1)?.toFixed(1)} s`)
      await one.prove(converge, name, await running)
    }
  rmSync(routedInventory(opened))
  return tools.map(({ times }) => times)
}

const rowOf = async (one: Case, delay: number): Promise<string> => {
  const room = mkdtempSync(join(tmpdir(), 'caravan-peers-'))
  const relayed = delay === 0 ? [] : NODES
  const relays = await Promise.all(relayed.map((name) => relay(LOOPBACK, nodeNamed(name).address, delay / 2)))
  try {
    const all = await measure(room, relays, one)
    const [own = 0, ...peers] = all.map(median)
    const cells = peers.map((seconds) => `${seconds.toFixed(1)} s (${(seconds / own).toFixed(1)} ×)`)
    const runs = all.map(({ length }) => length).join(', ')
    return [one.title, `${delay} ms`, `${own.toFixed(1)} s`, ...cells, runs].join(' | ')
  } finally {
    for (const { close } of relays) close()
    rmSync(room, { recursive: true, force: true })
  }
}

const { cases, packages } = await (values.example ? import('./example/cases.ts') : import('./cluster/cases.ts'))
const known = cases(values.roles.split(',').filter(Boolean))
const chosen = values.cases?.split(',').map((name) => known[name]) ?? Object.values(known)
if (chosen.every((one) => one !== undefined)) {
  await installTools(packages)
  console.error(PEERS.join(', '))
  console.log(`| case | delay | ${names.join(' | ')} | runs of each |\n${'|---'.repeat(names.length + 3)}|`)
  for (const one of chosen)
    for (const delay of values.delays.split(',')) console.log(`| ${await rowOf(one, Number(delay))} |`)
} else {
  console.error(`--cases takes some of ${Object.keys(known).join(', ')}`)
  process.exitCode = 1
}
