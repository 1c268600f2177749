/** npm run bench:waits: the start, `status` and many files, each beside its yardstick. It needs a converged lab. */
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { words } from '../../core/remote/shell.ts'
import { labStart, labStop, nodeNamed } from '../../lab/index.ts'
import { sshOptions } from '../../lab/ssh.ts'
import { labInventory, on } from './machines.ts'
import { median, secondsOf } from './meter.ts'
import { run } from './peers/tools.ts'

type Work = () => Promise<unknown>

const zx = (...args: readonly string[]) => run(process.execPath, ['node_modules/.bin/zx', ...args])

/** Runs all in turns, and prints the median of each with its ratio to the first. */
const compare = async (rounds: number, works: Readonly<Record<string, Work>>, before?: Work): Promise<void> => {
  const all = Object.entries(works).map(([name, work]) => ({ name, work, times: [] as number[] }))
  for (let round = 0; round < rounds; round++)
    for (const { work, times } of all) {
      await before?.()
      times.push(await secondsOf(work))
    }
  for (const { name, times } of all)
    console.log(
      `| ${name} | ${median(times).toFixed(2)} s | ${(median(times) / median(all[0]?.times ?? [])).toFixed(1)} × |`,
    )
}

await run(process.execPath, ['packaging/build.ts'])
await compare(15, {
  '`zx --version`': () => zx('--version'),
  '`site --version`, package': () => zx('dist/playbooks/site.mjs', '--version'),
  '`site --version`, repository': () => zx('playbooks/site.mjs', '--version'),
})

const status = () => zx('playbooks/status.mjs', '--lab')
await compare(7, { 'a rerun': () => zx('playbooks/site.mjs', '--lab', '--yes'), '`status`': status })

const room = mkdtempSync(join(tmpdir(), 'caravan-bench-'))
mkdirSync(`${room}/many`)
for (let number = 0; number < 1000; number++) writeFileSync(`${room}/many/${number}`, `file ${number}\n`)
const ssh = words(['ssh', ...sshOptions(), `root@${nodeNamed('node-1').address}`])
// in dist/, `caravan` is the package, as in a project of one's own
copyFileSync('test/lab/many.mjs', 'dist/playbooks/many.mjs')
const many =
  (vars: string, playbook = 'test/lab/many.mjs') =>
  () =>
    zx(playbook, '--inventory', labInventory(), '--yes', '--limit', 'node-1', '--vars', `many.${vars}`)
const tree = many(`source=${room}/many`)
const remove = () => on('node-1', 'rm -rf /srv/many')
const files = {
  '1,000 files with `tar` over `ssh`': () => run('sh', ['-c', `tar -cC ${room} many | ${ssh} tar -xC /srv`]),
  'a `tree` of 1,000 files': tree,
  'a `tree` of 1,000 files, package': many(`source=${room}/many`, 'dist/playbooks/many.mjs'),
  '1,000 `file` resources': many('files=1000'),
  '10,000 `file` resources': many('files=10000'),
}
await compare(7, files, remove)
  .then(remove)
  .then(tree)
  .then(() => compare(7, { 'a rerun of the `tree`': tree }))
  .finally(remove)
rmSync(room, { recursive: true })

await Promise.all([labStop('node-3'), on('node-2', 'systemctl stop haproxy coredns')])
const unhealthy = () => status().catch((error) => (error.code === 1 ? undefined : Promise.reject(error)))
await compare(3, { '`status` with one host off and two services stopped': unhealthy })
await Promise.all([labStart('node-3'), on('node-2', 'systemctl start haproxy coredns')])
