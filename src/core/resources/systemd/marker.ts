/**
 * A unit's marker is one line on its host: the invocation, a digest of all restart inputs, one of all reload inputs, the
 * time, and a record `KEY=HASH` for each input as the unit last read it. The records `restart` and `reload` list the keys
 * of the playbook that wrote it. The markers of an older Caravan have only the digests.
 */
import { hash } from 'node:crypto'
import { dirname } from 'node:path/posix'
import { isDirectoryInput, STAMPS } from '../../declare/stamps.ts'
import { cachedFor } from '../../local/cached.ts'

export type Verb = 'restart' | 'reload'

/** `writtenAt`: in seconds since the epoch. Undefined in the markers of an older Caravan. */
export type Marker = Readonly<
  Record<Verb, string> & { invocation: string; writtenAt: number | undefined; records: ReadonlyMap<string, string> }
>

export const parseMarker = (line: string): Marker | undefined => {
  const [invocation, restart, reload, time, ...pairs] = line.split(' ')
  if (invocation === undefined || restart === undefined || reload === undefined) return undefined
  const records = new Map(pairs.map((pair) => pair.split('=') as [string, string]))
  return { invocation, restart, reload, writtenAt: time === undefined ? undefined : Number(time), records }
}

export const recordKey = (verb: Verb, path: string): string => hash('sha256', `${verb} ${path}`).slice(0, 16)

/** The inputs that exist, by path. */
export type Files = ReadonlyMap<string, Readonly<{ ctime: number; hash: string }>>

/** The input paths of each declaration of a unit, and those of them that are declared as links. */
export type Watched = Readonly<Record<Verb, readonly (readonly string[])[]> & { links: readonly string[] }>

// all steps of a unit share these lists
const unionOf = cachedFor((lists: Watched[Verb]): readonly string[] => [...new Set(lists.flat())].sort())

export const watchedPaths = (watched: Watched, verb: Verb): readonly string[] => unionOf(watched[verb])

/** `marker`: only that of the running invocation. */
export type Evidence = Readonly<{ marker: Marker | undefined; startedAt: number | undefined; files: Files }>

export type Inputs = Readonly<{
  /** Of the inputs of all declarations. */
  digest: string
  /** Of the directories among them. */
  directoriesDigest: string
  /** Those that have changed since the unit read them. */
  outdated: readonly string[]
  /** Whether an input of this declaration is outdated. */
  isStale: boolean
  newest: { path: string; ctime: number } | undefined
  /** No input of this declaration is missing, so each has a time. */
  isWhole: boolean
}>

/** Compares the inputs with what the unit has read. `paths` are those of one declaration. */
export const judgeInputs = (verb: Verb, paths: readonly string[], watched: Watched, evidence: Evidence): Inputs => {
  const { files } = evidence
  const unitPaths = watchedPaths(watched, verb)
  const outdated = outdatedPaths(verb, watched, evidence)
  const own = new Set(paths)
  const times = paths.map((path) => ({ path, ctime: files.get(path)?.ctime ?? 0 }))
  return {
    digest: digestOf(unitPaths, files),
    directoriesDigest: digestOf(unitPaths.filter(isDirectoryInput), files),
    outdated,
    isStale: outdated.some((path) => own.has(path)),
    newest: times.sort((first, second) => second.ctime - first.ctime)[0],
    isWhole: counted(paths, files).every((path) => files.has(path)),
  }
}

const outdatedPaths = (verb: Verb, watched: Watched, { marker, startedAt, files }: Evidence): readonly string[] => {
  const paths = watchedPaths(watched, verb)
  if (marker === undefined)
    return paths.filter((path) => startedAt !== undefined && (files.get(path)?.ctime ?? 0) >= startedAt)
  const readAt = (verb === 'reload' ? marker.writtenAt : undefined) ?? startedAt ?? 0
  // a deleted file and a link to an older file leave no time, and a stamp is missing until its first change
  const mayBeNewer = (path: string): boolean => {
    const file = files.get(path)
    return file === undefined ? !path.startsWith(dirname(STAMPS)) : file.ctime >= readAt || watched.links.includes(path)
  }
  // the file of a dropped input may be gone, and no probe knows its path
  if (hasDroppedInput(marker, watched, verb)) return paths
  if (marker.records.size > 0)
    return paths.filter((path) => {
      const recorded = marker.records.get(recordKey(verb, path))
      return recorded === undefined ? mayBeNewer(path) : recorded !== hashOf(path, files)
    })
  const digested = [paths, ...watched[verb]].find((list) => digestOf(list, files) === marker[verb])
  if (digested === undefined && watched[verb].length === 1) return paths
  return paths.filter((path) => !digested?.includes(path) && mayBeNewer(path))
}

export const watchedKeys = (watched: Watched, verb: Verb): readonly string[] =>
  watchedPaths(watched, verb).map((path) => recordKey(verb, path))

/** A marker without any of the present inputs is that of another playbook. */
const hasDroppedInput = ({ records }: Marker, watched: Watched, verb: Verb): boolean => {
  const former = new Set(records.get(verb)?.split(','))
  const kept = watchedKeys(watched, verb).filter((key) => former.has(key))
  return kept.length > 0 && kept.length < former.size
}

const hashOf = (path: string, files: Files): string => files.get(path)?.hash ?? 'absent'

const counted = (paths: readonly string[], files: Files): readonly string[] =>
  paths.filter((path) => files.has(path) || !path.startsWith(STAMPS))

// Must match the shell function `read_inputs`.
const digestOf = (paths: readonly string[], files: Files): string => {
  const lines = counted(paths, files).map((path) => `${hashOf(path, files)}\n`)
  return hash('sha256', lines.join(''))
}
