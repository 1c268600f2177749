/** Divides the hosts among ssh configurations. */
import { spawnSync } from 'node:child_process'
import type { Host } from '../declare/host.ts'
import { textOf } from './own-config.ts'

/** Each ssh reads its whole configuration, so a large one slows every connection. */
const MOST_HOSTS = 200

/** Writes the configuration of these hosts, and returns its path. */
type Write = (hosts: readonly Host[]) => string

/** The path of each host's configuration, by the host's name. */
export const configsOf = (hosts: readonly Host[], write: Write): ReadonlyMap<string, string> =>
  new Map(withUniqueAddresses(hosts).flatMap((some) => inParts(some, write)))

/** A configuration has one block for each address, so hosts that share an address go into different ones. */
const withUniqueAddresses = (hosts: readonly Host[]): readonly (readonly Host[])[] => {
  const sharing = [...Map.groupBy(hosts, ({ address }) => address).values()]
  const length = Math.max(0, ...sharing.map((same) => same.length))
  return Array.from({ length }, (_, index) => sharing.flatMap((same) => same[index] ?? []))
}

/** ssh passes its configuration on to the ssh of a jump host, so each part also has those hosts. */
const inParts = (hosts: readonly Host[], write: Write): readonly (readonly [name: string, config: string])[] => {
  const jumpHosts = hosts.length > MOST_HOSTS ? jumpHostsAmong(hosts, write(hosts)) : []
  // If any host may be a jump host, each part would have them all.
  const size = jumpHosts.length === hosts.length ? hosts.length : MOST_HOSTS
  const parts = [...Map.groupBy(hosts, (_, index) => Math.floor(index / size)).values()]
  return parts.flatMap((part) => {
    const config = write([...new Set([...part, ...jumpHosts])])
    return part.map(({ name }) => [name, config] as const)
  })
}

/**
 * The hosts that a ProxyJump of the configuration may name. ssh lists each file that it includes. A token or a variable
 * may stand for any host or file. Source: ssh(1), -G and -v; ssh_config(5), TOKENS
 */
const jumpHostsAmong = (hosts: readonly Host[], config: string): readonly Host[] => {
  const words = ['-G', '-v', '-F', config, '--', hosts[0]?.address ?? '']
  const { stderr, status } = spawnSync('ssh', words, { encoding: 'utf8', timeout: 10_000, maxBuffer: 2 ** 26 })
  const files = [...(stderr ?? '').matchAll(/Reading configuration data (.*)/g)].map(([, file = '']) => file)
  const lines = files.flatMap((file) => textOf(file).match(/^[ \t]*(ProxyJump|Include)\b.*/gim) ?? [])
  const text = [...new Set(lines)].join('\n').toLowerCase()
  if (status !== 0 || files.length === 0 || /[%$]/.test(text)) return hosts
  return hosts.filter(({ address }) => text.includes(address.toLowerCase()))
}
