/** Finds the earlier resources that may concern a path, so that a task does not search all before it. */
import type { Resource } from '../../core/declare/resource.ts'
import { footprintOf, is } from './footprint.ts'

/** The path, and each of its beginnings that a slash follows. */
const beginningsOf = (path: string): readonly string[] =>
  path.split('/').map((_, depth, parts) => parts.slice(0, depth + 1).join('/'))

/** The keys under which a resource is listed. */
const keysOf = (resource: Resource): readonly string[] => {
  const { type, id, want } = resource
  const opened = type.paths?.opens?.(id, want)
  return [
    `at ${id}`,
    ...(opened === undefined ? [] : [`opens ${opened}`]),
    ...(is(resource, 'directory') ? beginningsOf(id).map((path) => `fills ${path}`) : []),
    ...(is(resource, 'absent') ? [`removes ${id}`] : []),
    ...(is(resource, 'command') && footprintOf(resource).script?.mayRemove ? ['may remove'] : []),
  ]
}

/** The keys of the resources with this id. */
export const withId = (path: string): readonly string[] => [`at ${path}`]

/** The keys of the resources that give a directory above the path to a user. */
export const opening = (path: string): readonly string[] => beginningsOf(path).map((above) => `opens ${above}`)

/** The keys of the resources that may create or remove a directory there. */
export const deciding = (path: string): readonly string[] => [
  `fills ${path}`,
  'may remove',
  ...beginningsOf(path).map((above) => `removes ${above}`),
]

type Index = { length: number; readonly positions: Map<string, number[]> }

const indexes = new WeakMap<readonly Resource[], Index>()

/** A list may grow, and a resource in it may get other options. After any other change it needs this call. */
export const forgetPositions = (resources: readonly Resource[]): void => void indexes.delete(resources)

/** For each key, the ascending positions of its resources. */
export const positionsIn = (
  resources: readonly Resource[],
  keys: readonly string[],
): readonly (readonly number[])[] => {
  const index: Index = indexes.get(resources) ?? { length: 0, positions: new Map() }
  indexes.set(resources, index)
  for (; index.length < resources.length; index.length++)
    for (const key of keysOf(resources[index.length] as Resource)) {
      if (!index.positions.has(key)) index.positions.set(key, [])
      index.positions.get(key)?.push(index.length)
    }
  return keys.map((key) => index.positions.get(key) ?? [])
}

/** The last resource with one of the keys that passes the test. */
export const lastAmong = (
  resources: readonly Resource[],
  keys: readonly string[],
  test: (resource: Resource) => boolean,
): Resource | undefined => {
  const lastOf = (positions: readonly number[]) => positions.findLast((one) => test(resources[one] as Resource)) ?? -1
  return resources[Math.max(...positionsIn(resources, keys).map(lastOf))]
}
