/** Replaces plain volumes with their backups. Their hosts stop and start the units and containers. */
import { despiteFailures, type Restore, restoreCopy } from './program.ts'

type Print = (line: string) => void

/** Restores a copy beside the volume. @throws CaravanError */
export const stageCopy = async (restore: Restore, print: Print): Promise<Restore> => {
  const { id, backup } = restore
  print(`${id}: restores a copy of ${backup.name}`)
  const { size, notes } = await restoreCopy(restore, 'stage', backup.name)
  for (const line of [`the copy is complete (${size})`, ...notes]) print(`${id}: ${line}`)
  return restore
}

/** Puts the copy or an empty directory in the volume's place. @throws CaravanError */
export const replaceDirectory = async (restore: Restore, verb: 'swap' | 'empty', print: Print): Promise<Restore> => {
  const { id, host, call, backup } = restore
  const aside = await call(verb, [backup.name])
  if (aside !== '') print(`${id}: its previous data stays in ${aside} on ${host.name}, until you delete it`)
  return restore
}

/** Returns the restored volumes. The reasons for the others go to `failures`, and failed starts to `errors`. */
export const restorePlain = async (
  restores: readonly Restore[],
  print: Print,
  { failures, errors }: Readonly<Record<'failures' | 'errors', unknown[]>>,
): Promise<readonly Restore[]> => {
  // databases stop last and start first
  const ordered = restores.toSorted((first, second) => Number(second.backup.isDump) - Number(first.backup.isDump))
  const staged = await despiteFailures(ordered, failures, (restore) => stageCopy(restore, print))
  // a database and its files must not go back separately
  const blocked = new Set(ordered.filter((restore) => !staged.includes(restore)).map(({ host }) => host.name))
  for (const name of blocked) print(`nothing is replaced on ${name}. --volume restores single volumes`)
  return replaceTogether(
    staged.filter(({ host }) => !blocked.has(host.name)),
    print,
    { failures, errors },
  )
}

const replaceTogether: typeof restorePlain = async (staged, print, { failures, errors }) => {
  const stopped = new Map<Restore, string>()
  await despiteFailures(staged.toReversed(), failures, async (restore) => {
    const names = (await restore.call('pause')).replaceAll('\n', ', ')
    stopped.set(restore, names)
    if (names !== '') print(`${restore.id}: stops ${names}`)
  })
  const paused = staged.every((restore) => stopped.has(restore)) ? staged : []
  if (paused.length < stopped.size) print('nothing is replaced, because a volume is still in use')
  const changed = await despiteFailures(paused, failures, (restore) => replaceDirectory(restore, 'swap', print))
  await despiteFailures(staged, errors, (restore) => {
    if (stopped.get(restore)) print(`${restore.id}: starts ${stopped.get(restore)}`)
    return restore.call('resume')
  })
  return changed
}
