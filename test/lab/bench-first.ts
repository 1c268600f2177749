/** npm run bench:first: a first run beside apt alone and the programs' own waits. It gives the lab new machines, twice. */
import type { RunEvent } from '../../core/events/schema.ts'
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
const [whole, ran] = await timed(() => site(['--yes']))
if (ran.exit !== 0) throw new Error(ran.errors.join('\n'))

const events = ran.events as readonly (RunEvent & { time: string })[]
const timeOf = (event: (typeof events)[number] | undefined): number => Date.parse(event?.time ?? '') / 1000
/** When the last host had applied this resource. */
const applied = (resource: RegExp): number =>
  timeOf(events.findLast((event) => event.event === 'applied' && resource.test(event.resource)))
const nextPlay = (after: number): number =>
  timeOf(events.find((event) => event.event === 'play' && timeOf(event) > after))

const consulStarted = applied(/^service consul\./)
const parts = {
  'apt alone': apt,
  "Consul's election": nextPlay(consulStarted) - consulStarted,
  "Nomad's election and registration": applied(/^ready nomad runs jobs/) - applied(/^service nomad\./),
  "CrateDB's deployment": applied(/^nomadDeployment/) - applied(/^nomadJob/),
}
const sum = Object.values(parts).reduce((all, seconds) => all + seconds)
const cells = [whole, ...Object.values(parts)].map((seconds) => `${seconds.toFixed()} s`)

console.log(`| first run | ${Object.keys(parts).join(' | ')} | ratio to their sum |\n${'|---'.repeat(6)}|`)
console.log(`| ${cells.join(' | ')} | ${(whole / sum).toFixed(2)} × |`)
