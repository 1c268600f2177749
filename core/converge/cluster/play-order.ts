import type { Play } from '../../declare/play.ts'
import { type HostRun, type RunInput, selectedPlays } from '../host-run.ts'
import { clustersOf, isFirstBoot } from './gates.ts'

/** Applies `atFirstBootAfter`. Without a first boot, plays run in the order of the playbook. */
export const playOrder = (hostRuns: readonly HostRun[], input: RunInput) => {
  const selected = selectedPlays(input)
  const booting = clustersOf(hostRuns, input).flatMap((run) => (isFirstBoot(run) ? [run.play.role.name] : []))
  const playAt = (index: number) => input.plays[index] as Play
  const placeOf = (index: number): number => {
    const awaited = playAt(index).atFirstBootAfter
    if (awaited === undefined || !booting.includes(awaited.name)) return index
    for (const later of selected.filter((other) => other > index)) {
      const { role, atFirstBootAfter } = playAt(later)
      if (role === awaited) return later + 0.5
      // a project may have inserted a play that depends on this one
      if (role.name !== awaited.name && atFirstBootAfter !== awaited) break
    }
    return index
  }
  return {
    /** Indices of the selected plays, in the order in which they run. */
    order: selected.toSorted((first, second) => placeOf(first) - placeOf(second)),
    /** The plays that a first boot has moved. */
    postponed: new Set(selected.filter((index) => placeOf(index) !== index)),
  }
}
