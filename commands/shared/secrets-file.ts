import { isDeepStrictEqual } from 'node:util'
import { CaravanError } from '../../core/errors.ts'
import { editPrivately } from '../../core/local/edit-privately.ts'
import { mergeStores, undecidedError } from '../../core/secrets/merge.ts'
import { fileKeyFor, newStore } from '../../core/secrets/open.ts'
import { today, without } from '../../core/secrets/rotation.ts'
import {
  changeStore,
  type FileKey,
  keyKindOf,
  parseStore,
  readEncrypted,
  type Store,
  storeText,
  unlock,
  writeStore,
} from '../../core/secrets/store.ts'
import { askSecret } from '../../core/terminal/prompts.ts'

export type Paths = Readonly<{ file: string; cluster: string | undefined; identity: string }>

/** Decrypts the file. In a terminal, it prompts for the passphrase. @throws CaravanError */
export const openFile = async (place: Paths): Promise<Readonly<{ store: Store; key: FileKey }>> => {
  const content = await readEncrypted(place.file)
  if (content === undefined)
    throw new CaravanError(`there is no ${place.file}`, { hint: 'the first run of npx caravan site makes it' })
  const key = await keyFor(place, content)
  return { store: await unlock(place.file, content, key), key }
}

const keyFor = (place: Pick<Paths, 'file' | 'identity'>, content: Uint8Array): Promise<FileKey> => {
  const { stdin, stdout, env } = process
  const terminal = stdin.isTTY && stdout.isTTY ? stdout : undefined
  const ask = (question: string) => askSecret({ question, hint: 'run it in a terminal' }, { stdin, terminal, env })
  return fileKeyFor({ ...place, askPassphrase: terminal && ask }, content)
}

/**
 * Opens the file in an editor and merges concurrent changes. @throws CaravanError if both sides changed the same secret
 */
export const editFile = async (place: Paths): Promise<boolean> => {
  const isNew = (await readEncrypted(place.file)) === undefined
  const { store, key } = isNew ? await newStore(place.identity) : await openFile(place)
  // the history is not editable
  const { history, ...shown } = isNew ? { ...store, cluster: place.cluster } : store
  const text = await editPrivately(storeText(shown))
  if (text === storeText(shown)) return false
  const edited = { ...sinceToday(parseStore('what you wrote', text), store), history }
  const written = await changeStore(place.file, key, (now = store) => mergeStores(store, edited, now))
  const problem = written && undecidedError(place.file, written)
  if (problem !== undefined) throw problem
  return true
}

/** Sets the date of edited secrets to today. Nobody who has left knows their new values. */
export const sinceToday = (edited: Store, before: Store): Store => {
  const changed = Object.keys(edited.secrets).filter(
    (name) => !isDeepStrictEqual(edited.secrets[name], before.secrets[name]),
  )
  const since = { ...edited.since, ...Object.fromEntries(changed.map((name) => [name, today()])) }
  return { ...edited, since, exposed: without(edited.exposed, changed) }
}

const NOTHING: Store = { recipients: [], secrets: {} }

/**
 * Git's merge driver: the result replaces `ours`. Source: gitattributes(5), "Defining a custom merge driver"
 * @throws CaravanError when both changed the same secret. The file then has both values.
 */
export const mergeFiles = async (identity: string, base: string, ours: string, theirs: string): Promise<void> => {
  const keys = new Map<FileKey['kind'] | undefined, FileKey>()
  const read = async (path: string, what: string): Promise<Store> => {
    const content = await readEncrypted(path)
    if (content === undefined || content.length === 0) return NOTHING
    const file = `secrets.age ${what}`
    const kind = keyKindOf(content)
    const key = keys.get(kind) ?? (await keyFor({ file, identity }, content))
    keys.set(kind, key)
    return unlock(file, content, key)
  }
  const own = await read(ours, 'of this branch')
  const [key] = keys.values()
  const merged = mergeStores(await read(base, 'before the branches'), own, await read(theirs, 'of the other branch'))
  if (key === undefined) throw new CaravanError(`${ours} is empty`)
  await writeStore(ours, merged, key)
  const problem = undecidedError('secrets.age', merged)
  if (problem !== undefined) throw problem
}
