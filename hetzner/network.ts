import { apiType, declare, type Resource } from '../core/declare/resource.ts'
import { CaravanError } from '../core/errors.ts'
import { didYouMean } from '../core/text/nearest.ts'
import { ownProject } from './client.ts'
import { CLUSTER_LABEL, type Thing } from './things.ts'

type Want = Readonly<{
  range: string
  /** The location of the machines that use the network. */
  location: string
  cluster: string
}>
type Have = Readonly<{ zone: string; network: Thing<'networks'> | undefined }>

const type = apiType<Want, Have>({
  name: 'network',
  diff: ({ range }, { network, zone }) => {
    if (network === undefined) return [{ property: 'range', from: '(absent)', to: range }]
    if (network.ip_range !== range)
      throw new CaravanError(`it has the range ${network.ip_range}, and cluster.network says ${range}`, {
        hint: 'correct cluster.network, or name another network: hetzner.network',
      })
    const isThere = network.subnets.some(({ network_zone }) => network_zone === zone)
    return isThere ? [] : [{ property: 'subnet', from: '(absent)', to: zone }]
  },
  api: {
    observe: async (all, fetch) => {
      const project = ownProject(fetch)
      const [networks, locations] = await Promise.all([project.list('networks'), project.list('locations')])
      return all.map(({ id, want: { location } }) => {
        const zone = locations.find(({ name }) => name === location)?.network_zone
        const names = locations.map(({ name }) => name)
        if (zone === undefined)
          throw new CaravanError(`Hetzner has no location "${location}"${didYouMean(location, names)}`, {
            hint: `hetzner.location is one of ${names.join(', ')}`,
          })
        return { zone, network: networks.find(({ name }) => name === id) }
      })
    },
    change: async ({ id, want: { range, cluster }, have }, fetch) => {
      const { zone: network_zone, network } = have as Have
      const project = ownProject(fetch)
      // without a range, Hetzner assigns the first free /24
      const subnet = { type: 'cloud', network_zone }
      if (network !== undefined) return project.act('networks', network.id, 'add_subnet', subnet)
      const labels = { [CLUSTER_LABEL]: cluster }
      await project.create('networks', { name: id, ip_range: range, subnets: [subnet], labels })
    },
  },
})

/** A private network with a subnet for the machines' location. Source: docs.hetzner.cloud, "Networks" */
export const hetznerNetwork = (name: string, want: Want): Resource<Want> => declare(type, name, want)
