/** The volumes of a replaced machine, which come back from their backups. */
import type { Host } from '../../core/declare/host.ts'
import { type CommonOptions, commandOf } from '../../core/terminal/cli.ts'
import type { PlaybookInput } from '../shared/runner.ts'
import { savedVolumes, stateOf } from '../shared/volumes/program.ts'
import { pendingRestores, restoreCommand, restoreVolumes } from '../shared/volumes/restore.ts'

type Input = PlaybookInput<Pick<CommonOptions, 'lab' | 'inventory' | 'json' | 'yes'>>

const warn = ({ ui }: Input, host: Host, message: string, hint: string): void =>
  ui.emit({ event: 'warning', host: host.name, message, hint })

export const announceRestore = (host: Host, input: Input): void => {
  const volumes = savedVolumes({ ...input, hosts: [host] })
  if (volumes.length === 0) return
  warn(
    input,
    host,
    `data that was written to ${volumes.map(({ id }) => id).join(', ')} since the last backup is only on the old disk`,
    `the run ends by offering the backups. If it fails before that, ${commandOf('status', input.options)} names the command`,
  )
}

/** @throws CaravanError */
export const offerRestore = async (host: Host, given: Input): Promise<void> => {
  const input = { ...given, hosts: [host] }
  const restores = await pendingRestores(input)
  for (const volume of savedVolumes(input))
    if (!restores.some(({ id }) => id === volume.id) && (await stateOf(volume)).backups.length === 0)
      warn(input, host, `the volume ${volume.id} has no backup`, 'if it had data, copy that from the old disk')
  if (restores.length === 0) return
  const offer = restores.map(({ id, backup }) => `${id} from ${backup.name}`).join(', ')
  if (input.options.yes || (input.ui.canAsk && (await input.ui.confirm(`Restore ${offer}?`))))
    return restoreVolumes(restores, input)
  warn(input, host, `not restored: ${offer}`, restoreCommand(restores, input))
}
