import { z } from 'zod'
import { VERSION } from './version.ts'

/** The products that roles can install. `versions.yaml` lists their sources. */
export const PRODUCTS = ['nomad', 'consul', 'cni-plugins', 'coredns', 'dataplaneapi'] as const
export type Product = (typeof PRODUCTS)[number]

/** Programs that jobs run as images, with the version as the tag. */
export const IMAGES = ['crate'] as const

/** All programs that have a version in `versions.yaml`. */
export const PROGRAMS = [...PRODUCTS, ...IMAGES] as const
export type Program = (typeof PROGRAMS)[number]

/** The programs whose version no role var sets. The inventory or its version set decides. */
export const undecidedIn = (
  pins: Readonly<Partial<Record<Product, string | undefined>>>,
  images: readonly string[] = [],
): readonly Program[] => [
  ...PRODUCTS.filter((one) => Object.hasOwn(pins, one) && pins[one] === undefined),
  ...IMAGES.filter((one) => images.some((name) => name.split('/').at(-1) === one)),
]

// HAProxy's series → the newest release of the Data Plane API that is tested with it.
// Source: HAPROXY_VERSION in .gitlab-ci.yml of github.com/haproxytech/dataplaneapi at these tags
const DATA_PLANE_APIS: Readonly<Record<string, string>> = {
  ...{ '2.4': '2.9.20', '2.6': '2.9.27', '2.8': '2.9.27' },
  ...{ '3.0': '3.0.23', '3.1': '3.1.14', '3.2': '3.2.15', '3.3': '3.3.7', '3.4': '3.4.2' },
}

/** The Data Plane API for a version or series of HAProxy; undefined for an unknown series. */
export const dataPlaneApiFor = (haproxy: string): string | undefined =>
  DATA_PLANE_APIS[/^(?:\d+:)?(\d+\.\d+)(?!\d)/.exec(haproxy)?.[1] ?? '']

/**
 * Programs without an explicit version keep their release until the user asks for a newer one. Hosts with HAProxy 3
 * need a separate Data Plane API release.
 */
export const KEPT = [...PROGRAMS, 'dataplaneapi-3'] as const
export type Kept = Readonly<Partial<Record<(typeof KEPT)[number], string | undefined>>>

/** The version sets in `versions.yaml`. */
export const SETS = ['current', 'open-source', 'seed'] as const

export const DEFAULT_SET: (typeof SETS)[number] = 'current'

/** Publishers that sign their products. */
export const SIGNERS = ['hashicorp'] as const

export const versionSchema = z
  .string({ error: 'must be a version such as 1.10.5, with three numbers' })
  .regex(VERSION, 'must be a version such as 1.10.5, with three numbers')

export const vulnerabilitySchema = z
  .string()
  .regex(/^CVE-\d{4}-\d{4,}$/, 'must be the id of a known vulnerability, such as CVE-2024-1329')

export const fingerprintSchema = z
  .string()
  .regex(
    /^\s*([0-9A-Fa-f]\s*){40}(([0-9A-Fa-f]\s*){24})?$/,
    'must be the fingerprint of an OpenPGP key: 40 hexadecimal digits; a short key id can be forged',
  )

/** One fingerprint, or a list in which each is trusted. */
export const fingerprintsSchema = z.union([fingerprintSchema, z.array(fingerprintSchema).min(1)])

/** The same schema for each of these names. */
export const forEach = <Name extends string, Schema extends z.ZodType>(names: readonly Name[], schema: Schema) =>
  Object.fromEntries(names.map((name) => [name, schema])) as Record<Name, Schema>

/** Default size limit for a download, in bytes. Nomad and Consul are 50 to 120 MB. */
export const MAX_DOWNLOAD = 1024 ** 3
