/** Replaces volumes with their backups. The copies are complete before any job stops, and no data is deleted. */
import { asCaravanError, CaravanError } from '../../../core/errors.ts'
import { quote } from '../../../core/remote/shell.ts'
import { type CommonOptions, commandOf } from '../../../core/terminal/cli.ts'
import { size } from '../../../core/text/layout.ts'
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
import { type State, savedVolumes, stateOf, type Volume } from './program.ts'

type Input = PlaybookInput<Pick<CommonOptions, 'lab' | 'inventory'> & Readonly<{ json?: boolean }>>

/** A volume, and the backup that it gets. */
export type Restore = Volume & Readonly<{ backup: State['backups'][number] }>

/** The volumes of these hosts that are newer than their backups, each with its newest one. */
export const pendingRestores = async (input: Input): Promise<readonly Restore[]> => {
  const restores: Restore[] = []
  for (const volume of savedVolumes(input)) {
    const { awaitsRestore, backups } = await stateOf(volume)
    const backup = backups.at(-1)
    if (awaitsRestore && backup !== undefined) restores.push({ ...volume, backup })
  }
  return restores
}

export const restoreCommand = (volumes: readonly Volume[], { options }: Input): string =>
  `${commandOf('restore', options)} --volume ${quote(volumes.map(({ id }) => id).join(','))}`

/** @throws CaravanError */
export const restoreVolumes = async (restores: readonly Restore[], input: Input): Promise<void> => {
  const { inventory, fleet, ui, options } = input
  const onServer: OnServer = (script) => onNomadServer(inventory.hosts, fleet, script)
  const print = (line: string) => void (options.json || ui.print(safeLine(line)))
  const jobs = await replaceData(restores, { onServer, print }).catch((error) => {
    const [name, ...otherNames] = new Set(restores.map(({ backup }) => backup.name))
    const again = `${restoreCommand(restores, input)}${otherNames.length === 0 ? ` ${name}` : ''}`
    throw asCaravanError(error).with({ hint: `no data was deleted. Fix the cause, then: ${again}` })
  })
  for (const job of jobs)
    if (!(await becomesHealthy(job, onServer)))
      throw new CaravanError(`the data is back, but the job ${keyOf(job.Job)} is not healthy`, {
        hint: `${commandOf('status', options)} shows the reason`,
      })
  for (const { id, backup } of restores) print(`${id} is restored from ${backup.name}`)
}

type Surroundings = Readonly<{ onServer: OnServer; print: (line: string) => void }>

/** Returns the jobs that were started again. */
const replaceData = async (restores: readonly Restore[], surroundings: Surroundings) => {
  const { print } = surroundings
  await resume(restores, surroundings)
  for (const restore of restores) {
    const { id, call, backup } = restore
    if (backup.isDump) await provideTask(restore, surroundings)
    print(`${id}: restores a copy of ${backup.name}`)
    print(`${id}: the copy is complete (${size(Number(await call('stage', [backup.name])))})`)
  }
  return whileStopped(restores, 'swap', surroundings)
}

/** A dump is loaded in a copy of its task. A database that is too broken to run gets an empty directory first. */
const provideTask = async (restore: Restore, surroundings: Surroundings): Promise<void> => {
  const { id, call } = restore
  if ((await call('has-task')) === 'true') return
  if ((await jobsOf([restore], surroundings)).length === 0)
    throw new CaravanError(`volume ${id}: its dump is loaded with the task's image, so its job must be submitted`)
  surroundings.print(`${id}: its task does not run, so it starts on an empty directory first`)
  await whileStopped([restore], 'empty', surroundings)
}

const jobsOf = async (volumes: readonly Volume[], { onServer }: Surroundings): Promise<readonly Registration[]> => {
  const jobs = new Map<string, Registration>()
  for (const { name, host } of volumes)
    for (const job of await jobsOnVolume(name, host.slot ?? 0, onServer)) jobs.set(keyOf(job.Job), job)
  return [...jobs.values()]
}

const whileStopped = async (restores: readonly Restore[], verb: 'swap' | 'empty', surroundings: Surroundings) => {
  const { onServer, print } = surroundings
  const jobs = await jobsOf(restores, surroundings)
  const names = jobs.map(({ Job }) => keyOf(Job)).join(', ')
  for (const { call } of restores) await call('stopping', [], JSON.stringify(jobs))
  if (jobs.length > 0) print(`stops ${names}`)
  try {
    await stopJobs(jobs, onServer)
    for (const { id, host, call, backup } of restores) {
      const aside = await call(verb, [backup.name])
      if (aside !== '') print(`${id}: its previous data stays in ${aside} on ${host.name}, until you delete it`)
    }
  } finally {
    if (jobs.length > 0) print(`starts ${names}`)
    await startJobs(jobs, onServer)
  }
  for (const { call } of restores) await call('started')
  return jobs
}

/** Starts the jobs that an interrupted restore has left stopped. */
const resume = async (restores: readonly Restore[], { onServer }: Surroundings): Promise<void> => {
  for (const { call } of restores) await startJobs(JSON.parse((await call('stopped')) || '[]'), onServer)
}
