/** Serializes changes to the lab, because two test files may call `labUp` at once. */
import { readFileSync } from 'node:fs'
import { link, mkdir, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { labPath } from './config.ts'
import { LabError } from './errors.ts'
import { startTime, waitFor } from './processes.ts'
import { requireRoot } from './requirements.ts'

const SILENT_SECONDS = 5

/** Runs `work` under the lab's lock. @throws LabError without root, or after 10 minutes */
export const locked = <T>(work: () => Promise<T>): Promise<T> => lockedBy(labPath('lock'), 10, work)

/** Runs `work` under the lock `file`. @throws LabError without root, or after `minutes` */
export const lockedBy = async <T>(file: string, minutes: number, work: () => Promise<T>): Promise<T> => {
  requireRoot()
  await mkdir(dirname(file), { recursive: true })
  if (!(await waitFor(() => take(file), SILENT_SECONDS))) {
    console.error(`waiting up to ${minutes} minutes for process ${owner(file)}, which holds ${file}`)
    if (!(await waitFor(() => take(file), minutes * 60)))
      throw new LabError(`lab: process ${owner(file)} still holds ${file} after ${minutes} minutes`, {
        hint: 'end that process, or run the command again',
      })
  }
  try {
    return await work()
  } finally {
    await rm(file, { force: true })
  }
}

const take = async (file: string): Promise<boolean> => {
  const mine = `${file}.${process.pid}`
  await writeFile(mine, String(process.pid))
  try {
    await link(mine, file) // atomic, so the lock file always names its owner
    return true
  } catch {
    const pid = owner(file)
    if (pid && !startTime(pid)) await rm(file, { force: true }) // its owner was killed
    return false
  } finally {
    await rm(mine, { force: true })
  }
}

const owner = (file: string): number | undefined => {
  try {
    return Number(readFileSync(file, 'utf8')) || undefined
  } catch {
    return undefined
  }
}
