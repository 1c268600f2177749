import { amended } from '../../declare/amended.ts'
import { type LoginKey, readKey } from '../../declare/login-key.ts'
import { factory } from '../../declare/mistakes.ts'
import { checkOptions, type OptionsOf, optional } from '../../declare/options.ts'
import { fingerprintOf } from '../../declare/people.ts'
import {
  type Change,
  declare,
  type Follows,
  NOT_NEEDED,
  type PlanSoFar,
  pathIdentity,
  type Resource,
  type ResourceType,
  stamped,
  Unknown,
  type Warning,
  writtenBy,
} from '../../declare/resource.ts'
import { named, writingWithin } from '../../declare/search-keys.ts'
import type { Thing } from '../../declare/thing.ts'
import { type ThingKind, type ThingState, traceOf } from '../../declare/things.ts'
import { ConflictError, ProbeError } from '../../errors.ts'
import { cachedFor } from '../../local/cached.ts'
import { compose, sequence } from '../../local/host-script.ts'
import { quote } from '../../remote/shell.ts'
import { declarationError } from '../common/declared.ts'
import { eachProbe, groupProbe } from '../common/each.ts'
import { need } from '../common/need.ts'
import { unexpectedOutput } from '../common/observe.ts'
import { removalChanges, type Traced } from '../files/removal.ts'
import { checkName } from './accounts.ts'
import { deadManFor, isKeyOf, removalsIn, withDeclaredKeys } from './exclusive-keys.ts'
import {
  askSshd,
  blobOf,
  editKeys,
  findMissingUsers,
  hasKeyLines,
  ifMissing,
  type KeyWant,
  readKeys,
  removeOtherKeys,
} from './key-script.ts'

const AUTHORIZED_KEY_OPTIONS = {
  /**
   * Removes the key from every file that sshd may read for the user, and from `~/.ssh/authorized_keys` and
   * `authorized_keys2`, also if the user was removed. Default: `false`.
   */
  absent: optional('flag'),
  /**
   * Removes every other line from the user's own key files, except the keys that the host's roles declare.
   * Default: `false`.
   */
  exclusive: optional('flag'),
}

type AuthorizedKeyOptions = OptionsOf<typeof AUTHORIZED_KEY_OPTIONS>

/** `use` is explained at `list_key_files`. `unfit`: it is not a file that the user can read. */
type KeyFile = { use: string; path: string; state: 'absent' | 'file' | 'unfit'; lines: string[] }

type Have = {
  files: KeyFile[]
  /** Set if the user does not exist. The files are then those that the account left. */
  gone?: string
  /** The program that sshd also asks for keys. */
  command?: string
  /** The lines of that program with the declared keys. Undefined: it cannot be asked. */
  listed?: string
  /** The home directory, if it is missing. */
  homeless?: string
  /** A path whose owner or mode makes sshd ignore the file for new keys. */
  unsafe?: string
  /** The file with the keys whose certificates sshd accepts. */
  authority?: string
  /** Set if sshd rejects the account, because it runs without PAM and the password is locked. */
  locked?: string
  /** Set if the account has expired. */
  expired?: string
  /** Set if Caravan logs in as this user. */
  login?: string
}

const REMARKS = ['gone', 'command', 'listed', 'homeless', 'unsafe', 'authority', 'locked', 'expired', 'login'] as const

const isRemark = (word: string): word is (typeof REMARKS)[number] => REMARKS.some((remark) => remark === word)

const parseHave = (output: string): Have => {
  const have: Have = { files: [] }
  for (const line of output.split(/\r?\n/).filter((text) => text !== '')) {
    const [, word = '', text = ''] = /^(\w+)[ :](.*)$/s.exec(line) ?? []
    const file = have.files.at(-1)
    if (['target', 'read', 'other'].includes(word))
      have.files.push({ use: word, path: text, state: 'absent', lines: [] })
    else if (isRemark(word)) have[word] = text
    else if (file && (word === 'file' || word === 'unfit')) file.state = word
    else if (file && word === 'line') file.lines.push(text)
    else if (word !== 'strict') unexpectedOutput('authorizedKey', line)
  }
  return have
}

type Keys = readonly Resource<KeyWant>[]

const probeUser = (user: string, keys: Keys) => {
  const blobs = keys.map(({ want }) => (want.only ? '' : want.blob))
  const removes = keys.some(({ want }) => want.lines.length === 0)
  return { text: readKeys(user, blobs, removes), ...(!removes && { known: ifMissing(user) }) }
}

const parseUser = (output: string, { want: keys }: Resource<Keys>): readonly (Have | Unknown)[] => {
  const have = parseHave(output)
  return keys.map(({ want: { user, lines } }) =>
    have.gone !== undefined && lines.length > 0 ? new Unknown(missing(user)) : have,
  )
}

const byUser = groupProbe<KeyWant, Have>((_, { user }) => user, eachProbe('authorizedKey', probeUser, parseUser))

const changeOf = ({ use, path, state, lines }: KeyFile, { blob, lines: declared }: KeyWant): readonly Change[] => {
  if (declared.length > 0 && use === 'other') return []
  // Ansible ends a key without a comment with a space
  const found = lines.filter((text) => blobOf(text) === blob).map((text) => text.trimEnd())
  // a copy with other options would lift the declared restrictions
  const wanted = use === 'target' ? declared : [...new Set(found)].filter((line) => declared.includes(line))
  if (found.join('\n') === wanted.join('\n')) return []
  const isUsual = use === 'target' && path.endsWith('/.ssh/authorized_keys')
  const property = isUsual ? (state === 'absent' ? 'state' : 'line') : path
  return [{ property, from: found.join(' ⏎ ') || 'absent', to: wanted.join(' ⏎ ') || 'absent' }]
}

/** The first exclusive key of a user removes the others for all of them. */
const removalsOf = (
  { user, only, inOneFile, siblings }: KeyWant,
  { files }: Have,
  plan: PlanSoFar,
): readonly Change[] =>
  only === undefined || plan.follows?.((earlier) => isKeyOf(user, earlier) && earlier.want.only !== undefined, siblings)
    ? []
    : files
        .filter(({ use }) => use === 'target' || (use === 'read' && !inOneFile))
        .flatMap(({ path, lines }) => removalsIn(path, lines, only))

/** @throws ProbeError if the key cannot be put where sshd reads it. */
const checkTarget = (user: string, { files, homeless }: Have, plan: PlanSoFar): void => {
  const target = files.find(({ use }) => use === 'target')
  if (target === undefined && !followsSshdChange(plan.follows))
    throw new ProbeError(
      `sshd reads no key file of ${user} alone, so the key would not work, or work for other users too`,
      {
        hint: 'add a path with %u to AuthorizedKeysFile in sshd_config, or use line() for a shared file',
      },
    )
  need(plan, !target?.path.startsWith(`${homeless}/`), `${user} cannot reach the home directory ${homeless}`)
  if (target?.state === 'unfit' && plan.nothingBefore)
    throw new ProbeError(`${target.path} is not a file that ${user} can read, so sshd ignores it`, {
      hint: `ls -l ${quote(target.path)} on the host`,
    })
}

const configuresSshd = (resource: Resource): boolean =>
  writtenBy(resource).some(({ path }) => path.startsWith('/etc/ssh/sshd_config') || path === '/etc/default/ssh')

const followsSshdChange = (follows: Follows | undefined): boolean =>
  follows?.(configuresSshd, ['/etc/ssh', '/etc/default/ssh'].map(writingWithin)) ?? false

const declaresHome = ({ type, want }: Resource): boolean => type.name === 'user' && 'home' in want

/** The options that decide whether sshd uses a line, or tries the next one. Source: sshd(8), "AUTHORIZED_KEYS FILE FORMAT" */
const selectorOf = (line: string): string =>
  ((readKey(line) as LoginKey).options.match(/[\w-]+="(\\"|[^"])*"/g) ?? [])
    .filter((option) => /^(from|principals)=/i.test(option))
    .join()

/** @throws ConflictError unless each line is for other clients. */
const withBoth = (one: KeyWant, other: KeyWant): KeyWant => {
  const withoutComment = (line: string) => line.slice(0, line.lastIndexOf(one.blob))
  const known = one.lines.map(withoutComment)
  const lines = [...one.lines, ...other.lines.filter((line) => !known.includes(withoutComment(line)))]
  if (lines.length === 1 || new Set(['', ...lines.map(selectorOf)]).size > lines.length)
    return { ...other, ...one, lines }
  const options = lines.map((line) => (readKey(line) as LoginKey).options || 'no options').join(' and with ')
  throw new ConflictError(
    `a key of ${one.user} is declared with ${options}, so one line would lift the restrictions of the other`,
    { hint: 'give each line its own from="…", or use a key for each' },
  )
}

const otherWaysIn = ({ user, only }: KeyWant, { command, listed, authority }: Have): readonly Warning[] =>
  [
    command &&
      (listed === undefined || only) && {
        name: 'keys-command',
        message: `sshd also asks ${command} for the keys of ${user}, so a removed key may still log in`,
        hint: 'remove the key from the source of that program too',
      },
    authority && {
      name: 'key-certificates',
      message: `sshd accepts the certificates of ${authority}, so a removed key of ${user} may still log in with one`,
      hint: 'add the key to a file that RevokedKeys of sshd_config names',
    },
  ].filter((warning) => typeof warning === 'object')

const obstaclesTo = ({ user, mayExpire }: KeyWant, { unsafe, locked, expired }: Have): readonly string[] =>
  [
    unsafe &&
      `sshd ignores the keys of ${user}, because other users can change ${unsafe}: give it to ${user} or root, and run chmod go-w on it`,
    expired && !mayExpire && `${user} cannot log in, because the account has expired: declare its expires with user()`,
    locked &&
      `${user} cannot log in, because the account is locked and sshd has UsePAM no: usermod -p '*' ${user} allows keys, and still no password`,
  ].filter((obstacle) => typeof obstacle === 'string')

const stillListed = ({ user, blob }: KeyWant, { command, listed }: Have): readonly string[] =>
  listed?.includes(blob)
    ? [`${command} still gives sshd this key of ${user}: remove it from that program's source too`]
    : []

const expiringUsers = cachedFor(
  (resources: readonly Resource[]) =>
    new Set(resources.flatMap(({ type, id, want }) => (type.name === 'user' && want.expires !== undefined ? id : []))),
)

const withExpiry = (want: KeyWant, resources: readonly Resource[]): KeyWant =>
  expiringUsers(resources).has(want.user) ? { ...want, mayExpire: true } : want

/** A key that is declared without options keeps those that it has. Ansible removes them. */
const keepsOptions = ({ blob, lines }: KeyWant, { files }: Have, isImported = false): boolean => {
  const hasOptions = (line: string) => Boolean(Object(readKey(line)).options)
  const found = files.flatMap((file) =>
    file.use === 'other' ? [] : file.lines.filter((line) => blobOf(line) === blob),
  )
  return !isImported && lines.length > 0 && !lines.some(hasOptions) && found.some(hasOptions)
}

/** Source: sshd(8), expiry-time */
const keptExpiry = (want: KeyWant, have: Have): readonly string[] => {
  const today = new Date().toISOString().slice(0, 10).replaceAll('-', '')
  const lines = keepsOptions(want, have) ? have.files.flatMap((file) => file.lines) : []
  const days = lines.flatMap((line) => (blobOf(line) === want.blob && /\bexpiry-time="(\d{8})/i.exec(line)?.[1]) || [])
  return days
    .filter((day) => day < today)
    .map((day) => `the key has expired on ${day}: declare it with other options, such as pty`)
}

const missing = (user: string): string => `there is no user ${user}`

const keyThing = (id: string, { user, blob, lines }: KeyWant): Thing => ({
  kind: 'authorizedKey',
  id,
  identities: [`authorizedKey:${id}`],
  // the key may have moved into a declaration of its file
  keptBy: [pathIdentity(`${user === 'root' ? '' : '/home'}/${user}/.ssh/authorized_keys`)],
  trace: [blob, ...lines].map(traceOf).join(' '),
  isMissing: () => hasKeyLines(user, blob, []),
})

export const authorizedKeyType: ResourceType<KeyWant, Have> = {
  name: 'authorizedKey',
  effect: 'none',
  batches: { sharesMemo: true },
  probe: (keys) => {
    const users = [...new Set(keys.map(({ want }) => want.user))]
    return sequence(askSshd(users[0] ?? ''), findMissingUsers(users), byUser.probe(keys))
  },
  parse: byUser.parse,
  diff: (want, have, plan) => {
    if (want.lines.length > 0) checkTarget(want.user, have, plan)
    const files = keepsOptions(want, have, plan.isImported) ? [] : have.files
    return [...files.flatMap((file) => changeOf(file, want)), ...removalsOf(want, have, plan)]
  },
  apply: ({ want, have, isImported }) => {
    if (!Unknown.is(have) && keepsOptions(want, have, isImported))
      return want.only ? removeOtherKeys(want) : `echo ${quote(NOT_NEEDED)}`
    const holding =
      Unknown.is(have) || want.lines.length > 0 ? [] : have.files.filter((file) => changeOf(file, want).length > 0)
    const paths = holding.map(({ path }) => path)
    return sequence(editKeys(want, paths), want.only ? removeOtherKeys(want) : '')
  },
  warnings: (want, have) => (want.lines.length === 0 || want.only ? otherWaysIn(want, have) : []),
  health: (_, want, have) => {
    const failed = (name: string) => (answer: string) => ({ name, well: false, answer, failsRunAfter: 0 })
    return want.lines.length > 0
      ? [...obstaclesTo(want, have), ...keptExpiry(want, have)].map(failed(`sshd accepts the keys of ${want.user}`))
      : stillListed(want, have).map(failed(`sshd rejects the removed keys of ${want.user}`))
  },
  things: (id, want) => (want.lines.length === 0 ? [] : [keyThing(id, want)]),
  owners: {
    merge: (one, other) => (one.lines.length === 0 || other.lines.length === 0 ? undefined : withBoth(one, other)),
  },
  paths: { among: (key, resources) => withExpiry(withDeclaredKeys(key, resources), resources) },
  guards: {
    deadMan: ({ user, only, isDisplaced }, have) => {
      const mayBeLogin = Unknown.is(have) ? have.why !== missing(user) : have.login !== undefined
      return mayBeLogin && (only || isDisplaced) ? deadManFor(user) : undefined
    },
  },
  // the timer of a dead-man switch would run on the other machine
  inImage: (key) => [amended(key, { type: { ...key.type, guards: {} } })],
  restarts: { nonDisruptive: () => true, inputs: stamped },
  order: {
    followsLaterChange: (_, later) => later.some(configuresSshd),
    isOutdated: ({ user }, follows) =>
      follows((earlier) => declaresHome(earlier) && earlier.id === user, [named('user', user)]) ||
      followsSshdChange(follows),
  },
}

/** The lines with the key, which the record has only as a trace. */
const linesOf = ({ files }: Have, { traces = [] }: Traced): readonly string[] =>
  files.flatMap(({ lines }) => lines.filter((line) => traces[0]?.startsWith(traceOf(blobOf(line) ?? ''))))

const stateOf = (have: Have, traced: Traced): ThingState => {
  const lines = linesOf(have, traced)
  if (lines.length === 0) return 'gone'
  const isOwn = (line: string) => traced.traces?.some((trace) => trace.includes(traceOf(line)))
  return lines.every(isOwn) && new Set(lines).size === lines.length ? 'present' : 'edited'
}

const removalType: ResourceType<KeyWant & Traced, Have> = {
  ...(authorizedKeyType as ResourceType<KeyWant & Traced, Have>),
  diff: (want, have, plan) => removalChanges(stateOf(have, want), plan),
  apply: (input) => {
    const { want, have } = input
    const lines = Unknown.is(have) ? [] : linesOf(have, want)
    const blob = blobOf(lines[0] ?? '')
    if (blob === undefined) return ':'
    return sequence(compose`${hasKeyLines(want.user, blob, lines)} || exit 0`, editKeys({ ...want, blob }, []))
  },
  warnings: () => [],
  health: () => [],
}

/** A key of the login goes only under the dead-man switch, and after the keys that replace it have come. */
export const authorizedKeyKind: ThingKind = {
  removal: ({ id, traces }) =>
    declare(removalType, id, { user: id.slice(0, id.indexOf(' ')), blob: '', lines: [], isDisplaced: true, traces }),
  stateOf,
  declaration: ({ id }) => `authorizedKey('${id.slice(0, id.indexOf(' '))}', KEY, { absent: true })`,
  phase: 'last',
  // before the directory that has its file
  rank: () => Number.MIN_SAFE_INTEGER,
}

const oneKey = factory((user: string, key: string, options: AuthorizedKeyOptions): Resource<KeyWant> => {
  const resource = `authorizedKey ${user}`
  checkOptions(resource, options, AUTHORIZED_KEY_OPTIONS)
  checkName(resource, user)
  if (options.absent && options.exclusive) throw declarationError(resource, 'a key that is absent cannot be exclusive')
  const read = readKey(String(key))
  if (typeof read === 'string') throw declarationError(resource, `the key ${read}`)
  const comment = key.split(read.key)[1]?.trim() ?? ''
  const blob = read.key.split(' ')[1] ?? ''
  return declare(authorizedKeyType, `${user} ${fingerprintOf(read.key)}`, {
    user,
    blob,
    lines: options.absent ? [] : [[read.options, read.key, comment.split(/[\r\n]/)[0]].filter(Boolean).join(' ')],
    ...(options.exclusive && { only: [blob] }),
  })
})

const requireKeys = factory((user: string, keys: readonly string[]): void => {
  if (keys.length === 0)
    throw declarationError(`authorizedKey ${user}`, 'an empty list would remove all keys', 'declare the file absent()')
})

/** Only the last key is exclusive, so that no key is removed before all new ones are there. */
const severalKeys = (user: string, keys: readonly string[], options: AuthorizedKeyOptions) => {
  if (options.exclusive) requireKeys(user, keys)
  const all = keys.map((key) => oneKey(user, key, options))
  const blobs = all.map(({ want }) => want.blob)
  return all.map((key, index) => {
    const { only, ...want } = key.want
    return amended(key, { want: only && index === all.length - 1 ? { ...want, only: blobs } : want })
  })
}

/** A resource for each of these public keys. @throws DeclarationError */
export function authorizedKey(
  user: string,
  keys: readonly string[],
  options?: AuthorizedKeyOptions,
): readonly Resource<KeyWant>[]
/**
 * A public key, with its options, in the file where sshd looks for a user's keys. Other keys stay, unless it is
 * `exclusive`. `absent` removes it from every such file. @throws DeclarationError
 */
export function authorizedKey(user: string, key: string, options?: AuthorizedKeyOptions): Resource<KeyWant>
export function authorizedKey(
  user: string,
  keys: string | readonly string[],
  options: AuthorizedKeyOptions = {},
): Resource<KeyWant> | readonly Resource<KeyWant>[] {
  return Array.isArray(keys) ? severalKeys(user, keys, options) : oneKey(user, keys as string, options)
}
