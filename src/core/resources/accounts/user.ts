import { factory } from '../../declare/mistakes.ts'
import { checkOptions, type OptionsOf, optional } from '../../declare/options.ts'
import {
  type ApplyInput,
  type Change,
  creation,
  declare,
  type Resource,
  type ResourceType,
  Unknown,
} from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'
import { sequence } from '../../local/host-script.ts'
import { passwordHash } from '../../secrets/password-hash.ts'
import { Secret } from '../../secrets/secret.ts'
import { need } from '../common/need.ts'
import {
  accountKind,
  accountThing,
  checkComment,
  checkExpiry,
  checkName,
  checkNumber,
  checkPasswdPath,
  refuseTaken,
} from './accounts.ts'
import { type ExistingUser, parseUsers, probeUsers, type UserHave, type UserWant } from './observe-users.ts'
import {
  FIRST_UID,
  failIfBusy,
  failIfLoginEnds,
  hasHome,
  isStoredForm,
  makeHome,
  putUser,
  removeUser,
  setPassword,
} from './user-script.ts'
import { userSteps } from './user-steps.ts'

const USER_OPTIONS = {
  /** A new user is a system user, with a low uid and no ageing, home directory or login shell. Default: `false`. */
  system: optional('flag'),
  /** The number of the user. Default: unchanged, or chosen by useradd. */
  uid: optional('number'),
  /**
   * An absolute path. It is created if it is missing, unless `system`. Existing files are not moved there.
   * Default: unchanged, or chosen by useradd.
   */
  home: optional('text'),
  /**
   * Whether a missing home is created. With it, `system` only chooses the uid of a new user, as with Ansible.
   * Default: unless `system`.
   */
  createHome: optional('flag'),
  /** The absolute path of the login shell. A new `system` user gets nologin. Default: unchanged, or chosen by useradd. */
  shell: optional('text'),
  /**
   * The name of an existing primary group. Default: unchanged, or a group with the new user's name, created if missing.
   */
  group: optional('text'),
  /** Names of existing supplementary groups. Memberships are only added, so those from other sources stay. */
  groups: optional('list'),
  /** The comment in /etc/passwd, usually a full name. `''` removes it. Default: unchanged. */
  comment: optional('text'),
  /** The first day on which the account cannot log in, such as `'2030-01-31'`, or `'never'`. Default: unchanged. */
  expires: optional('text'),
  /**
   * The password. Only its hash reaches the host. A hash of /etc/shadow is stored as it is, and so are `!` and `*`, which
   * no password matches. Default: unchanged.
   */
  password: optional('secret'),
  /**
   * Removes the account, its memberships and its own group. Its home, crontab and other files stay. Default: `false`.
   */
  absent: optional('flag'),
}

export type UserOptions = OptionsOf<typeof USER_OPTIONS>

const PROPERTIES = ['uid', 'group', 'home', 'shell', 'comment', 'expires'] as const

type Existing = UserHave & ExistingUser

export const userType: ResourceType<UserWant, UserHave> = {
  name: 'user',
  effect: 'none',
  batches: { sharesMemo: true },
  probe: probeUsers,
  parse: parseUsers,
  diff: (want, have, plan) => {
    if (want.absent) return have.state === 'absent' ? [] : removal(have)
    refuseTaken('uid', want.uid, have.owner)
    need(plan, have.noGroups === undefined, `there is no group ${have.noGroups?.join(', ')}`)
    const earlier = plan.earlierSteps?.at(-1)?.resource.want as UserWant | undefined
    if (earlier !== undefined)
      return joins(
        want.groups.filter((group) => !earlier.groups.includes(group)),
        have,
      )
    if (have.state === 'absent') return [creation()]
    const found = { ...have, home: have.home.replace(/(?<=.)\/+$/, '') }
    const changed = PROPERTIES.filter((key) => ![undefined, have[key], found[key]].includes(want[key]))
    return [
      ...changed.map((property) => ({ property, from: shown(have[property]), to: shown(want[property]) })),
      ...joins(want.groups, have),
      ...homeChanges(want, have, changed),
      ...(want.password === undefined || isHashOf(want.password, have.hash)
        ? []
        : [{ property: 'password', from: have.hash?.startsWith('!$') ? 'locked' : 'another', to: 'as declared' }]),
    ]
  },
  apply: (input) => (input.want.absent ? removeUser(input.id) : applyUser(input)),
  warnings: ({ absent }, have) =>
    absent && have.state === 'present'
      ? [
          {
            message: `this would be lost: the account with uid ${have.uid}, its password and its memberships`,
            hint: `a later user with this uid would own its files: absent() removes a home that you do not need`,
          },
        ]
      : [],
  sensitive: ({ password }) => password !== undefined,
  things: (name, { absent }) => (absent ? [] : [accountThing('user', name)]),
  owners: {
    steps: userSteps,
    merge: (one, other) => {
      if (one.absent || other.absent) return one.absent === other.absent ? one : undefined
      const contradicts = PROPERTIES.some(
        (property) => one[property] !== undefined && other[property] !== undefined && one[property] !== other[property],
      )
      const passwords = new Set([one, other].flatMap(({ password }) => password?.mark ?? []))
      const isOtherKind = one.system !== other.system && other.createHome === undefined
      if (contradicts || passwords.size > 1 || isOtherKind) return undefined
      return {
        ...one,
        ...other,
        system: one.system,
        groups: [...new Set([...one.groups, ...other.groups])],
      }
    },
  },
  paths: {
    // Source: useradd(8), --create-home; HOME in /etc/default/useradd
    opens: (name, want) => (hasHome(want) ? (want.home ?? `/home/${name}`) : undefined),
  },
  guards: {
    rehearse: ({ id, want, have, changes }, earlier) => {
      if (Unknown.is(have) || have.state === 'absent') return undefined
      const needsIdle = changes.some(({ property }) => ['state', 'uid', 'home'].includes(property))
      const mayStop = () =>
        earlier.others.some(
          ({ kind, resource }) =>
            kind === 'provisional' || ['service', 'command', 'package'].includes(resource.type.name),
        )
      const checks = [
        changes.some(({ property }) => property === 'expires') ? failIfLoginEnds(id, want.expires) : '',
        needsIdle && !mayStop() ? failIfBusy(id, have.uid) : '',
      ]
      return sequence(...checks) || undefined
    },
  },
}

/** A user on the host. @throws DeclarationError */
export const user = factory((name: string, options: UserOptions = {}): Resource<UserWant> => {
  const resource = `user ${name}`
  checkOptions(resource, options, USER_OPTIONS)
  for (const account of [name, options.group ?? [], options.groups ?? []].flat()) checkName(resource, account)
  checkNumber(resource, 'uid', options.uid)
  checkPasswdPath(resource, options.home)
  checkPasswdPath(resource, options.shell)
  checkComment(resource, options.comment)
  checkExpiry(resource, options.expires)
  if (options.absent) return declare(userType, name, { system: true, groups: [], absent: true })
  return declare(userType, name, { ...options, system: options.system ?? false, groups: options.groups ?? [] })
})

const shown = (value: string | number | undefined): string => String(value) || '(none)'

const joins = (groups: readonly string[], have: UserHave): readonly Change[] =>
  groups
    .filter((group) => have.state === 'absent' || (group !== have.group && !have.groups.includes(group)))
    .map((group) => ({ property: 'groups', from: `not in ${group}`, to: `in ${group}` }))

/** @throws ProbeError for a user with the uid of root. */
const removal = ({ uid, group, groups, home, hasOwnGroup }: Existing): readonly Change[] => {
  if (uid === 0) throw new ProbeError('it has the uid of root, and is never removed')
  return [
    { property: 'state', from: `present with uid ${uid}`, to: `absent, but its files stay, also in ${home}` },
    ...groups.map((name) => ({ property: 'groups', from: `in ${name}`, to: `not in ${name}` })),
    ...(hasOwnGroup ? [{ property: `group ${group}`, from: 'present', to: 'absent' }] : []),
  ]
}

const HOME = 'home directory'

const needsHome = ({ home, asInAnsible }: UserWant): boolean => home !== undefined || asInAnsible === true

// Only a person gets an undeclared home, because accounts such as `nobody` and `syslog` have none on purpose.
// usermod gives the user's files in the home a new uid or gid.
const homeChanges = (want: UserWant, have: Existing, changed: readonly string[]): readonly Change[] => {
  const home = want.home ?? have.home
  const isPerson = have.uid >= FIRST_UID && home.startsWith('/home/')
  if (have.noHomes?.includes(home)) return needsHome(want) || isPerson ? [creation(home, HOME)] : []
  if (!changed.includes('uid') && !changed.includes('group')) return []
  const to = `${want.uid ?? have.uid}:${want.group ?? have.group}`
  return [{ property: `its files in ${home}`, from: `${have.uid}:${have.group}`, to }]
}

// Only what differs is set. usermod refuses a uid or home while the user has a process, and a hash has a new salt each time.
const applyUser = ({ id, want, have, changes }: ApplyInput<UserWant, UserHave>): string => {
  const isNew = Unknown.is(have) || changes.some(({ property }) => property === 'state')
  const differs = (name: string) => isNew || changes.some(({ property }) => property === name)
  const changed = Object.fromEntries(PROPERTIES.filter(differs).map((property) => [property, want[property]]))
  const home = hasHome(want) && differs(HOME) ? makeHome(id, needsHome(want)) : ''
  return sequence(
    putUser(id, want, { ...changed, system: want.system, groups: want.groups }, home),
    want.password !== undefined && differs('password') ? setPassword(id, want.password, want) : '',
  )
}

const isHashOf = (password: Secret, hash = ''): boolean => {
  if (isStoredForm(password)) return password.reveal() === hash
  // Ansible has 656,000 rounds, which take under a second. The host must not ask for many more
  const [, salt] = /^\$6\$((?:rounds=[1-9]\d{3,5}\$)?[\w./]{1,16})\$/.exec(hash) ?? []
  return salt !== undefined && !salt.includes('_') && passwordHash(password, Secret.of('salt', salt)).reveal() === hash
}

export const userKind = accountKind('user', (name) =>
  declare(userType, name, { system: true, groups: [], absent: true }),
)
