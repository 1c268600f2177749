import { type Finding, type RoleInput, template } from '../../core/index.ts'
import type { FirewallVars } from './vars.ts'

export const TABLE = 'inet caravan'

type Input = RoleInput<FirewallVars>

/** The whole table, for `nft -f`. SSH is always open to all addresses, regardless of the vars. */
export const rulesFor = ({ host, hosts, cluster, vars, portsOf }: Input): string => {
  const { privateInterface, publicInterface, sshPort } = host.facts
  const ports = portsOf(host)
  const open = ports.filter((port) => port.for === 'network' || port.for === 'everybody')
  const { management = [] } = cluster
  // without management addresses, another firewall guards these ports
  const managed = ports.filter((port) => port.for === 'management' && management.length > 0)
  return template('firewall/rules.conf.ejs', {
    private: privateInterface ?? 'none',
    network: cluster.network,
    address: host.privateIp,
    public: publicInterface ?? 'none',
    managed: listed(managed.map(({ port }) => port)),
    managing: managed.length === 0 ? [] : byFamily(management),
    trusted: byFamily([...hosts.map(({ privateIp }) => privateIp), ...vars.trusted]),
    ssh: listed([22, sshPort ?? 22]),
    tcp: listed([...open.map(({ port }) => port), ...vars.ports]),
    udp: listed([...open.flatMap(({ port, udp }) => (udp ? [port] : [])), ...vars.ports]),
  })
}

const listed = (ports: readonly (string | number)[]): string => [...new Set(ports)].join(', ')

/** nft has a separate keyword for each address family. */
const byFamily = (networks: readonly string[]) =>
  (['ip', 'ip6'] as const).flatMap((family) => {
    const own = networks.filter((network) => network.includes(':') === (family === 'ip6'))
    return own.length === 0 ? [] : [{ family, networks: own.join(', ') }]
  })

/** Reports web UIs and APIs that would be public without a firewall. */
export const unguarded = ({ cluster, vars }: Input): readonly Finding[] =>
  vars.enabled || cluster.expose === 'private' || cluster.firewall === 'external'
    ? []
    : [
        {
          level: 'error',
          message: 'expose: management opens web UIs and APIs on its public address, and nothing would guard them',
          hint: 'leave firewall.enabled on, or set "firewall: external" in cluster where another firewall guards them',
        },
      ]
