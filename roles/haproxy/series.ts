import type { Facts } from '../../core/index.ts'
import type { HaproxyVars } from './vars.ts'

/**
 * The first release of each distribution with HAProxy 3.
 * Source: packages.debian.org and packages.ubuntu.com, haproxy
 */
const HAPROXY_3 = { debian: 13, ubuntu: 25 }

/** The host's HAProxy version, from the vars, the repository's name or the distribution. */
export const haproxyOn = ({ os }: Pick<Facts, 'os'>, { version, aptSource }: HaproxyVars): string => {
  if (version !== undefined) return version.replace(/^\d+:/, '')
  const named = /haproxy-(\d+\.\d+)|-(\d+\.\d+)$/.exec(`${aptSource?.uri} ${aptSource?.suite}`)
  const series = named?.[1] ?? named?.[2]
  if (series !== undefined) return series
  const first = HAPROXY_3[os.id as keyof typeof HAPROXY_3]
  return first !== undefined && Number.parseInt(os.version, 10) >= first ? '3' : '2'
}
