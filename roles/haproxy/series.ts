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

// HAProxy's series → the newest release of the Data Plane API that is tested with it.
// Source: HAPROXY_VERSION in .gitlab-ci.yml of github.com/haproxytech/dataplaneapi at these tags
const DATA_PLANE_APIS: Readonly<Record<string, string>> = {
  ...{ '2.4': '2.9.20', '2.6': '2.9.27', '2.8': '2.9.27' },
  ...{ '3.0': '3.0.23', '3.1': '3.1.14', '3.2': '3.2.15', '3.3': '3.3.7', '3.4': '3.4.2' },
}

/** The Data Plane API for a version or series of HAProxy; undefined for an unknown series. */
export const dataPlaneApiFor = (haproxy: string): string | undefined =>
  DATA_PLANE_APIS[/^(?:\d+:)?(\d+\.\d+)(?!\d)/.exec(haproxy)?.[1] ?? '']
