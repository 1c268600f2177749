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
import { inputDirectoriesOf } from '../../declare/stamps.ts'
import { cachedFor } from '../../local/cached.ts'
import { words } from '../../remote/shell.ts'

type Link = Readonly<{ path: string; target: string }>

/** The input directories that lead to each path. */
export type InputLinks = ReadonlyMap<string, readonly string[]>

const linksType: ResourceType<object, readonly Link[]> = {
  name: 'links',
  effect: 'none',
  probe: (all) =>
    `timeout $((60 * \${CARAVAN_SLOW:-1})) find ${words(all.map(({ id }) => id))} -type l ! -xtype d -printf '%H\\0%p\\0%l\\0' 2>/dev/null || :`,
  parse: (output, all) => {
    const links = [...output.matchAll(/([^\0]*)\0([^\0]*)\0([^\0]*)\0/g)].map(
      ([, directory, path = '', text = '']) => ({
        directory,
        path,
        target: resolve(dirname(path), text),
      }),
    )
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

/** The observed links in the input directories of these resources that the site does not declare, to paths that it does. */
export const undeclaredLinks = (
  resources: readonly Resource[],
  haves: ReadonlyMap<string, unknown>,
  site: readonly Placed[],
): InputLinks => {
  const links = linkProbesFor(resources).flatMap((probe) =>
    ((haves.get(identityOf(probe)) ?? []) as readonly Link[]).map((link) => ({ ...link, directory: probe.id })),
  )
  if (links.length === 0) return new Map()
  const declared = pathsIn(site)
  const found = links.filter(({ path, target }) => !declared.has(path) && declared.has(target))
  const byTarget = [...Map.groupBy(found, ({ target }) => target)]
  return new Map(byTarget.map(([target, own]) => [target, own.map(({ directory }) => directory)]))
}

export const linkedFrom = (resource: Resource, links: InputLinks): Pick<Placed, 'linkedFrom'> => ({
  linkedFrom: writtenBy(resource).flatMap(({ path }) => links.get(path) ?? []),
})

const pathsIn = cachedFor(
  (site: readonly Placed[]) => new Set(site.flatMap(({ resource }) => writtenBy(resource)).map(({ path }) => path)),
)
