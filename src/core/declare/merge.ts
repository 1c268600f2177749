import { isDeepStrictEqual } from 'node:util'
import { isPlainObject } from '../secrets/secret.ts'
import { amended } from './amended.ts'
import { identityOf, type Resource } from './resource.ts'

/** Two declarations of one thing as one. Undefined: they contradict each other. */
export const mergeResources = (first: Resource, second: Resource): Resource | undefined => {
  // a variant of a type, such as the directory of a volume, has its name and its own rule to merge
  const isVariant = first.type.name === second.type.name && [first, second].every(({ type }) => type.owners?.merge)
  if ((first.type !== second.type && !isVariant) || first.id !== second.id) return undefined
  if (sameWant(first.want, second.want)) return first
  const want = first.type.owners?.merge?.(first.want, second.want)
  return want === undefined ? undefined : amended(first, { want })
}

const mergeAll = (all: readonly Resource[]): Resource | undefined => {
  if (all.length === 1) return all[0]
  const [first, second] = halvesOf(all).map(mergeAll)
  return first && second && mergeResources(first, second)
}

const halvesOf = <Item>(all: readonly Item[]) => {
  const half = Math.ceil(all.length / 2)
  return [all.slice(0, half), all.slice(half)] as const
}

/** Adds one or more later declarations of a thing to `known`. `contradicting` are those that contradict an earlier one. */
export const mergeLater = <Later extends Readonly<{ resource: Resource }>>(
  known: Resource,
  later: readonly Later[],
): Readonly<{ merged: Resource; contradicting: readonly Later[] }> => {
  const isAtOnce = later.length === 1 || known.type.owners?.mergesByHalves
  const merged = isAtOnce ? mergeAll([known, ...later.map(({ resource }) => resource)]) : undefined
  if (merged !== undefined) return { merged, contradicting: [] }
  if (later.length === 1) return { merged: known, contradicting: later }
  const [first, second] = halvesOf(later)
  const one = mergeLater(known, first)
  const other = mergeLater(one.merged, second)
  return { merged: other.merged, contradicting: [...one.contradicting, ...other.contradicting] }
}

// Resources nested in wants (restartOn) are compared by identity, not by source line.
export const sameWant = (first: unknown, second: unknown): boolean =>
  isDeepStrictEqual(withoutPlaces(first), withoutPlaces(second))

const withoutPlaces = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(withoutPlaces)
  if (value === null || typeof value !== 'object' || ArrayBuffer.isView(value)) return value
  if (isResource(value)) return identityOf(value)
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, withoutPlaces(inner)]))
}

export const isResource = (value: unknown): value is Resource =>
  typeof value === 'object' && value !== null && 'type' in value && 'id' in value && 'at' in value

/** The resources in options such as `restartOn`. */
export const namedBy = ({ want }: Resource): readonly Resource[] =>
  Object.values(isPlainObject(want) ? want : {}).flatMap((value) =>
    Array.isArray(value) ? value.filter(isResource) : [],
  )
