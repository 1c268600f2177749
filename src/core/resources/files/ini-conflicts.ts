/** Finds `ini` declarations that would undo each other in each run. */
import { isDeepStrictEqual } from 'node:util'
import { describe, type Resource } from '../../declare/resource.ts'
import { ConflictError } from '../../errors.ts'
import { cachedFor } from '../../local/cached.ts'
import { withUnmanaged } from '../unmanaged.ts'
import type { IniWant } from './ini-script.ts'

const valuesIn = cachedFor(
  ({ settings, ignoreCase }: IniWant) =>
    new Map(settings.map(([key, values]) => [ignoreCase ? key.toLowerCase() : key, values])),
)

const clearsSection = ({ absent, exclusive }: IniWant): boolean => absent || exclusive

/** Whether the first would remove something that the second sets. They have the same `sectionKey`. */
const undoes = (first: IniWant, second: IniWant): boolean => {
  const fold = (name = '') => (first.ignoreCase ? name.toLowerCase() : name)
  if (fold(first.section) !== fold(second.section)) return false
  return second.settings.some(([key, values]) => {
    const kept = valuesIn(first).get(fold(key)) ?? (clearsSection(first) ? [] : undefined)
    if (kept === undefined || (first.keepOthers && kept.length > 0)) return false
    return values.some((value) => !kept.some((other) => isDeepStrictEqual(other, value)))
  })
}

const sectionKey = ({ path, section = '', where = {} }: IniWant): string =>
  JSON.stringify([path, section.toLowerCase(), Object.entries(where).sort()])

/** What a declaration may remove: the whole section, or its keys. */
const removedBy = (want: IniWant): readonly string[] =>
  clearsSection(want)
    ? [sectionKey(want)]
    : want.settings.flatMap(([key, values]) => (want.keepOthers && values.length > 0 ? [] : keyIn(want, key)))

const setBy = (want: IniWant): readonly string[] => [
  sectionKey(want),
  ...want.settings.map(([key]) => keyIn(want, key)),
]

const keyIn = (want: IniWant, key: string): string => sectionKey(want) + key.toLowerCase()

/** Returns a lookup of the declarations that have one of the given names. */
const indexBy = (namesOf: (want: IniWant) => readonly string[], all: readonly Resource<IniWant>[]) => {
  const entries = all.flatMap((resource) => namesOf(resource.want).map((name) => ({ name, resource })))
  const byName = Map.groupBy(entries, ({ name }) => name)
  return (names: readonly string[]) => names.flatMap((name) => byName.get(name) ?? []).map(({ resource }) => resource)
}

/** Returns a lookup of the declarations that may contradict one. */
const rivalsIn = cachedFor((resources: readonly Resource[]) => {
  const all = withUnmanaged(resources).filter(({ type }) => type.name === 'ini')
  const [setting, removing] = [indexBy(setBy, all), indexBy(removedBy, all)]
  return (want: IniWant) => [...new Set([...setting(removedBy(want)), ...removing(setBy(want))])]
})

/** Declarations of one section stay apart, so that each is applied in its own role. @throws ConflictError */
export const requireAgreement = (resource: Resource<IniWant>, resources: readonly Resource[]): void => {
  const { want, at } = resource
  const rival = rivalsIn(resources)(want).find((other) => undoes(want, other.want) || undoes(other.want, want))
  if (rival === undefined) return
  throw new ConflictError(`${describe(resource)} (${at}) and ${describe(rival)} (${rival.at}) contradict each other`, {
    hint: 'let one role set the key, leave out exclusive, or give both keepOthers',
  })
}
