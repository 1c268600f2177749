/** npm run bench: Caravan beside pyinfra and Ansible. It replaces the lab's machines. docs/benchmarks.md has the method. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { caravanRoot } from '../../src/core/local/project.ts'
import { makeIdentity } from '../../src/core/secrets/identity.ts'
import { labReset } from '../../src/lab/index.ts'
import { NODES, on } from '../slow/lab/machines.ts'
import { median, secondsOf } from '../slow/lab/meter.ts'
import { checkOut } from '../slow/lab/releases.ts'
import { commands } from './commands.ts'
import { example } from './example.ts'
import { families } from './families.ts'
import { HOST, type Job, onAll, type Step, type Tool } from './job.ts'
import { CPU_OF_MACHINE, commitAll, cpuOfCommands, installCaravan, installPeers, runIn } from './tools.ts'

/** The example comes last, because it replaces the project's plays. */
const JOBS: Readonly<Record<string, Job>> = { ...families, ...commands, example }

const { values, positionals } = parseArgs({
  options: { rounds: { type: 'string', default: '1' }, beside: { type: 'string' } },
  allowPositionals: true,
})

/** A column of the table. */
type Runner = Readonly<{ name: string; tool: Tool; project: string; caravan?: string }>

const room = mkdtempSync(join(tmpdir(), 'bench-'))
const teardown = (undo: () => void) => process.once('exit', undo)
teardown(() => rmSync(room, { recursive: true }))

const install = async (): Promise<readonly Runner[]> => {
  const [project, other] = [join(room, 'project'), join(room, 'other')]
  const own: Runner = { name: 'Caravan', tool: 'Caravan', project, caravan: 'npx caravan' }
  await makeIdentity(join(room, 'identity'))
  await installCaravan(caravanRoot, project)
  if (values.beside !== undefined) {
    await installCaravan(checkOut({ teardown }, values.beside), other)
    return [own, { ...own, name: values.beside, project: other }]
  }
  await installPeers(room)
  const peers = (['pyinfra', 'Ansible with Mitogen'] as const).map((tool) => ({ name: tool, tool, project }))
  return [own, { ...own, name: 'without npx', caravan: 'node_modules/.bin/caravan' }, ...peers]
}

type Cost = Readonly<{ seconds: number; cpu: number }>

const cpuOfMachines = async () => (await onAll(CPU_OF_MACHINE)).reduce((sum, seconds) => sum + Number(seconds), 0)

const costOf = async (command: string, { project, caravan }: Runner): Promise<Cost> => {
  const before = (values.beside ? await cpuOfMachines() : 0) + cpuOfCommands()
  const seconds = await secondsOf(() => runIn(project, `caravan='${caravan}'\n${command}`))
  return { seconds, cpu: cpuOfCommands() + (values.beside ? await cpuOfMachines() : 0) - before }
}

type Sample = Cost & Readonly<{ step: string; runner: Runner; state: string }>

/** Each tool starts without open connections, and Caravan without the facts of an earlier run. */
const samplesOf = async (job: Job, size: number, runner: Runner): Promise<readonly Sample[]> => {
  const steps = job.steps(runner.project, size).filter((step) => step.commands[runner.tool] !== undefined)
  if (steps.length === 0) return []
  await job.reset?.()
  await onAll('for session in $(pgrep -P "$(cat /run/sshd.pid)"); do [ $session = $PPID ] || kill $session; done')
  rmSync(join(runner.project, '.caravan'), { recursive: true, force: true })
  const sample = async ({ name, before, commands: all, state }: Step): Promise<Sample> => {
    await before?.()
    const cost = await costOf(all[runner.tool] as string, runner)
    return { ...cost, step: name, runner, state: state === undefined ? '' : await on(HOST, state) }
  }
  const samples = []
  for (const step of steps) samples.push(await sample(step))
  return samples
}

const cellsOf = (samples: readonly Sample[], runners: readonly Runner[]): readonly string[] => {
  const other = samples.find(({ state }) => state !== samples[0]?.state)
  if (other) throw new Error(`${other.runner.name} leaves\n${other.state}\nand Caravan\n${samples[0]?.state}`)
  const mediansOf = (key: keyof Cost) =>
    runners.map((runner) => median(samples.filter((one) => one.runner === runner).map((one) => one[key])))
  const shown = (all: readonly number[]) => all.map((seconds) => (Number.isNaN(seconds) ? '' : seconds.toFixed(2)))
  const [own = 0, second = 0, ...peers] = mediansOf('seconds')
  if (values.beside !== undefined) {
    const [ours = 0, theirs = 0] = mediansOf('cpu')
    return [...shown([own, second, own / second]), ...shown([ours, theirs, ours / theirs])]
  }
  const fastest = Math.min(...peers.filter((seconds) => !Number.isNaN(seconds)))
  const name = runners[peers.indexOf(fastest) + 2]?.name.replace('Ansible with ', '')
  return [...shown([own, second, ...peers]), `${(fastest / own).toFixed(1)} × ${name}`]
}

const printRows = async (name: string, job: Job, size: number, runners: readonly Runner[]): Promise<void> => {
  for (const project of new Set(runners.map((runner) => runner.project))) {
    await job.prepare?.(project, size)
    await commitAll(project)
  }
  const samples = []
  // the tools take turns, so that other load hits all alike
  for (let round = 0; round < Number(values.rounds); round++)
    for (const runner of runners) samples.push(...(await samplesOf(job, size, runner)))
  for (const [step, ofStep] of Map.groupBy(samples, (sample) => sample.step)) {
    const isBound = job.boundBy && (step === 'first run' || (step === 'one change' && job !== example))
    const title = isBound ? `${step}, bound by ${job.boundBy}` : step
    console.log(`| ${[name, size, title, ...cellsOf(ofStep, runners)].join(' | ')} |`)
  }
}

/** `users` runs that job at its two sizes, and `users=500` at this one. */
const chosen = (positionals.length > 0 ? positionals : Object.keys(JOBS)).map((word) => word.split('='))

if (positionals.join() === 'fleet') await import('../slow/scale/bench.ts')
else if (chosen.every(([name = '']) => Object.hasOwn(JOBS, name))) {
  await labReset({ nodes: NODES.length, log: console.error })
  const runners = await install()
  const names = runners.map((runner) => runner.name)
  const ratios = values.beside ? ['ratio', ...names.map((name) => `CPU of ${name}`), 'ratio'] : ['speed']
  const columns = ['work', 'size', 'run', ...names, ...ratios]
  console.log(`| ${columns.join(' | ')} |\n|---|--:|---${'|--:'.repeat(columns.length - 3)}|`)
  for (const [name = '', own] of chosen) {
    const job = JOBS[name] as Job
    for (const size of own === undefined ? job.sizes : [Number(own)])
      await printRows(name, job, size, runners).catch((error) => {
        console.error(`${name}=${size} has failed: ${error.message}`)
        process.exitCode = 1
      })
  }
} else {
  console.error(
    `usage: npm run bench -- [--rounds N] [--beside COMMIT] [JOB[=SIZE]]…, or fleet\njobs: ${Object.keys(JOBS).join(', ')}`,
  )
  process.exitCode = 1
}
