/** Searches among the declarations of a host. */

import { dirname, resolve } from 'node:path/posix'
import { amended } from '../../declare/amended.ts'
import { type Placed, type Resource, writtenBy } from '../../declare/resource.ts'
import { keysOf, writingAt, writingWithin } from '../../declare/search-keys.ts'
import { writesIn } from '../../declare/stamps.ts'
import { cachedFor } from '../../local/cached.ts'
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
  amended(target, { watchedStamp: directory, relays: [target] })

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

/** For each position, that of the next wait in its role, or else the one after the role. */
const stopsIn = cachedFor((site: readonly Placed[]): readonly number[] => {
  const stops = site.map(() => site.length)
  for (const { position, play, resource } of site.slice(1).reverse()) {
    const isStop = resource.type.waits !== undefined || site[position - 1]?.play !== play
    stops[position - 1] = isStop ? position : (stops[position] as number)
  }
  return stops
})

/** The place before each writer's next wait, or else at the end of its role, unless a declaration comes first. */
export const placesAfter = (
  writers: readonly Placed[],
  declarations: readonly Placed[],
  site: readonly Placed[],
): readonly Placed[] => {
  const places = writers.flatMap((writer) => {
    const stop = stopsIn(site)[writer.position] as number
    const isFollowed = declarations.some(({ position }) => position > writer.position && position < stop)
    return isFollowed ? [] : { ...writer, position: stop - 0.5 }
  })
  return [...new Map(places.map((place) => [place.position, place])).values()]
}
