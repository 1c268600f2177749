/** Searches among the declarations of a host. */

import { dirname, resolve } from 'node:path/posix'
import { amended } from '../../declare/amended.ts'
import { type Placed, type Resource, writtenBy } from '../../declare/resource.ts'
import { keysOf, writingAt, writingWithin } from '../../declare/search-keys.ts'
import { writesIn } from '../../declare/stamps.ts'
import { lookupBy } from '../../local/lookup.ts'

export const resourcesIn = lookupBy<Resource>(keysOf)

export const declarationsIn = lookupBy<Placed>(({ resource }) => keysOf(resource))

export const isLink = ({ type, watchedStamp }: Resource): boolean =>
  type.name === 'symlink' && watchedStamp === undefined

export const byPosition = (first: Placed, second: Placed): number => first.position - second.position

/** The declarations of these paths, in their order. */
export const writersOf = (paths: readonly string[], site: readonly Placed[]): readonly Placed[] => {
  const wanted = new Set(paths)
  return declarationsIn(site)
    .filter(paths.map(writingAt))
    .filter(({ resource }) => writtenBy(resource).some(({ path }) => wanted.has(path)))
}

const linkedIn = lookupBy<Placed>(({ linkedFrom = [] }) => linkedFrom)

/** Only the directory is recorded as the input, because an undeclared link may be gone in the next run. */
const seenThrough = (directory: string, target: Resource): Resource =>
  amended(target, {
    watchedStamp: directory,
    relays: [target],
    isPartlyRead: isLink(target) || writtenBy(target).some(({ path }) => path.endsWith('/')),
  })

/** The declarations of a path in these directories, or of the target of a link there, in their order. */
export const writersIn = (directories: readonly string[], site: readonly Placed[]): readonly Placed[] => {
  const inside = directories.flatMap((directory) =>
    declarationsIn(site)
      .filter([writingWithin(directory)])
      .filter(({ resource }) => writesIn([directory], resource)),
  )
  const targets = inside.flatMap(({ resource }) =>
    isLink(resource) ? resolve(dirname(resource.id), resource.want.target) : [],
  )
  const declared = new Set([...inside, ...writersOf(targets, site)])
  const linked = directories.flatMap((directory) =>
    linkedIn(site)
      .filter([directory])
      .flatMap((placed) =>
        declared.has(placed) ? [] : { ...placed, resource: seenThrough(directory, placed.resource) },
      ),
  )
  return [...declared, ...linked].sort(byPosition)
}
