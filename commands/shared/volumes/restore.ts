/** Replaces volumes with their backups. The copies are complete before any job stops, and no data is deleted. */
import { asCaravanError, CaravanError, throwAll } from '../../../core/errors.ts'
import { quote } from '../../../core/remote/shell.ts'
import { type CommonOptions, commandOf } from '../../../core/terminal/cli.ts'
import { safeLine } from '../../../core/text/safe.ts'
import { keyOf } from '../../../hashicorp/nomad/parsed-job.ts'
import {
  becomesHealthy,
  jobsOnVolume,
  type OnServer,
  type Registration,
  startJobs,
  stopJobs,
} from '../../../hashicorp/nomad/pause.ts'
import { onNomadServer } from '../nomad-server.ts'
import type { PlaybookInput } from '../runner.ts'
import { despiteFailures, type Restore, savedVolumes, stateOf, type Volume } from './program.ts'
import { replaceDirectory, restorePlain, stageCopy } from './restore-plain.ts'

type Input = PlaybookInput<Pick<CommonOptions, 'lab' | 'inventory'> & Readonly<{ json?: boolean }>>

export type { Restore }

/**
 * The volumes of these hosts that are newer than their backups, each with its newest one, and those without a backup.
 * A volume whose backups cannot be read adds to `errors`.
 */
export const pendingRestores = async (input: Input, errors: unknown[]) => {
  const states = await despiteFailures(savedVolumes(input), errors, async (volume) => ({
    volume,
    ...(await stateOf(volume)),
  }))
  const restores: readonly Restore[] = states.flatMap(({ volume, awaitsRestore, backups }) =>
    awaitsRestore ? backups.slice(-1).map((backup) => ({ ...volume, backup })) : [],
  )
  return { restores, unsaved: states.filter(({ backups }) => backups.length === 0).map(({ volume }) => volume) }
}

export const restoreCommand = (volumes: readonly Volume[], { options }: Input): string =>
  `${commandOf('restore', options)} --volume ${quote(volumes.map(({ id }) => id).join(','))}`

/** Restores each volume that can be restored. The failures of the others go to `errors`. */
export const restoreVolumes = async (restores: readonly Restore[], input: Input, errors: unknown[]): Promise<void> => {
  const { inventory, fleet, ui, options } = input
  const onServer: OnServer = (script) => onNomadServer(inventory.hosts, fleet, script)
  const print = (line: string) => void (options.json || ui.print(safeLine(line)))
  const surroundings = { onServer, print }
  const failures: unknown[] = []
  const { plain = [], ofNomad = [] } = Object.groupBy(restores, ({ isPlain }) => (isPlain ? 'plain' : 'ofNomad'))
  const restoredPlain = await restorePlain(plain, print, { failures, errors })
  const staged = await despiteFailures(ofNomad, failures, (restore) => stage(restore, surroundings))
  const { jobs, changed } = await whileStopped(staged, 'swap', surroundings, failures).catch((error) => {
    failures.push(error)
    return NOTHING
  })
  const restored = [...restoredPlain, ...changed]
  const left = restores.filter((restore) => !restored.includes(restore))
  const hint = `no data was deleted. Fix the cause, then: ${commandToRepeat(left, input)}`
  errors.push(...failures.map((error) => asCaravanError(error).with({ hint })))
  await despiteFailures(jobs, errors, async (job) => {
    if (!(await becomesHealthy(job, onServer)))
      throw new CaravanError(`the job ${keyOf(job.Job)} is not healthy after the restore`, {
        hint: `${commandOf('status', options)} shows the reason`,
      })
  })
  for (const { id, backup } of restored) print(`${id} is restored from ${backup.name}`)
}

const commandToRepeat = (restores: readonly Restore[], input: Input): string => {
  const [name, ...otherNames] = new Set(restores.map(({ backup }) => backup.name))
  return `${restoreCommand(restores, input)}${otherNames.length === 0 ? ` ${name}` : ''}`
}

const NOTHING: Readonly<{ jobs: readonly Registration[]; changed: readonly Restore[] }> = { jobs: [], changed: [] }

type Surroundings = Readonly<{ onServer: OnServer; print: (line: string) => void }>

/** Restores a copy beside the volume. */
const stage = async (restore: Restore, surroundings: Surroundings): Promise<Restore> => {
  const { call, backup } = restore
  const { onServer, print } = surroundings
  // an interrupted restore may have left its jobs stopped
  await startJobs(JSON.parse((await call('stopped')) || '[]'), onServer)
  if (backup.isDump) await provideTask(restore, surroundings)
  return stageCopy(restore, print)
}

/** A dump is loaded in a copy of its task. A database that is too broken to run gets an empty directory first. */
const provideTask = async (restore: Restore, surroundings: Surroundings): Promise<void> => {
  const { id, call } = restore
  if ((await call('has-task')) === 'true') return
  if ((await jobsOf([restore], surroundings)).length === 0)
    throw new CaravanError(`volume ${id}: its dump is loaded with the task's image, so its job must be submitted`)
  surroundings.print(`${id}: its task does not run, so it starts on an empty directory first`)
  const errors: unknown[] = []
  await whileStopped([restore], 'empty', surroundings, errors)
  throwAll(errors)
}

const jobsOf = async (volumes: readonly Volume[], { onServer }: Surroundings): Promise<readonly Registration[]> => {
  const jobs = new Map<string, Registration>()
  for (const { name, host } of volumes)
    for (const job of await jobsOnVolume(name, host.slot ?? 0, onServer)) jobs.set(keyOf(job.Job), job)
  return [...jobs.values()]
}

/** Returns the jobs that were started again, and the volumes where the verb succeeded. */
const whileStopped = async (
  restores: readonly Restore[],
  verb: 'swap' | 'empty',
  surroundings: Surroundings,
  errors: unknown[],
) => {
  const { onServer, print } = surroundings
  const jobs = await jobsOf(restores, surroundings)
  const names = jobs.map(({ Job }) => keyOf(Job)).join(', ')
  const marked = await despiteFailures(restores, errors, (restore) =>
    restore.call('stopping', [], JSON.stringify(jobs)).then(() => restore),
  )
  if (marked.length === 0) return NOTHING
  if (jobs.length > 0) print(`stops ${names}`)
  let changed: readonly Restore[]
  try {
    await stopJobs(jobs, onServer)
    changed = await despiteFailures(marked, errors, (restore) => replaceDirectory(restore, verb, print))
  } finally {
    if (jobs.length > 0) print(`starts ${names}`)
    await startJobs(jobs, onServer)
  }
  return {
    jobs,
    changed: await despiteFailures(changed, errors, (restore) => restore.call('started').then(() => restore)),
  }
}
