/** The object kinds of a project, and their operations. */
import { LOCATIONS } from './catalogue.ts'
import { applyTo, firewallView, removeFrom, rulesOf, serversOf } from './firewalls.ts'
import { type Action, begin, invalid, type Project, Refusal, type Thing, thingOf } from './project.ts'
import {
  attachToNetwork,
  attachVolume,
  changeType,
  createServer,
  groupView,
  power,
  removeServer,
  serverView,
} from './servers.ts'

// biome-ignore lint/suspicious/noExplicitAny: an unvalidated request body
type Body = any
export type Collection = Readonly<{
  /** Completes a new object, and returns extra response fields. */
  make: (project: Project, thing: Thing, body: Body) => object
  view?: (project: Project, thing: Thing) => object
  commands?: Readonly<Record<string, (project: Project, thing: Thing, body: Body) => Action | readonly Action[]>>
  /** @throws Refusal if it cannot be deleted. */
  remove?: (project: Project, thing: Thing) => Action | undefined
}>

const subnetOf = (subnet: Body, range: string) => {
  const prefix = range.split('.').slice(0, 2).join('.')
  return { ip_range: `${prefix}.0.0/24`, vswitch_id: null, ...subnet, gateway: `${prefix}.0.1` }
}

/** Indexed by URL path. */
export const COLLECTIONS: Readonly<Record<string, Collection>> = {
  servers: {
    make: createServer,
    view: serverView,
    remove: removeServer,
    commands: {
      attach_to_network: (project, server, { network, ip }) =>
        attachToNetwork(project, server, thingOf(project, 'networks', network), undefined, [], ip),
      change_type: changeType,
      poweroff: (project, server) => power(project, server, 'stop_server', 'off'),
      shutdown: (project, server) => power(project, server, 'shutdown_server', 'off'),
      poweron: (project, server) => power(project, server, 'start_server', 'running'),
    },
  },
  networks: {
    make: (_, network, { ip_range, subnets = [], routes = [] }) => {
      if (!/^(10|172|192)\.[\d.]+\/\d+$/.test(ip_range)) throw invalid('ip_range', 'must be a private range')
      Object.assign(network, { ip_range, routes, subnets: subnets.map((one: Body) => subnetOf(one, ip_range)) })
      return {}
    },
    view: ({ things }, network) => ({
      ...{ ...network, load_balancers: [], expose_routes_to_vswitch: false, protection: { delete: false } },
      servers: (things.servers ?? [])
        .filter(({ private_net }) => private_net.some((one: Body) => one.network === network.id))
        .map(({ id }) => id),
    }),
    commands: {
      add_subnet: (project, network, body) =>
        begin(project, 'add_subnet', [{ id: network.id, type: 'network' }], () => {
          network.subnets.push(subnetOf(body, network.ip_range))
        }),
    },
  },
  firewalls: {
    make: (project, firewall, { rules, apply_to }) => {
      Object.assign(firewall, { rules: rulesOf(rules), applied_to: [] })
      return { actions: applyTo(project, firewall, apply_to) }
    },
    view: firewallView,
    commands: {
      set_rules: (project, firewall, { rules }) => {
        const wanted = rulesOf(rules)
        const resources = [{ id: firewall.id, type: 'firewall' }]
        return [begin(project, 'set_firewall_rules', resources, () => void Object.assign(firewall, { rules: wanted }))]
      },
      apply_to_resources: (project, firewall, { apply_to }) => applyTo(project, firewall, apply_to),
      remove_from_resources: (project, firewall, { remove_from }) => removeFrom(project, firewall, remove_from),
    },
    remove: (project, firewall) => {
      if (firewall.applied_to.length > 0 || serversOf(project, firewall).length > 0)
        throw new Refusal(422, 'resource_in_use', 'firewall is still in use')
      return undefined
    },
  },
  volumes: {
    make: (project, volume, { size, location, server, format = null }) => {
      if (!Number.isInteger(size) || size < 10 || size > 10_240) throw invalid('size', 'must be 10 to 10240')
      const on = server === undefined ? undefined : thingOf(project, 'servers', server)
      const place = on?.location ?? LOCATIONS.find(({ name, id }) => name === location || id === Number(location))
      if (place === undefined) throw invalid('location', 'missing location')
      Object.assign(volume, { size, format, location: place, server: null, status: 'available' })
      volume.linux_device = `/dev/disk/by-id/scsi-0HC_Volume_${volume.id}`
      const action = begin(project, 'create_volume', [{ id: volume.id, type: 'volume' }])
      return { action, next_actions: on === undefined ? [] : [attachVolume(project, volume, on, [action])] }
    },
    view: (_, volume) => ({ ...volume, protection: { delete: false } }),
    commands: {
      attach: (project, volume, { server }) => attachVolume(project, volume, thingOf(project, 'servers', server)),
      detach: (project, volume) =>
        begin(project, 'detach_volume', [{ id: volume.id, type: 'volume' }], () => {
          volume.server = null
        }),
    },
    remove: (_, volume) => {
      if (volume.server !== null) throw new Refusal(422, 'resource_in_use', 'volume is still attached')
      return undefined
    },
  },
  placement_groups: { make: (_, group, { type }) => Object.assign(group, { type }) && {}, view: groupView },
  ssh_keys: {
    make: ({ things }, key, { public_key }) => {
      const [type, content] = String(public_key).trim().split(/\s+/)
      if (!type?.startsWith('ssh-') || !content) throw invalid('public_key', 'is not a valid SSH key')
      if (things.ssh_keys?.some((one) => one.public_key.split(/\s+/)[1] === content))
        throw new Refusal(409, 'uniqueness_error', 'SSH key with the same fingerprint already exists')
      Object.assign(key, { public_key, fingerprint: 'from:the:lab' })
      return {}
    },
  },
}
