/**
 * An input directory may have a link that no role declares, such as a package's `sites-enabled/default`. A change of its
 * target changes that input, and only the host can tell.
 */

import { dirname, resolve } from 'node:path/posix'
import {
  declare,
  identityOf,
  type Placed,
  type Resource,
  type ResourceType,
  writtenBy,
} from '../../declare/resource.ts'
import { directoriesAbove } from '../../declare/search-keys.ts'
import { inputDirectoriesOf } from '../../declare/stamps.ts'
import { cachedFor } from '../../local/cached.ts'
import { lookupBy } from '../../local/lookup.ts'
import { words } from '../../remote/shell.ts'
import { upwards } from '../../text/paths.ts'

/** `target` is what the link names, and `end` is where all further links lead. */
type Link = Readonly<{ directory: string; path: string; target: string; end: string }>

/** The input directories that lead to each path. */
export type InputLinks = ReadonlyMap<string, readonly string[]>

const linksType: ResourceType<object, readonly Link[]> = {
  name: 'links',
  effect: 'none',
  probe: (all) => `timeout $((60 * \${CARAVAN_SLOW:-1})) find ${words(all.map(({ id }) => id))} -type l ! -xtype d \\
  -printf 'link\\0%H\\0%p\\0%l\\0' -exec realpath -mz -- {} + 2>/dev/null || :`,
  parse: (output, all) => {
    // the ends come in batches, in the order of their links
    const records = [...output.matchAll(/link\0([^\0]*)\0([^\0]*)\0([^\0]*)\0|(\/[^\0]*)\0/g)]
    const ends = records.flatMap((record) => record[4] ?? [])
    const links = records
      .filter((record) => record[4] === undefined)
      .map(([, directory = '', path = '', text = ''], index) => {
        const target = resolve(dirname(path), text)
        return { directory, path, target, end: ends[index] ?? target }
      })
    const byDirectory = Map.groupBy(links, ({ directory }) => directory)
    return all.map(({ id }) => byDirectory.get(id) ?? [])
  },
  diff: () => [],
  apply: () => '',
}

const linkProbesFor = (resources: readonly Resource[]): readonly Resource[] =>
  [...new Set(resources.flatMap(inputDirectoriesOf))].map((directory) => declare(linksType, directory, {}))

export const withLinkProbes = (resources: readonly Resource[]): readonly Resource[] => [
  ...resources,
  ...linkProbesFor(resources),
]

type Haves = ReadonlyMap<string, unknown>

const linksOf = (resources: readonly Resource[], haves: Haves): readonly Link[] =>
  linkProbesFor(resources).flatMap((probe) => (haves.get(identityOf(probe)) ?? []) as readonly Link[])

/** The declared files, links and trees to which the input directories of these resources lead, unless the site shows that itself. */
export const undeclaredLinks = (resources: readonly Resource[], haves: Haves, site: readonly Placed[]): InputLinks => {
  const found = linksOf(resources, haves).flatMap(({ directory, path, target, end }) => {
    const declared = pathsIn(site)
    const isShown = (written: string) => written.startsWith(directory) || (written === target && declared.has(path))
    // what is declared as a file above another path is a link
    const linksAbove = upwards(dirname(target)).filter((above) => declared.get(above) === 'a file')
    return [...new Set([...linksAbove, ...[target, end].flatMap((file) => [file, ...directoriesAbove(file)])])]
      .filter((written) => declared.has(written) && !isShown(written))
      .map((written) => ({ written, directory }))
  })
  const byPath = [...Map.groupBy(found, ({ written }) => written)]
  return new Map(byPath.map(([written, own]) => [written, own.map(({ directory }) => directory)]))
}

/** Returns a search for the links in input directories that lead to a path, or through it. */
export const linksTo = (site: readonly Placed[], haves: Haves): ((path: string) => readonly string[]) => {
  const links = byTarget(
    linksOf(
      site.map(({ resource }) => resource),
      haves,
    ),
  )
  return (target) => links.filter([target]).map(({ path }) => path)
}

const byTarget = lookupBy<Link>(({ target, end }) => [...upwards(target), end])

export const linkedFrom = (resource: Resource, links: InputLinks): Pick<Placed, 'linkedFrom'> => ({
  linkedFrom: writtenBy(resource).flatMap(({ path }) => links.get(path) ?? []),
})

/** A tree's path ends with a slash. So does that of a Compose project, which writes nothing there. */
const pathsIn = cachedFor((site: readonly Placed[]) => {
  const written = site.flatMap(({ resource }) => writtenBy(resource))
  const filled = written.filter(({ path, becomes }) => !path.endsWith('/') || becomes !== 'as it is')
  return new Map(filled.map(({ path, becomes }) => [path, becomes]))
})
