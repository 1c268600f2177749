/** Which programs read which changes. A host may have thousands of both, so they are looked up by their paths. */

import type { Resource } from '../../declare/resource.ts'
import { changedInputsOf } from '../../declare/stamps.ts'
import { cachedFor } from '../../local/cached.ts'
import { lookupBy } from '../../local/lookup.ts'
import type { HostRun } from '../host-run.ts'
import type { Entry } from '../observe/compile.ts'
import { knownHave } from './effects.ts'

type Haves = HostRun['haves']

/** Undefined: it is not a program, or has no such list. */
const listedInputsOf = cachedFor(({ type, want }: Resource) => type.program?.inputs?.(want))

const changedBy = cachedFor(changedInputsOf)

export const reads = (program: Entry, { resource: input }: Entry, haves: Haves): boolean => {
  const { type, want, deadMan } = program.resource
  if (type.program === undefined || deadMan) return false
  const have = knownHave(program, haves)
  if (have === undefined) return false
  const listed = listedInputsOf(program.resource)
  return listed?.some((path) => changedBy(input).has(path)) ?? type.program.reads?.(want, input, have) ?? false
}

/** The key of the programs that do not list their inputs. */
const UNLISTED = ''

const programsIn = lookupBy<Entry>(({ resource }) =>
  resource.type.program ? (listedInputsOf(resource) ?? [UNLISTED]) : [],
)

const changesIn = lookupBy<Entry>(({ resource }) => changedBy(resource))

const positionsIn = cachedFor(
  (entries: readonly Entry[]) => new Map(entries.map(({ identity }, position) => [identity, position])),
)

/** -1: it is not among them. */
export const positionOf = ({ identity }: Entry, entries: readonly Entry[]): number =>
  positionsIn(entries).get(identity) ?? -1

/** The programs after a change that read it, in their order. */
export const readersOf = (change: Entry, { entries, haves }: HostRun): readonly Entry[] =>
  programsIn(entries)
    .filter([UNLISTED, ...changedBy(change.resource)])
    .filter((program) => positionOf(program, entries) > positionOf(change, entries) && reads(program, change, haves))

/** The entries that a program reads, in their order. */
export const readBy = <Item extends Entry>(program: Entry, entries: readonly Item[], haves: Haves): readonly Item[] => {
  const listed = listedInputsOf(program.resource)
  const candidates = listed === undefined ? entries : (changesIn(entries).filter(listed) as readonly Item[])
  return candidates.filter((entry) => reads(program, entry, haves))
}
