/** npm run bench -- fleet: what the controller spends on 30, 300 and 3,000 hosts. */
import { spawnSync } from 'node:child_process'

/** Runs a script of this directory in a new process. The last line of its stderr is the result. */
const costOf = (script: string, hosts: number) => {
  const args = ['--expose-gc', `${import.meta.dirname}/${script}`, `${hosts}`]
  const { stderr, status } = spawnSync(process.execPath, args, { encoding: 'utf8', maxBuffer: 1e8 })
  if (status !== 0) throw new Error(stderr)
  return JSON.parse(stderr.trim().split('\n').at(-1) ?? '')
}

/** Each host of the site lists all others, so a larger cluster takes too long. */
const MOST_OF_SITE = 300

const COLUMNS = ['hosts', 'no change', 'plan', 'apply', 'peak memory', "the site's roles"]
console.log(`| ${COLUMNS.join(' | ')} |\n${'|---'.repeat(COLUMNS.length)}|`)
for (const hosts of [30, 300, 3000]) {
  const each = (seconds: number): string => `${((seconds / hosts) * 1000).toFixed()} ms`
  const [toys, site] = [costOf('fleet.ts', hosts), hosts <= MOST_OF_SITE && costOf('site.ts', hosts)]
  const cells = [
    hosts,
    ...Object.values<number>(toys.cpu).map(each),
    `${toys.mib.toFixed()} MiB`,
    site ? `${each(site.cpu)}, ${(site.mib / hosts).toFixed(2)} MiB` : '',
  ]
  console.log(`| ${cells.join(' | ')} |`)
}
