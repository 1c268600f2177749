import { isDeepStrictEqual } from 'node:util'
import { CaravanError } from '../errors.ts'
import { isKept, keptText, staleness } from './generation.ts'
import type { Values } from './rotation.ts'
import { changeStore, encryptFor, type FileKey, type Store } from './store.ts'

/** `secrets.age` in a run. What established servers keep of it is given by host name. */
export type SecretsFile = Readonly<{
  /** @throws CaravanError when a server was given a file that ours did not come from. See `staleness`. */
  refuseStale: (kept: ReadonlyMap<string, string>) => Promise<void>
  /** Saves new secrets before anything is applied. @throws CaravanError when somebody changed the file meanwhile */
  save: (kept: ReadonlyMap<string, string>) => Promise<void>
  /** What a server that keeps `kept` is to keep instead; undefined: it may stay, or nothing was saved yet. */
  keptInstead: (kept: string) => string | undefined
  /** Encrypts other data to the recipients of the file. */
  encrypt: (content: Uint8Array) => Promise<Uint8Array>
}>

type InRun = Readonly<{
  /** As the file was when it was opened. */
  opened: Store
  /** That, and what was made for this run. */
  whole: Store
  /** The names of secrets that the selected roles use. */
  used: ReadonlySet<string>
}>

export const secretsFile = (path: string, key: FileKey, { opened, whole, used }: InRun): SecretsFile => {
  const made = Object.entries(whole.secrets).filter(([name]) => opened.secrets[name] === undefined)
  let saved = opened
  return {
    refuseStale: async (kept) => {
      const problem = staleness(path, saved, kept)
      if (problem === undefined) return
      const now = await changeStore(path, key, () => undefined)
      throw isDeepStrictEqual(now?.history, saved.history) ? problem : writtenSince(path)
    },
    save: async (kept) => {
      const change = (now: Store | undefined): Store | undefined => {
        const problem = staleness(path, now ?? opened, kept)
        if (problem !== undefined) throw problem
        const secrets = { ...Object.fromEntries(made), ...now?.secrets }
        const found = { secrets, rotating: now?.rotating }
        const others = [...used].filter((name) => !isDeepStrictEqual(stateOf(found, name), stateOf(whole, name)))
        if (others.length > 0) throw writtenSince(path, others)
        const isNew = made.some(([name]) => now?.secrets[name] === undefined) || now?.cluster !== whole.cluster
        const since = { ...whole.since, ...now?.since }
        return isNew ? { ...(now ?? opened), cluster: whole.cluster, secrets, since } : undefined
      }
      saved = (await changeStore(path, key, change)) ?? opened
    },
    keptInstead: (kept) => (isKept(saved, kept) ? undefined : keptText(saved)),
    encrypt: (content) => encryptFor(saved, key, content),
  }
}

const stateOf = ({ secrets, rotating }: Values, name: string) => [secrets[name], rotating?.[name]]

const writtenSince = (path: string, names: readonly string[] = []): CaravanError =>
  new CaravanError(`${path} was written since this run read it${names.length === 0 ? '' : `: ${names.join(', ')}`}`, {
    hint: 'run again: nothing was changed',
  })
