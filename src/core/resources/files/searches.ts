/**
 * `grep -P` takes one pattern, and does not print which alternative has matched. So patterns share one grep only if
 * the start of a line shows which of them it may match. searches.awk reads the results.
 */
import { compose, hostFunctions, sequence } from '../../local/host-script.ts'
import { startOf } from './pattern-start.ts'

const sh = hostFunctions('resources/files/search.sh')

export type Search = Readonly<{ pattern: string; start: string }>

/** A search for the lines that match one of these patterns for `grep -P`. */
export const searchFor = (...patterns: readonly string[]): Search => ({
  pattern: patterns.join('|'),
  start: startOf(patterns),
})

/** Characters of the patterns for one grep. PCRE2 compiles at most 64 KiB, and `[a]` may take 33 bytes. */
const MOST = 4000

/** In each group, no start begins with another. */
const groupsOf = (searches: readonly Search[]): readonly (readonly Search[])[] => {
  const groups: Search[][] = []
  const open: { members: Search[]; size: number }[] = []
  // the starts that the current one begins with
  const prefixes: string[] = []
  for (const search of searches.toSorted(
    (one, other) => Number(one.start > other.start) - Number(one.start < other.start),
  )) {
    while (!search.start.startsWith(prefixes.at(-1) ?? '')) prefixes.pop()
    const depth = prefixes.push(search.start)
    let group = open[depth]
    if (group === undefined || group.size + search.pattern.length > MOST) {
      group = { members: [], size: 0 }
      open[depth] = group
      groups.push(group.members)
    }
    group.members.push(search)
    group.size += search.pattern.length
  }
  return groups
}

/** `definition` is that of the shell function `searches`. The numbers start with 1. */
export const searching = (searches: readonly Search[]) => {
  const distinct = [...new Map(searches.map((search) => [search.pattern, search])).values()]
  const numbers = new Map(distinct.map(({ pattern }, index) => [pattern, index + 1]))
  const numberOf = ({ pattern }: Search): number => numbers.get(pattern) as number
  const calls = groupsOf(distinct).map((group) =>
    sh.call(
      'search_together',
      group.map((search) => `start ${numberOf(search)} ${search.start}`).join('\n'),
      group.map(({ pattern }) => pattern).join('|'),
    ),
  )
  return { definition: compose`searches() {\n${sequence(':', ...calls)}\n}`, numberOf }
}
