/**
 * Where removals stand among a host's resources. In their play, programs stop first and files go next, so that the
 * role's own resources can take their ports and names. The programs that read those files follow.
 */

import { amended } from '../../declare/amended.ts'
import { isBuiltIn } from '../../declare/built-in.ts'
import { type Play, playsOfHost } from '../../declare/play.ts'
import type { Remains } from '../../declare/remains.ts'
import { identityOf, type Resource, thingOf } from '../../declare/resource.ts'
import { thingsOf, type Verb } from '../../declare/things.ts'
import { cachedFor } from '../../local/cached.ts'
import { upwards } from '../../text/paths.ts'
import type { RunInput } from '../host-run.ts'
import type { Entry } from '../observe/compile.ts'
import { linksTo } from '../observe/input-links.ts'
import { distinctReaders, keysOf, type Reader } from './declared.ts'
import { type Comparing, declaredBy, kindOf } from './dropped.ts'
import type { Seen } from './look.ts'

export type Removal = Entry & Readonly<{ phase: 'first' | 'last' | undefined; readers: readonly Reader[] }>

const linksOn = cachedFor(({ hostRun }: Comparing) => linksTo(hostRun.site.placed, hostRun.haves))

const readersOf = (remains: Remains, comparing: Comparing): readonly Reader[] => {
  if (remains.path === undefined || kindOf(remains, comparing.removing).phase !== undefined) return []
  const paths = [remains.path, ...linksOn(comparing)(remains.path)]
  return distinctReaders([...(remains.readers ?? []), ...paths.flatMap(declaredBy(comparing).readersOf)])
}

/**
 * The play of the former role. The things of a role that has left go with the first play that may replace them, so that
 * a rename leaves no gap. Otherwise they go in a play after all others.
 */
const playFor = (own: readonly Remains[], recorded: ReadonlySet<string>, input: RunInput, comparing: Comparing) => {
  const { hostRun } = comparing
  const [{ role, nature }] = own as readonly [Remains]
  const hostPlays = playsOfHost(input.plays, hostRun.host, input.inventory)
  const former = input.plays.findIndex(
    (play, index) => play.role.name === role && input.selected.has(index) && hostPlays.includes(play),
  )
  if (former !== -1) return former
  const programs = new Set(own.flatMap((remains) => readersOf(remains, comparing)).map(([id]) => id))
  const isNew = (resource: Resource) => thingsOf(resource).some((thing) => !recorded.has(keysOf(thing)[0]))
  const candidates = hostRun.compiled.filter(
    ({ play, isImported }) => !isImported && isBuiltIn((input.plays[play] as Play).role) === (nature !== undefined),
  )
  const successor =
    candidates.find(({ resource }) => isNew(resource)) ??
    candidates.find(({ resource }) => resource.type.program && programs.has(resource.id))
  return successor?.play ?? input.plays.length
}

/** In the order of their plays and phases. A directory or a shared file waits for what is in it. */
export const removalsOf = (
  due: readonly Seen[],
  recorded: readonly Remains[],
  input: RunInput,
  comparing: Comparing,
): readonly Removal[] => {
  const keys = new Set(recorded.flatMap((remains) => remains.keys))
  const byRole = Map.groupBy(
    due.map(({ remains }) => remains),
    ({ role }) => role,
  )
  const plays = new Map([...byRole].map(([role, own]) => [role, playFor(own, keys, input, comparing)]))
  const latest = new Map<string, number>()
  for (const { role, path = '' } of [...byRole.values()].flat())
    for (const above of upwards(path)) latest.set(above, Math.max(latest.get(above) ?? 0, plays.get(role) ?? 0))
  const rankOf = ({ remains }: Seen) => kindOf(remains, comparing.removing).rank?.(remains) ?? 0
  const waits = (remains: Remains) => remains.isImplied || kindOf(remains, comparing.removing).phase === 'last'
  const all = due
    .toSorted((one, other) => rankOf(one) - rankOf(other) || (one.remains.id < other.remains.id ? -1 : 1))
    .map(({ remains, removal }) => ({
      play: Math.max(plays.get(remains.role) ?? 0, (waits(remains) && latest.get(remains.path ?? '')) || 0),
      role: remains.role,
      identity: identityOf(removal),
      resource: removal,
      off: true as const,
      phase: kindOf(remains, comparing.removing).phase,
      readers: readersOf(remains, comparing),
    }))
    .toSorted((one, other) => one.play - other.play)
  return [...Map.groupBy(all, ({ identity }) => identity).values()].flatMap(([first]) => first ?? [])
}

/** Higher than the number of any declared step. */
const LATE_STEP = 1000

/** Gives each removal to the next step of each of its readers. One without such a step gets a new one. */
const withReaders = (entries: readonly Entry[], removals: readonly Removal[], { hostRun, removing }: Comparing) => {
  const { idleProgram, withInputs, inputsOf } = removing.removers
  const programs = entries.filter(({ resource }) => inputsOf(resource))
  const ended = new Set(removals.map(({ resource }) => thingOf(resource)))
  const added: Entry[] = []
  const inputs = new Map<Entry, Record<Verb, Resource[]>>()
  const newStep = (id: string, { play, role }: Removal): Entry => {
    const declared = [...programs, ...hostRun.site.placed].find(
      (one) => one.resource.id === id && inputsOf(one.resource),
    )
    const resource = amended(idleProgram(id, declared?.resource), { step: LATE_STEP + play, at: removing.playbook })
    const entry = { play, role, identity: identityOf(resource), resource, off: true as const }
    if (!ended.has(thingOf(resource))) added.push(entry)
    return entry
  }
  for (const removal of removals)
    for (const [id, verb] of removal.readers) {
      const isNext = ({ resource, play }: Entry) => resource.id === id && play >= removal.play
      const step = programs.find(isNext) ?? added.find(isNext) ?? newStep(id, removal)
      const own = inputs.get(step) ?? { restart: [], reload: [] }
      own[verb].push(removal.resource)
      inputs.set(step, own)
    }
  const removed = removals.map(({ resource }) => resource.id)
  return [...entries, ...added].map((entry) => {
    const own = inputs.get(entry) ?? { restart: [], reload: [] }
    return inputsOf(entry.resource) ? { ...entry, resource: withInputs(entry.resource, own, removed) } : entry
  })
}

const stemOf = (unit: string): string => unit.replace(/\.\w+$/, '')

/** systemd cannot stop or disable a unit without its file. So that waits for a declaration that stops the unit, or its timer. */
const afterStops = (removals: readonly Removal[], entries: readonly Entry[]): readonly Removal[] => {
  const stops = entries.filter(
    ({ resource: { type, want } }) => type.name === 'service' && (want.running === false || want.enabled === false),
  )
  const plays = new Map(stops.map(({ resource, play }) => [`/etc/systemd/system/${stemOf(resource.id)}`, play]))
  return removals.map((removal) => {
    const play = removal.phase === undefined ? plays.get(stemOf(removal.resource.id)) : undefined
    return play === undefined ? removal : { ...removal, play: Math.max(play, removal.play), phase: 'last', readers: [] }
  })
}

export const withRemovals = (entries: readonly Entry[], given: readonly Removal[], comparing: Comparing) => {
  const removals = afterStops(given, entries)
  const inPhase = (phase: Removal['phase']) => removals.filter((removal) => removal.phase === phase)
  const all = [
    ...inPhase('first'),
    ...inPhase(undefined),
    ...withReaders(entries, removals, comparing),
    ...inPhase('last'),
  ]
  return all.toSorted((one, other) => one.play - other.play)
}
