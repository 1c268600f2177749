/** npm run bench:fleet: what the controller spends on 10, 100 and 1,000 toy hosts. */
import { spawnSync } from 'node:child_process'

console.log('| hosts | CPU a host: no change | plan | apply | peak memory |\n|---|---|---|---|---|')
for (const hosts of [10, 100, 1000]) {
  const { stderr } = spawnSync(process.execPath, [`${import.meta.dirname}/fleet.ts`, `${hosts}`], { encoding: 'utf8' })
  const { cpu, mib } = JSON.parse(stderr.trim().split('\n').at(-1) ?? '')
  const each = Object.values<number>(cpu).map((seconds) => `${((seconds / hosts) * 1000).toFixed()} ms`)
  console.log(`| ${hosts} | ${each.join(' | ')} | ${mib.toFixed()} MiB |`)
}
