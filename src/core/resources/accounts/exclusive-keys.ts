/** Removes the lines of a user's key files that no declaration has. */

import type { DeadMan } from '../../declare/dead-man.ts'
import { readKey } from '../../declare/login-key.ts'
import type { Change, Resource } from '../../declare/resource.ts'
import { named } from '../../declare/search-keys.ts'
import { cached, cachedFor } from '../../local/cached.ts'
import { count } from '../../text/layout.ts'
import { withUnmanaged } from '../unmanaged.ts'
import { blobOf, type KeyWant, restoreKeys, saveKeys } from './key-script.ts'

export const isKeyOf = (user: string, { type, want }: Resource): boolean =>
  type.name === 'authorizedKey' && want.user === user

const keysByUser = cachedFor((resources: readonly Resource[]) =>
  Map.groupBy(
    withUnmanaged(resources).filter(({ type }) => type.name === 'authorizedKey'),
    ({ want }) => want.user,
  ),
)

/** Also keeps the keys of the host's other declarations. One that is `absent` is left to its own declaration. */
export const withDeclaredKeys = ({ want }: Resource<KeyWant>, resources: readonly Resource[]): KeyWant => {
  if (want.only === undefined) return want
  const keys = keysByUser(resources).get(want.user) ?? []
  return { ...want, only: keys.map((key) => key.want.blob), siblings: keys.map(({ type, id }) => named(type.name, id)) }
}

/** The file is private, and options or other lines may hold a secret. */
const shown = (line: string): string | undefined => {
  const read = blobOf(line) && readKey(line)
  if (typeof read !== 'object') return undefined
  return `${read.options && '(hidden) '}${read.key}${line.split(read.key)[1] ?? ''}`
}

export const removalsIn = (path: string, lines: readonly string[], kept: readonly string[]): readonly Change[] => {
  const surplus = lines.filter((line) => !kept.includes(blobOf(line) ?? ''))
  const keys = surplus.flatMap((line) => shown(line) ?? [])
  const others = surplus.length > keys.length ? [count(surplus.length - keys.length, 'other line')] : []
  return [...keys, ...others].map((from) => ({ property: path, from, to: 'absent' }))
}

/** No host knows which key the next login will offer, so only a new connection proves that it still works. */
export const deadManFor: (user: string) => DeadMan = cached((user) => ({
  name: 'authorized-keys',
  save: saveKeys(user),
  restore: restoreKeys(user),
  atBoot: true,
}))
