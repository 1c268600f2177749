import { ACCOUNT_NAME } from '../../declare/account.ts'
import type { Resource } from '../../declare/resource.ts'
import type { Thing } from '../../declare/thing.ts'
import type { ThingKind } from '../../declare/things.ts'
import { ProbeError } from '../../errors.ts'
import { words } from '../../remote/shell.ts'
import { checkPath, checkText, declarationError } from '../common/declared.ts'
import { unexpectedOutput } from '../common/observe.ts'
import { codeOf } from '../files/removal.ts'

export type Entry = readonly string[]

/** Prints the entries that exist. `also` is extra unquoted shell text. Without a key, getent would print all. */
export const getent = (database: 'passwd' | 'group' | 'shadow', names: readonly string[], also = ''): string =>
  `set -- ${words(names)} ${also}; [ $# -eq 0 ] || LC_ALL=C timeout 10 getent ${database} "$@" || [ $? -eq 2 ]`

/** @throws ProbeError for a line with the wrong number of fields. */
export const parseGetent = (type: string, text: string, fields: number): readonly Entry[] => {
  const entries = text.split('\n').filter((line) => line !== '')
  return entries.map((line) => {
    const entry = line.split(':')
    return entry.length === fields && /^\d+$/.test(entry[2] ?? '') ? entry : unexpectedOutput(type, line)
  })
}

/** The other account that already has this uid or gid. */
export const ownerOf = (entries: readonly Entry[], own: string, number: number | undefined): { owner?: string } => {
  const [owner] = entries.find(([name, , id]) => id === `${number}` && name !== own) ?? []
  return owner === undefined ? {} : { owner }
}

/** Source: useradd(8), --non-unique. @throws ProbeError */
export const refuseTaken = (what: 'uid' | 'gid', number: number | undefined, owner: string | undefined): void => {
  if (owner === undefined) return
  throw new ProbeError(`the ${what} ${number} is ${owner}'s already`, { hint: 'choose another one, or none' })
}

/** Requires a name, which is then a safe shell word. @throws DeclarationError */
export const checkName = (resource: string, name: string): void => {
  if (typeof name !== 'string' || !ACCOUNT_NAME.test(name) || /^\d/.test(name))
    throw declarationError(
      resource,
      `${JSON.stringify(name)} is not a name of a user or group`,
      'use up to 32 letters, digits, ".", "_" and "-", and start with a letter or "_"',
    )
}

export const checkNumber = (resource: string, what: string, value: number | undefined): void => {
  if (value !== undefined && !(Number.isInteger(value) && value >= 0 && value < 2 ** 32 - 1))
    throw declarationError(resource, `${what} ${value} is not a number from 0 to 4294967294`)
}

/** Requires a path that is valid in /etc/passwd. @throws DeclarationError */
export const checkPasswdPath = (resource: string, path: string | undefined): void => {
  if (path === undefined) return
  checkPath(resource, path)
  if (/[:\p{Cc}]/u.test(path))
    throw declarationError(resource, `${JSON.stringify(path)} cannot be written into /etc/passwd`)
}

/** @throws DeclarationError */
export const checkComment = (resource: string, comment: string | undefined): void => {
  if (comment !== undefined && /[:\p{Cc}]/u.test(checkText(resource, 'the comment', comment)))
    throw declarationError(
      resource,
      'the comment cannot hold a colon, a line break, a tab or another control character',
    )
}

const DAY = 86_400_000

/** The expiry as /etc/shadow has it, in days since 1970, or ''. Source: shadow(5) */
export const daysOf = (expires: string): string => (expires === 'never' ? '' : `${Date.parse(expires) / DAY}`)

/** The reverse of `daysOf`. A number that is not a date stays as it is. */
export const expiryOf = (days: string): string =>
  days === '' || days === '-1' ? 'never' : (new Date(Number(days) * DAY).toJSON()?.slice(0, -14) ?? days)

/** @throws DeclarationError */
export const checkExpiry = (resource: string, expires: string | undefined): void => {
  if (expires === undefined || (/^\d*$/.test(daysOf(expires)) && expiryOf(daysOf(expires)) === expires)) return
  throw declarationError(
    resource,
    `expires ${JSON.stringify(expires)} is not a date`,
    "such as '2030-01-31', or 'never'",
  )
}

/** `regular`: it is declared not to be a system account. A role that leaves `system` out accepts both kinds. */
type Kind = Readonly<{ system: boolean; regular?: true }>

export const kindOf = ({ system }: Readonly<{ system?: boolean | undefined }>): Kind => ({
  system: system ?? false,
  ...(system === false && { regular: true }),
})

export const contradictInKind = (first: Kind, second: Kind): boolean =>
  (first.system || second.system) && (first.regular ?? second.regular ?? false)

/** An earlier package may create it. `name` is a safe shell word. */
export const accountThing = (kind: 'user' | 'group', name: string): Thing => ({
  kind,
  id: name,
  identities: [`${kind}:${name}`],
  isMissing: () => `getent ${kind === 'user' ? 'passwd' : 'group'} -- ${name}; [ $? = 2 ]`,
})

export const accountKind = (factory: 'user' | 'group', absent: (name: string) => Resource): ThingKind => ({
  removal: ({ id }) => absent(id),
  stateOf: ({ state }: Readonly<{ state: string }>) => (state === 'absent' ? 'gone' : 'present'),
  holdsData: true,
  declaration: ({ id }) => codeOf(factory, id, 'absent: true'),
})
