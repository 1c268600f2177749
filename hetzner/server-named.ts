import { CaravanError } from '../core/errors.ts'
import type { Hetzner } from './client.ts'
import type { Thing } from './things.ts'

/** @throws CaravanError if the server no longer exists. */
export const serverNamed = async (project: Hetzner, name: string): Promise<Thing<'servers'>> => {
  const [server] = await project.list('servers', { name })
  if (server === undefined) throw new CaravanError(`the project has no server ${name} any more`, { hint: 'run again' })
  return server
}
