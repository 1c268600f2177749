/** npm run test:due: runs the slow files that are due. CONTRIBUTING.md describes it. */
import { execFileSync } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { didYouMean } from '../../core/text/nearest.ts'
import { labDown, labReset } from '../../lab/index.ts'
import { inventoryPath } from '../../lab/inventory.ts'
import { PATH } from '../programs/known.ts'
import { NEEDING_A_PUBLISHER, SLOW_FILES, type SlowFile } from './parts.ts'
import { codeOf, REASONS, readPasses, recordPass, whyDue } from './passes.ts'
import { passesWhole, usesOnly } from './run-file.ts'
import { bootSavedCluster, deleteSavedCluster, hasSavedCluster, saveCluster } from './saved-cluster.ts'

const OPTIONS = {
  check: { type: 'boolean' },
  minutes: { type: 'string', default: 'Infinity' },
  programs: { type: 'string' },
} as const

const USAGE = `usage: npm run test:due -- [--check] [--minutes N] [--programs DIRECTORY] [FILE or SUITE]…
Without --check, it replaces the lab's machines and files.`

/** The time to set up, save and boot a cluster on two cores. */
const CLUSTER_SECONDS = 300

const SCRIPTS: Readonly<Record<string, string>> = { lab: 'test:lab:full', scale: 'test:fuzz' }

const suiteOf = ({ name }: SlowFile): string => name.slice(0, name.indexOf('/'))

const filesNamed = (word: string): readonly SlowFile[] => {
  const files = SLOW_FILES.filter((file) => [file.name, file.path, suiteOf(file)].includes(word))
  if (files.length > 0) return files
  const names = SLOW_FILES.map(({ name }) => name)
  throw new Error(`"${word}" is not a slow file or a suite${didYouMean(word, names)}`)
}

const dueAmong = (files: readonly SlowFile[]) => {
  const passes = readPasses()
  const judged = files.map((file) => ({ ...file, reason: whyDue(passes[file.name], codeOf(file.covers)) }))
  return REASONS.flatMap((reason) => judged.filter((file) => file.reason === reason))
}

/** `down` also drops the programs that an earlier file has brought. */
const renewMachines = async (file: SlowFile, programs: string | undefined): Promise<void> => {
  await labDown()
  // the lab keeps edits of its inventory, and an interrupted file leaves some
  rmSync(inventoryPath(), { force: true })
  await labReset({ log: console.log, ...(programs && suiteOf(file) === 'crate' && { programs }) })
}

const usesSavedCluster = ({ machines }: SlowFile): boolean => machines === 'cluster' || machines === 'own cluster'

const startSavedCluster = async (file: SlowFile): Promise<void> => {
  if (!hasSavedCluster()) {
    console.log('setting up a cluster, and saving its disks')
    await renewMachines(file, undefined)
    await saveCluster()
    await labDown()
  }
  console.log('booting the saved cluster')
  await bootSavedCluster()
}

const prepareMachines = async (file: SlowFile, programs: string | undefined): Promise<void> => {
  if (!usesSavedCluster(file)) return renewMachines(file, programs)
  // this fails if another checkout has the lab, which is not a fault of the saved disks
  await labDown()
  await startSavedCluster(file).catch(async (error: Error & { stdout?: string }) => {
    console.log(`the saved cluster failed, so ${file.name} gets new machines: ${error.message}\n${error.stdout ?? ''}`)
    deleteSavedCluster()
    await renewMachines(file, programs)
  })
}

const runAndRecord = async (file: SlowFile): Promise<boolean> => {
  const commit = execFileSync('git', ['rev-parse', '--short=8', 'HEAD'], { encoding: 'utf8' }).trim()
  const code = codeOf(file.covers)
  const script = SCRIPTS[suiteOf(file)] ?? `test:${suiteOf(file)}`
  const began = performance.now()
  const command = ['npm', 'run', '-s', script, '--', file.path] as const
  const isNarrowed = usesOnly(readFileSync(file.path, 'utf8'))
  const hasPassed = (await passesWhole(command, (text) => process.stdout.write(text))) && !isNarrowed
  const seconds = Math.round((performance.now() - began) / 1000)
  if (hasPassed && codeOf(file.covers).hash !== code.hash) {
    console.log(`${file.name} is not recorded, because its part changed while it ran`)
    return true
  }
  recordPass(file.name, hasPassed ? { commit, seconds, ...code } : undefined)
  console.log(`${file.name} ${hasPassed ? 'passed' : 'failed or skipped a test'}, in ${seconds} s`)
  return hasPassed
}

/** Returns the files that failed. */
const runDue = async (files: readonly SlowFile[], minutes: number, programs: string | undefined) => {
  // some files start programs of the unit tests, such as age
  execFileSync(process.execPath, ['test/programs/cli.ts', 'fetch'], { stdio: 'inherit' })
  process.env.PATH = PATH
  const failed: string[] = []
  let running: SlowFile['machines'] | undefined
  for (const file of dueAmong(files)) {
    const needsMachines = file.machines !== 'none' && file.machines !== running
    const lastSeconds = readPasses()[file.name]?.seconds ?? 0
    const seconds = lastSeconds + (needsMachines && usesSavedCluster(file) ? CLUSTER_SECONDS : 0)
    if (process.uptime() + seconds > minutes * 60) {
      console.log(`${file.name} is left out, because it may take ${Math.ceil(seconds / 60)} min`)
      continue
    }
    if (needsMachines) await prepareMachines(file, programs)
    const hasPassed = await runAndRecord(file)
    if (!hasPassed) failed.push(file.name)
    const isShared = file.machines === 'cluster' || file.machines === 'shop'
    running = hasPassed && isShared ? file.machines : undefined
  }
  return failed
}

const main = async (): Promise<void> => {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true })
  const minutes = Number(values.minutes)
  if (!(minutes > 0)) throw new Error(`--minutes must be a number above 0, not "${values.minutes}"`)
  const selected = positionals.length === 0 ? SLOW_FILES : [...new Set(positionals.flatMap(filesNamed))]
  const leftOut = selected.filter(({ name }) => name in NEEDING_A_PUBLISHER && !positionals.includes(name))
  const files = selected.filter((file) => !leftOut.includes(file))
  const failed = values.check ? [] : await runDue(files, minutes, values.programs)
  const due = dueAmong(files)
  for (const { name, reason } of due) console.log(`${name}: ${failed.includes(name) ? 'has just failed' : reason}`)
  for (const { name } of leftOut) console.log(`not counted: ${name}, which needs ${NEEDING_A_PUBLISHER[name]}`)
  console.log(`due: ${due.length} of ${files.length} slow files`)
  process.exitCode = due.length === 0 ? 0 : 1
}

await main().catch((error: NodeJS.ErrnoException) => {
  console.error(error.code === 'ERR_PARSE_ARGS_UNKNOWN_OPTION' ? USAGE : `test:due: ${error.message}`)
  process.exitCode = 1
})
