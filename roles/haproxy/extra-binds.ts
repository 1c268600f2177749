import { isWithin, type Port } from '../../core/index.ts'

// Source: RFC 1122, 1918, 3927, 4193, 4291, 6598
const PRIVATE = [
  ...['127.0.0.0/8', '10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '169.254.0.0/16', '100.64.0.0/10'],
  ...['::1/128', 'fc00::/7', 'fe80::/10'],
]

/** Public ports that the lines of `extra` open. Source: HAProxy configuration manual, "bind" */
export const publicBinds = (extra: string): readonly Port[] =>
  [...extra.matchAll(/^\s*bind\s+([^\s#]+)/gm)].flatMap(([, endpoints = '']) =>
    endpoints.replaceAll(/["']/g, '').split(',').flatMap(portAt),
  )

const portAt = (endpoint: string): readonly Port[] => {
  // other endpoints are local sockets or files
  const found = /^(?:(?:ipv4|ipv6|tcp4|tcp6|tcp|(quic[46]|udp[46]?))@)?(.*):(\d+)(?:-(\d+))?$/.exec(endpoint)
  if (found === null) return []
  const [, udp, host = '', first, last] = found
  const address = host.replaceAll(/[[\]]/g, '')
  const isEverywhere = /^(|\*|0\.0\.0\.0|::)$/.test(address)
  if (!isEverywhere && (!/^[\d.]+$|:/.test(address) || isWithin(address, PRIVATE))) return []
  const port = last === undefined ? Number(first) : (`${Number(first)}-${Number(last)}` as const)
  return [{ port, ...(udp && { udp: true as const }), what: 'haproxy.extra', for: 'everybody' }]
}
