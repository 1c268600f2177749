/** IP addresses with a prefix, as numbers. Source: RFC 4291, RFC 4632 */
import { isIP, SocketAddress } from 'node:net'

export type Address = Readonly<{
  version: 4 | 6
  ip: bigint
  prefix: number
  hasPrefix: boolean
  /** The first and the last address of its network, and their count. */
  first: bigint
  last: bigint
  size: bigint
}>

const BITS = { 4: 32, 6: 128 } as const

const hexOf = (text: string): string => {
  if (isIP(text) === 4) return Buffer.from(text.split('.').map(Number)).toString('hex')
  const digits = (group: string) => (group.includes('.') ? hexOf(group) : group.padStart(4, '0'))
  const [head = '', tail = ''] = text.split('::').map((half) => half.split(':').filter(Boolean).map(digits).join(''))
  return head + tail.padStart(32 - head.length, '0')
}

/** The length of a netmask or of a host mask. Undefined: it is neither. */
export const prefixOfMask = (mask: bigint, version: 4 | 6): number | undefined => {
  const [, ones, zeros] = /^(?:(1*)0*|(0+)1+)$/.exec(mask.toString(2).padStart(BITS[version], '0')) ?? []
  return (ones ?? zeros)?.length
}

const prefixIn = (text: string, version: 4 | 6): number | undefined => {
  if (/^\s*\+?\d+\s*$/.test(text)) return Number(text) <= BITS[version] ? Number(text) : undefined
  return isIP(text) === version ? prefixOfMask(BigInt(`0x${hexOf(text)}`), version) : undefined
}

/** Reads `ADDRESS`, `ADDRESS/PREFIX` or `ADDRESS/MASK`. Undefined: the text is none of these. */
export const parseAddress = (text: string): Address | undefined => {
  const [address = '', suffix, ...more] = text.split('/')
  const version = isIP(address)
  if ((version !== 4 && version !== 6) || more.length > 0 || text.includes('%')) return undefined
  const prefix = suffix === undefined ? BITS[version] : prefixIn(suffix, version)
  if (prefix === undefined) return undefined
  const ip = BigInt(`0x${hexOf(address)}`)
  const size = 2n ** BigInt(BITS[version] - prefix)
  const first = ip - (ip % size)
  return { version, ip, prefix, hasPrefix: suffix !== undefined, first, last: first + size - 1n, size }
}

export const hexDigits = (ip: bigint, version: 4 | 6): string =>
  BigInt.asUintN(BITS[version], ip)
    .toString(16)
    .padStart(BITS[version] / 4, '0')

/** The shortest form. A negative number counts from the end, so `-size` is a netmask. */
export const addressText = (ip: bigint, version: 4 | 6): string => {
  const hex = hexDigits(ip, version)
  if (version === 4) return Buffer.from(hex, 'hex').join('.')
  return new SocketAddress({ family: 'ipv6', address: hex.replaceAll(/(.{4})(?!$)/g, '$1:') }).address
}

/** `networks` has spaces between them. */
export const isWithin = (
  { version, first, last }: Pick<Address, 'version' | 'first' | 'last'>,
  networks: string,
): boolean =>
  networks
    .split(/\s+/)
    .map(parseAddress)
    .some((network) => network?.version === version && network.first <= first && last <= network.last)
