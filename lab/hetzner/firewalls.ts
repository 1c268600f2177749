import { isIP, SocketAddress } from 'node:net'
import { type Action, begin, invalid, type Project, Refusal, type Thing } from './project.ts'
import { fits } from './selector.ts'

type Rule = Readonly<{
  direction: 'in' | 'out'
  protocol: string
  port?: string | null
  source_ips?: readonly string[]
  destination_ips?: readonly string[]
  description?: string | null
}>
type Target = Readonly<{ type: string; server?: { id: number }; label_selector?: { selector: string } }>

export const rulesOf = (rules: readonly Rule[] = []): readonly Rule[] => {
  if (rules.length > 50) throw invalid('rules', 'too many rules')
  return rules.map((rule, index) => {
    const { direction, protocol, port, source_ips = [], destination_ips = [], description = null } = rule
    const at = (field: string) => `rules.${index}.${field}`
    const needsPort = ['tcp', 'udp'].includes(protocol)
    if (needsPort !== Boolean(port)) throw invalid(at('port'), needsPort ? 'missing port' : 'port not allowed')
    if (port && !isPorts(port)) throw invalid(at('port'), 'invalid port')
    const [ours, others] = direction === 'in' ? ['source_ips', 'destination_ips'] : ['destination_ips', 'source_ips']
    if ((direction === 'in' ? source_ips : destination_ips).length === 0) throw invalid(at(ours ?? ''), 'missing ips')
    if ((direction === 'in' ? destination_ips : source_ips).length > 0) throw invalid(at(others ?? ''), 'not allowed')
    const ranges = (ips: readonly string[], field: string) => ips.map((ip) => rangeOf(ip, at(field)))
    return {
      ...{ direction, protocol, port: port ?? null, description },
      source_ips: ranges(source_ips, 'source_ips'),
      destination_ips: ranges(destination_ips, 'destination_ips'),
    }
  })
}

const isPorts = (text: string): boolean => {
  const [from = 0, to = from] = text.split('-').map(Number)
  return /^\d+(-\d+)?$/.test(text) && from >= 1 && from <= to && to <= 65535
}

/** Returns IPv6 addresses in their shortest form (RFC 5952). */
const rangeOf = (text: string, field: string): string => {
  const [address = '', bits = ''] = text.split('/')
  const family = isIP(address) === 6 ? 'ipv6' : 'ipv4'
  if (isIP(address) === 0 || !/^\d+$/.test(bits) || Number(bits) > (family === 'ipv6' ? 128 : 32))
    throw invalid(field, `'${text}' is not a valid CIDR`)
  if (hasHostBits(address, Number(bits), family)) throw invalid(field, `'${text}' has host bits set`)
  return `${new SocketAddress({ address, family }).address}/${bits}`
}

/** Whether it is neither a network nor a single host. Source: "networks (with empty host bits) or single hosts" */
const hasHostBits = (address: string, bits: number, family: 'ipv4' | 'ipv6'): boolean => {
  const bytes = bytesOf(address, family)
  return bytes.some((byte, index) => {
    const own = Math.min(8, Math.max(0, bits - index * 8))
    return (byte & (0xff >> own)) !== 0
  })
}

const bytesOf = (address: string, family: 'ipv4' | 'ipv6'): readonly number[] => {
  if (family === 'ipv4') return address.split('.').map(Number)
  const [head = '', tail] = address.split('::')
  const groups = (text: string) => (text === '' ? [] : text.split(':'))
  const zeros = tail === undefined ? 0 : 8 - groups(head).length - groups(tail).length
  const all = [...groups(head), ...Array<string>(zeros).fill('0'), ...groups(tail ?? '')]
  return all.flatMap((group) => [Number.parseInt(group, 16) >> 8, Number.parseInt(group, 16) & 0xff])
}

const sameTarget = (one: Target, other: Target): boolean =>
  one.type === other.type &&
  one.server?.id === other.server?.id &&
  one.label_selector?.selector === other.label_selector?.selector

/** Applies a firewall to servers or label selectors. @throws Refusal */
export const applyTo = (project: Project, firewall: Thing, targets: readonly Target[] = []): readonly Action[] =>
  targets.map((target) => {
    if (target.type === 'server' && !project.things.servers?.some(({ id }) => id === target.server?.id))
      throw new Refusal(422, 'firewall_resource_not_found', 'firewall resource not found')
    if (firewall.applied_to.some((one: Target) => sameTarget(one, target)))
      throw new Refusal(422, 'firewall_already_applied', 'firewall already applied')
    firewall.applied_to.push(target)
    return begin(project, 'apply_firewall', [{ id: firewall.id, type: 'firewall' }])
  })

export const removeFrom = (project: Project, firewall: Thing, targets: readonly Target[]): readonly Action[] =>
  targets.map((target) => {
    const index = firewall.applied_to.findIndex((one: Target) => sameTarget(one, target))
    if (index < 0 && serversOf(project, firewall).some(({ id }) => id === target.server?.id))
      throw new Refusal(422, 'firewall_managed_by_label_selector', 'firewall is managed by a label selector')
    if (index < 0) throw new Refusal(404, 'firewall_resource_not_found', 'firewall resource not found')
    firewall.applied_to.splice(index, 1)
    return begin(project, 'remove_firewall', [{ id: firewall.id, type: 'firewall' }])
  })

const found = ({ things }: Project, { type, server, label_selector }: Target): readonly Thing[] =>
  (things.servers ?? []).filter(({ id, labels }) =>
    type === 'server' ? id === server?.id : fits(label_selector?.selector ?? '', labels),
  )

export const serversOf = (project: Project, { applied_to }: Thing): readonly Thing[] =>
  applied_to.flatMap((target: Target) => found(project, target))

/** The API view, including the servers that each selector currently matches. */
export const firewallView = (project: Project, firewall: Thing): object => ({
  ...firewall,
  applied_to: firewall.applied_to.map((target: Target) =>
    target.type === 'server'
      ? target
      : {
          ...target,
          applied_to_resources: found(project, target).map(({ id }) => ({ type: 'server', server: { id } })),
        },
  ),
})
