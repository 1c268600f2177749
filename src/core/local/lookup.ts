import { cachedFor } from './cached.ts'

/** Searches among the items that have any of some keys. */
export type Lookup<Item> = Readonly<{
  /** Each once, in their order. */
  filter: (keys: readonly string[]) => readonly Item[]
  some: (keys: readonly string[], test: (item: Item) => boolean) => boolean
}>

/** Gives each list an index, so that a search does not read all of it. A list may grow at its end. */
export const lookupBy = <Item>(keysOf: (item: Item) => Iterable<string>) =>
  cachedFor((items: readonly Item[]): Lookup<Item> => {
    const positions = new Map<string, number[]>()
    let count = 0
    const positionsOf = (key: string): readonly number[] => {
      for (; count < items.length; count++)
        for (const own of keysOf(items[count] as Item)) {
          const known = positions.get(own) ?? []
          known.push(count)
          positions.set(own, known)
        }
      return positions.get(key) ?? []
    }
    const itemAt = (position: number) => items[position] as Item
    return {
      filter: (keys) => [...new Set(keys.flatMap(positionsOf))].sort((one, other) => one - other).map(itemAt),
      some: (keys, test) => keys.some((key) => positionsOf(key).some((position) => test(itemAt(position)))),
    }
  })
