/** npm run bench:first: a first run beside apt alone and the programs' own waits. It gives the lab new machines, twice. */
import { labReset } from '../../lab/index.ts'
import { NODES, on, plannedIn, site } from './machines.ts'

const timed = async <T>(work: () => Promise<T>): Promise<readonly [number, T]> => {
  const began = performance.now()
  const result = await work()
  return [(performance.now() - began) / 1000, result]
}

await labReset({ log: console.error })
const planned = [...plannedIn(await site(['--check']), 'firm')]
const names = [...new Set(planned.flatMap((one) => / › package (.*)/.exec(one)?.[1] ?? []))].join(' ')
const install = `apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends ${names}`
const [apt] = await timed(() => Promise.all(NODES.map((name) => on(name, install))))

await labReset({ log: console.error })
const [whole, { exit, errors, summary }] = await timed(() => site(['--yes']))
if (exit !== 0) throw new Error(errors.join('\n'))
const waits = Math.max(...Object.values(summary?.hosts ?? {}).map(({ seconds }) => seconds.wait))

console.log('| first run | apt alone | waits | ratio to their sum |\n|---|---|---|---|')
console.log(
  `| ${[whole, apt, waits].map((seconds) => `${seconds.toFixed()} s`).join(' | ')} | ${(whole / (apt + waits)).toFixed(2)} × |`,
)
