import { createHash } from 'node:crypto'

/** A member of the team. */
export type Person = Readonly<{
  access: 'admin' | 'reader'
  /** Public SSH keys, as in `id_ed25519.pub`. */
  keys: readonly string[]
  /** The age recipient, `age1…`. Only for admins. */
  age?: string | undefined
}>

export type People = Readonly<Record<string, Person>>

/** A public key without its comment. */
export const bareKey = (key: string): string => key.trim().split(/\s+/).slice(0, 2).join(' ')

/** As `ssh-keygen -l` prints it. */
export const fingerprintOf = (key: string): string => {
  const blob = Buffer.from(bareKey(key).split(' ')[1] ?? '', 'base64')
  return `SHA256:${createHash('sha256').update(blob).digest('base64').replace(/=+$/, '')}`
}

/** Tokens with this prefix belong to people in the inventory. */
export const TOKEN_PREFIX = 'caravan-person '

/** The name changes with the keys, because a lost laptop holds the tokens too. */
export const tokenNameOf = (name: string, { keys }: Person): string =>
  `${TOKEN_PREFIX}${name} ${createHash('sha256').update(keys.map(bareKey).sort().join()).digest('hex').slice(0, 8)}`
