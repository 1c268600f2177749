import type { Placed } from '../../declare/resource.ts'
import { cachedFor } from '../../local/cached.ts'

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
