import { dataPlaneApiFor, IMAGES, type Kept, PRODUCTS, type Product, type Program, SETS } from '../declare/products.ts'
import type { Pins } from '../declare/providers.ts'
import { compareVersions, satisfies, VERSION } from '../declare/version.ts'
import { CaravanError } from '../errors.ts'
import type { Inventory } from '../inventory/read.ts'
import { type Catalogue, programIn } from './catalogue.ts'

export const productsOf = (pins: Pins): readonly Product[] => PRODUCTS.filter((product) => Object.hasOwn(pins, product))

/** The value of `by` when no version is set and hosts keep the one that they run. */
export const RUNNING = 'what hosts run'

type Asking = Pick<Inventory, 'file' | 'versions' | 'kept'>

/** Returns a version and its source. Precedence: the role (`own`), the inventory, the running version, the set. */
export const choose = (
  catalogue: Catalogue,
  { file, versions, kept = {} }: Asking,
  program: Program,
  own?: string,
  role = '',
): Readonly<{ version: string; by: string }> => {
  const pinned = versions[program]
  if (own !== undefined) return { version: own, by: `the vars of role ${role}` }
  if (pinned !== undefined) return { version: pinned, by: `versions of ${file}` }
  const running = kept[program]
  if (running !== undefined) return { version: running, by: RUNNING }
  const set = setBeside(catalogue, kept, program) ?? versions.set
  return { version: catalogue.sets[set][program], by: `the set ${set} of versions.yaml` }
}

/** Consul and Nomad are tested as a pair. The one added later uses the set nearest to the other's version. */
const setBeside = ({ sets, products }: Catalogue, kept: Kept, program: Program): (typeof SETS)[number] | undefined => {
  const other = program === 'nomad' ? 'consul' : program === 'consul' ? 'nomad' : undefined
  const running = other && kept[other]
  if (other === undefined || running === undefined) return undefined
  const { series = [] } = products[other].upgrades ?? {}
  const place = (version: string): number => series.filter((one) => compareVersions(one, version) < 0).length
  const distance = (set: (typeof SETS)[number]): number => Math.abs(place(sets[set][other]) - place(running))
  return [...SETS].sort((one, another) => distance(one) - distance(another))[0]
}

/**
 * The release for hosts with HAProxy 3 when no version is set. The sets name the release for HAProxy 2.
 * The set `seed` is used unchanged. Hosts that already run the release for HAProxy 2 keep it.
 */
export const withHaproxy3 = (
  { versions, kept = {} }: Pick<Inventory, 'versions' | 'kept'>,
  product: Product,
  own: string | undefined,
): string | undefined =>
  product === 'dataplaneapi' && own === undefined && versions[product] === undefined
    ? (kept['dataplaneapi-3'] ??
      (versions.set === 'seed' || kept[product] !== undefined ? undefined : dataPlaneApiFor('3.0')))
    : undefined

/** Adds the inventory's version to an image without tag or digest: `crate` → `crate:6.4.3`. */
export const tagged = (catalogue: Catalogue, inventory: Asking, image: string): string => {
  const program = IMAGES.find((one) => image.split('/').at(-1) === one)
  return program === undefined ? image : `${image}:${choose(catalogue, inventory, program).version}`
}

/** @throws CaravanError with the reason, for a malformed or known bad version. */
export const refuse = (catalogue: Catalogue, program: Program, version: string, by: string): void => {
  if (!VERSION.test(version))
    throw new CaravanError(`${by}: ${program}: ${JSON.stringify(version)} is not a version such as 1.10.5`, {
      hint: 'three numbers; put it in quotes',
    })
  const all = Object.entries(programIn(catalogue, program).refused)
  const reason = all.find(([range]) => satisfies(version, range))?.[1]
  if (reason !== undefined)
    throw new CaravanError(`${by}: ${program} ${version} is not installed: ${reason}`, {
      hint: `take another version of ${program}`,
    })
}
