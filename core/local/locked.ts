import { readFile, rm, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { CaravanError } from '../errors.ts'
import { hasEnded, processName } from './own-process.ts'
import { quote } from './quote.ts'

/** Seconds that others may take: each holds the lock only while it reads and writes one small file. */
const TIMEOUT_SECONDS = 20

/** Works on a file under the lock `.NAME.lock`, which ends with its process. @throws CaravanError when it is held */
export const locked = async <Result>(file: string, work: () => Promise<Result>): Promise<Result> => {
  const lock = join(dirname(file), `.${basename(file)}.lock`)
  const deadline = Date.now() + TIMEOUT_SECONDS * 1000
  while (!(await take(lock))) {
    if (Date.now() > deadline)
      throw new CaravanError(`another process has been writing ${file} for ${TIMEOUT_SECONDS} s`, {
        hint: `look for that process; if it does not exist: rm ${quote(lock)}`,
      })
    await sleep(50)
  }
  return work().finally(() => rm(lock, { force: true }))
}

const take = async (lock: string): Promise<boolean> => {
  try {
    await writeFile(lock, processName() ?? '', { flag: 'wx', mode: 0o600 })
    return true
  } catch (error) {
    const { code = String(error) } = error as NodeJS.ErrnoException
    if (code !== 'EEXIST')
      throw new CaravanError(`${lock} cannot be written: ${code}`, { hint: `ls -ld ${quote(dirname(lock))}` })
  }
  await sweep(lock)
  return false
}

// Two may find the same dead holder, and the slower one must not remove the lock that the quicker one took since. So
// the process that removes it takes a lock for that first, which is named after the dead: a name that no other process ever has.
const sweep = async (lock: string): Promise<void> => {
  const holder = await holderOf(lock)
  if (!hasEnded(holder)) return
  const right = `${lock}.${holder.split(':').slice(2).join('.')}`
  if (!(await take(right))) return
  if ((await holderOf(lock)) === holder) await rm(lock, { force: true })
  await rm(right, { force: true })
}

const holderOf = (lock: string): Promise<string> => readFile(lock, 'utf8').catch(() => '')
