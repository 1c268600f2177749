import { apiType, declare, type Resource } from '../core/declare/resource.ts'
import { CaravanError } from '../core/errors.ts'
import { ownProject } from './client.ts'
import { serverNamed } from './server-named.ts'
import { CLUSTER_LABEL, type Thing } from './things.ts'

type Want = Readonly<{
  /** GB. */
  size: number
  server: string
  cluster: string
}>
type Have = Readonly<{ volume: Thing<'volumes'> | undefined; holder: string | undefined }>

const type = apiType<Want, Have>({
  name: 'volume',
  diff: ({ size, server }, { volume, holder }) => {
    if (volume === undefined) return [{ property: 'size', from: '(absent)', to: `${size} GB` }]
    if (holder === undefined) return [{ property: 'server', from: '-', to: server }]
    if (holder === server) return []
    throw new CaravanError(`it is attached to ${holder}, and should be to ${server}`, {
      hint: 'detach it there, if nothing needs it: hcloud volume detach',
    })
  },
  // resizing is manual, because a volume can only grow and its file system must grow too
  foreign: ({ size }, { volume }) =>
    volume === undefined || volume.size === size
      ? []
      : [{ property: 'size', from: `${size} GB`, to: `${volume.size} GB` }],
  api: {
    observe: async (all, fetch) => {
      const project = ownProject(fetch)
      const [volumes, servers] = await Promise.all([project.list('volumes'), project.list('servers')])
      return all.map(({ id }) => {
        const volume = volumes.find(({ name }) => name === id)
        return { volume, holder: servers.find((server) => server.id === volume?.server)?.name }
      })
    },
    change: async ({ id, want: { size, server, cluster }, have }, fetch) => {
      const project = ownProject(fetch)
      const holder = await serverNamed(project, server)
      const { volume } = have as Have
      if (volume !== undefined) return project.act('volumes', volume.id, 'attach', { server: holder.id })
      const labels = { [CLUSTER_LABEL]: cluster }
      const { actions } = await project.create('volumes', { name: id, size, server: holder.id, labels })
      await project.finish(actions)
    },
  },
})

/** An unformatted volume for a server. The role `storage` formats it. Source: docs.hetzner.cloud, "Volumes" */
export const hetznerVolume = (name: string, want: Want): Resource<Want> => declare(type, name, want)
