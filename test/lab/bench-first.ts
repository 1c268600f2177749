/** npm run bench:first [ROUNDS]: first runs beside the work that no tool can avoid. It replaces the lab's machines. */
import type { RunEvent } from '../../core/events/schema.ts'
import { labReset } from '../../lab/index.ts'
import { NODES, on, site } from './machines.ts'

type Event = RunEvent & { time: string }

const onAll = (script: string): Promise<string[]> => Promise.all(NODES.map((name) => on(name, script)))

const timed = async <T>(work: () => Promise<T>): Promise<readonly [number, T]> => {
  const began = performance.now()
  const result = await work()
  return [(performance.now() - began) / 1000, result]
}

/** When the last host first logged this. All machines have this computer's clock. */
const logged = async (unit: string, text: string): Promise<number> => {
  const lines = await onAll(`journalctl -u ${unit} -o short-unix | grep -F -m 1 '${text}'`)
  return Math.max(...lines.map(Number.parseFloat))
}

/** The seconds from the start of the last agent until all agents have logged this. */
const waitOf = async (unit: string, text: string): Promise<number> =>
  (await logged(unit, text)) - (await logged(unit, `Starting ${unit}.service`))

const firstRun = async () => {
  await labReset({ log: console.error })
  const [whole, ran] = await timed(() => site(['--yes']))
  if (ran.exit !== 0) throw new Error(ran.errors.join('\n'))
  const applied = (ran.events as readonly Event[]).filter((event) => event.event === 'applied')
  const timeOf = (type: string): number =>
    Date.parse(applied.findLast(({ resource }) => resource.startsWith(type))?.time ?? '') / 1000
  return {
    whole,
    waits: [
      await waitOf('consul', 'New leader elected'),
      await waitOf('nomad', 'node registration complete'),
      timeOf('nomadDeployment') - timeOf('nomadJob'),
    ],
    packages: new Set(applied.flatMap(({ resource }) => /^package (.*)/.exec(resource)?.[1] ?? [])),
    urls: (await on('node-1', 'grep -h ^http /var/lib/caravan/artifacts/*')).split('\n'),
  }
}

/** The seconds that new machines need for the packages, and then for downloading, hashing and unpacking the releases. */
const alone = async (packages: ReadonlySet<string>, urls: readonly string[]) => {
  await labReset({ log: console.error })
  const install = `apt-get install -y --no-install-recommends ${[...packages].join(' ')}`
  const [apt] = await timed(() => onAll(`apt-get update && DEBIAN_FRONTEND=noninteractive ${install}`))
  const fetches = urls.map(
    (url) =>
      `curl -fsS -o archive ${url} && openssl dgst -sha256 archive && ${url.endsWith('.zip') ? 'unzip -qo' : 'tar -xf'} archive`,
  )
  const [releases] = await timed(() => onAll(['cd "$(mktemp -d -p /var/tmp)"', ...fetches].join(' && ')))
  return { apt, releases }
}

const COLUMNS = ['first run', 'apt', 'Consul', 'Nomad', 'CrateDB', 'ratio', 'releases', 'ratio with releases']
console.log(`| ${COLUMNS.join(' | ')} |\n${'|---'.repeat(COLUMNS.length)}|`)
for (let round = 0; round < Number(process.argv[2] ?? 1); round++) {
  const { whole, waits, packages, urls } = await firstRun()
  const { apt, releases } = await alone(packages, urls)
  const sum = waits.reduce((all, wait) => all + wait, apt)
  const inSeconds = (seconds: number): string => `${seconds.toFixed()} s`
  const ratioTo = (seconds: number): string => `${(whole / seconds).toFixed(2)} ×`
  const cells = [...[whole, apt, ...waits].map(inSeconds), ratioTo(sum), inSeconds(releases), ratioTo(sum + releases)]
  console.log(`| ${cells.join(' | ')} |`)
}
