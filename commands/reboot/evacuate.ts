import type { HostRun, RunInput } from '../../core/converge/host-run.ts'
import { playsOfHost } from '../../core/declare/play.ts'
import { ApplyError } from '../../core/errors.ts'
import { onNomadServer } from '../shared/nomad-server.ts'
import { type Evacuation, moveJobs } from './jobs.ts'

/**
 * Moves a host's jobs. If Nomad does not answer, it only warns, because a reboot may be what repairs the cluster.
 * @returns the seconds that the remaining instances need to finish their requests
 * @throws WaitError
 */
export const evacuate = async (
  { host }: HostRun,
  { plays, inventory, fleet, emit }: RunInput,
  { waitsFor, within }: Pick<Evacuation, 'waitsFor' | 'within'>,
): Promise<number> => {
  const hasNomad = playsOfHost(plays, host, inventory).some(({ role }) => role.name === 'nomad')
  if (!hasNomad || host.vars.nomad?.client === false) return 0
  const warn = (message: string) => emit({ event: 'warning', host: host.name, message })
  const onServer = (script: string) => onNomadServer(inventory.hosts, fleet, script)
  try {
    return await moveJobs(host.name, { onServer, warn, waitsFor, within })
  } catch (error) {
    if (!(error instanceof ApplyError)) throw error
    warn(`its jobs were not moved, and requests may fail: ${error.message}`)
    return 0
  }
}
