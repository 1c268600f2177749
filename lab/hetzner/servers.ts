import { IMAGES, LOCATIONS, SERVER_TYPES, serverTypes } from './catalogue.ts'
import { serversOf } from './firewalls.ts'
import { type Action, begin, invalid, type Project, type Ref, Refusal, type Thing, thingOf } from './project.ts'

const refOf = ({ id }: Thing): Ref => ({ id, type: 'server' })
const isNamed = (key: unknown) => (one: Readonly<{ id: number; name: string }>) =>
  one.name === key || one.id === Number(key)

// biome-ignore lint/suspicious/noExplicitAny: an unvalidated request body
type Body = any

/** The type, image and location of a new server. @throws Refusal with the real API's message. */
const orderOf = ({ options }: Project, { server_type, image, location }: Body) => {
  const type = SERVER_TYPES.find(isNamed(server_type))
  if (type === undefined) throw new Refusal(422, 'invalid_input', `server type '${server_type}' not found`)
  const { architecture } = type
  const system = IMAGES.find((one) => isNamed(image)(one) && one.architecture === architecture)
  if (system === undefined) throw new Refusal(422, 'invalid_input', `image '${image}' not found`)
  const place = LOCATIONS.find(isNamed(location ?? type.locations[0]?.name))
  if (place === undefined) throw new Refusal(422, 'invalid_input', `location '${location}' not found`)
  if (!type.locations.some(({ id }) => id === place.id))
    throw new Refusal(422, 'invalid_input', 'unsupported location for server type', {})
  // Source: seen by users, github.com/jenkinsci/hetzner-cloud-plugin, issue 21
  if (options.soldOut?.[place.name]?.includes(type.name))
    throw new Refusal(412, 'resource_unavailable', 'error during placement')
  return { type, system, place }
}

/** Handles `POST /servers`. The server boots and gets its private address while its actions run. */
export const createServer = (project: Project, thing: Thing, body: Body): object => {
  const { type, system, place } = orderOf(project, body)
  if (Buffer.byteLength(body.user_data ?? '') > 32_768) throw invalid('user_data', 'is too long')
  const networks = (body.networks ?? []).map((id: number) => thingOf(project, 'networks', id))
  const volumes = (body.volumes ?? []).map((id: number) => thingOf(project, 'volumes', id))
  const group = body.placement_group === undefined ? null : thingOf(project, 'placement_groups', body.placement_group)
  const keys = (body.ssh_keys ?? []).map((key: number | string) => thingOf(project, 'ssh_keys', key).public_key)
  const { machines, things } = { machines: project.options.machines, things: project.things }
  const given = machines?.addresses(thing.name)
  if (machines !== undefined && given === undefined)
    throw new Refusal(412, 'resource_unavailable', `the lab has no machine for ${thing.name}`)
  Object.assign(thing, {
    ...{ status: 'initializing', type: type.name, image: system, location: place, placement_group: group?.id ?? null },
    address: given?.public ?? `198.51.100.${(things.servers ?? []).length + 1}`,
    private_net: [],
  })
  for (const id of body.firewalls ?? [])
    thingOf(project, 'firewalls', id.firewall).applied_to.push({ type: 'server', server: { id: thing.id } })
  const action = begin(project, 'create_server', [refOf(thing)], () =>
    machines?.boot(thing.name, keys, body.user_data ?? ''),
  )
  const next_actions = [
    ...networks.map((network: Thing) => attachToNetwork(project, thing, network, given, [action])),
    ...volumes.map((volume: Thing) => attachVolume(project, volume, thing, [action])),
    begin(project, 'start_server', [refOf(thing)], () => void Object.assign(thing, { status: 'running' }), [action]),
  ]
  return { action, next_actions, root_password: keys.length > 0 ? null : 'from-the-lab' }
}

export const attachToNetwork = (
  project: Project,
  server: Thing,
  network: Thing,
  given?: Readonly<{ private: string; mac: string }>,
  after: readonly Action[] = [],
  wanted?: string,
): Action => {
  const subnet = network.subnets.find(({ network_zone }: Thing) => network_zone === server.location.network_zone)
  if (subnet === undefined) throw new Refusal(422, 'no_subnet_available', 'no subnet available for server')
  if (server.private_net.some((one: Body) => one.network === network.id))
    throw new Refusal(422, 'server_already_attached', 'server is already attached')
  const used = (project.things.servers ?? []).flatMap(({ private_net }) =>
    (private_net ?? []).map(({ ip }: Body) => ip),
  )
  const prefix = subnet.ip_range.split('.').slice(0, 3).join('.')
  const free = Array.from({ length: 253 }, (_, index) => `${prefix}.${index + 2}`).find((ip) => !used.includes(ip))
  const ip = wanted ?? given?.private ?? free
  if (ip === undefined || used.includes(ip)) throw new Refusal(422, 'ip_not_available', `ip ${ip} is not available`)
  const mac_address = given?.mac ?? `86:00:00:00:00:${(server.id % 256).toString(16).padStart(2, '0')}`
  const attach = () => void server.private_net.push({ network: network.id, ip, alias_ips: [], mac_address })
  return begin(project, 'attach_to_network', [refOf(server), { id: network.id, type: 'network' }], attach, after)
}

export const attachVolume = (project: Project, volume: Thing, server: Thing, after: readonly Action[] = []): Action => {
  if (volume.server !== null) throw new Refusal(422, 'volume_already_attached', 'volume is already attached')
  if (volume.location.id !== server.location.id)
    throw new Refusal(422, 'invalid_input', 'volume and server are not in the same location')
  volume.server = server.id
  return begin(project, 'attach_volume', [refOf(server), { id: volume.id, type: 'volume' }], undefined, after)
}

export const changeType = (project: Project, server: Thing, { server_type }: Body): Action => {
  if (server.status !== 'off') throw new Refusal(422, 'server_not_stopped', 'server must be stopped')
  const { type } = orderOf(project, { server_type, image: server.image.name, location: server.location.name })
  return begin(project, 'change_server_type', [refOf(server)], () => void Object.assign(server, { type: type.name }))
}

export const power = (project: Project, server: Thing, command: string, status: string): Action =>
  begin(project, command, [refOf(server)], () => void Object.assign(server, { status }))

export const removeServer = (project: Project, server: Thing): Action => {
  const { volumes = [], firewalls = [], servers = [] } = project.things
  for (const volume of volumes) if (volume.server === server.id) volume.server = null
  for (const firewall of firewalls)
    firewall.applied_to = firewall.applied_to.filter((target: Body) => target.server?.id !== server.id)
  servers.splice(servers.indexOf(server), 1)
  return begin(project, 'delete_server', [refOf(server)], () => project.options.machines?.remove(server.name))
}

export const serverView = (project: Project, server: Thing): object => {
  const { type, address, placement_group, ...own } = server
  const { volumes = [], firewalls = [], placement_groups = [] } = project.things
  const group = placement_groups.find(({ id }) => id === placement_group)
  return {
    ...own,
    server_type: serverTypes(project.options.soldOut).find(isNamed(type)),
    public_net: {
      ipv4: { id: server.id, ip: address, blocked: false, dns_ptr: `${server.name}.example.com` },
      ipv6: { id: server.id, ip: `2001:db8:${(server.id % 65_536).toString(16)}::/64`, blocked: false, dns_ptr: [] },
      floating_ips: [],
      firewalls: firewalls
        .filter((firewall) => serversOf(project, firewall).includes(server))
        .map(({ id }) => ({ id, status: 'applied' })),
    },
    placement_group: group === undefined ? null : groupView(project, group),
    volumes: volumes.filter((volume) => volume.server === server.id).map(({ id }) => id),
    ...{ backup_window: null, iso: null, locked: false, rescue_enabled: false, primary_disk_size: 40 },
    ...{ included_traffic: 0, ingoing_traffic: 0, outgoing_traffic: 0, load_balancers: [] },
    protection: { delete: false, rebuild: false },
  }
}

export const groupView = ({ things }: Project, group: Thing): object => ({
  ...group,
  servers: (things.servers ?? []).filter(({ placement_group }) => placement_group === group.id).map(({ id }) => id),
})
