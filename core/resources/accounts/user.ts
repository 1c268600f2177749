import { randomBytes } from 'node:crypto'
import { checkOptions } from '../../declare/options.ts'
import { declare, type Resource, type ResourceType } from '../../declare/resource.ts'
import { words } from '../../remote/shell.ts'
import { passwordHash } from '../../secrets/password-hash.ts'
import { Secret } from '../../secrets/secret.ts'
import { need } from '../common/need.ts'
import {
  checkName,
  checkNumber,
  checkPasswdPath,
  type Entry,
  getent,
  ownerOf,
  parseGetent,
  refuseTaken,
} from './accounts.ts'

/** Options of `user`. An omitted property is not checked, and a new user gets useradd's default. */
export type UserOptions = Readonly<{
  /** True: a new user is a system user, with a low uid and no ageing, home directory or login shell. Default false. */
  system?: boolean
  uid?: number
  /** An absolute path. Existing files are not moved there. */
  home?: string
  /** An absolute path. */
  shell?: string
  /**
   * The name of an existing primary group. Default for a new user: a group with the user's name, created if missing.
   */
  group?: string
  /** Names of existing supplementary groups. Memberships are only added, so those from other sources stay. */
  groups?: readonly string[]
  /** The password in plain text. Only its hash reaches the host. */
  password?: Secret
}>

export type UserWant = UserOptions & Readonly<{ system: boolean; groups: readonly string[] }>

export type UserHave = (
  | Readonly<{ state: 'absent' }>
  | Readonly<{ state: 'present'; uid: number; group: string; home: string; shell: string; groups: readonly string[] }>
) &
  Readonly<{
    /** The other user that has the wanted uid. */
    owner?: string
    /** Its hash in /etc/shadow, if a password is declared. */
    hash?: string
    /** Wanted groups that do not exist. */
    noGroups?: readonly string[]
  }>

const PROPERTIES = ['uid', 'group', 'home', 'shell'] as const

export const userType: ResourceType<UserWant, UserHave> = {
  name: 'user',
  probe: (all) => {
    const groups = all.flatMap(({ want }) => groupsOf(want))
    const uids = all.flatMap(({ want: { uid } }) => (uid === undefined ? [] : [`${uid}`]))
    const secret = ids(all.filter(({ want }) => want.password !== undefined))
    return `
set -e
users=$(${getent('passwd', [...ids(all), ...uids])})
printf '%s\\n--\\n' "$users"
${getent('group', [...new Set(groups)], '$(printf "%s\\n" "$users" | cut -d: -f4)')}${secret.length === 0 ? '' : `\necho ==\n${getent('shadow', secret)}`}`
  },
  parse: (output, all) => {
    const [accounts = '', shadow = ''] = output.split(/^==\n/m)
    const hashes = new Map(shadow.split('\n').map((line) => line.split(':', 2) as [string, string]))
    const [users = '', groups = '?', ...more] = accounts.split(/^--\n/m)
    const passwd = parseGetent('user', users, 7)
    const group = parseGetent('user', more.length === 0 ? groups : '?', 4)
    const exists = (name: string) => group.some(([other]) => other === name)
    return all.map(({ id, want }) => {
      const noGroups = groupsOf(want).filter((name) => !exists(name))
      const lacks = noGroups.length === 0 ? {} : { noGroups }
      return {
        ...haveOf(id, passwd, group),
        ...ownerOf(passwd, id, want.uid),
        ...lacks,
        ...(hashes.has(id) && { hash: hashes.get(id) ?? '' }),
      }
    })
  },
  diff: (want, have, plan) => {
    refuseTaken('uid', want.uid, have.owner)
    need(plan, have.noGroups === undefined, `there is no group ${have.noGroups?.join(', ')}`)
    if (have.state === 'absent') return [{ property: 'state', from: 'absent', to: 'present' }]
    const changed = PROPERTIES.filter((property) => want[property] !== undefined && want[property] !== have[property])
    const missing = want.groups.filter((group) => group !== have.group && !have.groups.includes(group))
    return [
      ...changed.map((property) => ({ property, from: String(have[property]), to: String(want[property]) })),
      ...missing.map((group) => ({ property: 'groups', from: `not in ${group}`, to: `in ${group}` })),
      ...(want.password === undefined || isHashOf(want.password, have.hash)
        ? []
        : [{ property: 'password', from: 'another', to: 'as declared' }]),
    ]
  },
  apply: ({ id, want }) => applyUser(id, want) + setPassword(id, want),
  sensitive: ({ password }) => password !== undefined,
  owners: {
    merge: (one, other) => {
      const contradicts = PROPERTIES.some(
        (property) => one[property] !== undefined && other[property] !== undefined && one[property] !== other[property],
      )
      const passwords = new Set([one, other].flatMap(({ password }) => password?.mark ?? []))
      if (contradicts || passwords.size > 1 || one.system !== other.system) return undefined
      return { ...one, ...other, groups: [...new Set([...one.groups, ...other.groups])] }
    },
  },
  paths: {
    // Source: useradd(8), --create-home; HOME in /etc/default/useradd
    opens: (name, { system, home }) => (system ? undefined : (home ?? `/home/${name}`)),
  },
}

/** A user on the host. It is never removed. @throws DeclarationError */
export const user = (name: string, options: UserOptions = {}): Resource<UserWant> => {
  const resource = `user ${name}`
  checkOptions(resource, options, {
    system: 'flag',
    uid: 'number',
    home: 'text',
    shell: 'text',
    group: 'text',
    groups: 'list',
    password: 'secret',
  })
  for (const one of [name, options.group ?? [], options.groups ?? []].flat()) checkName(resource, one)
  checkNumber(resource, 'uid', options.uid)
  checkPasswdPath(resource, options.home)
  checkPasswdPath(resource, options.shell)
  return declare(userType, name, { ...options, system: options.system ?? false, groups: options.groups ?? [] })
}

const groupsOf = ({ group, groups }: UserWant): readonly string[] => [group ?? [], groups].flat()

const ids = (all: readonly Resource<UserWant>[]): readonly string[] => all.map(({ id }) => id)

const haveOf = (id: string, passwd: readonly Entry[], groups: readonly Entry[]): UserHave => {
  const [, , uid, gid = '', , home = '', shell = ''] = passwd.find(([name]) => name === id) ?? []
  if (uid === undefined) return { state: 'absent' }
  const group = groups.find(([, , number]) => number === gid)?.[0] ?? gid
  const memberOf = groups.filter(([, , , members = '']) => members.split(',').includes(id)).map(([name = '']) => name)
  return { state: 'present', uid: Number(uid), group, home, shell, groups: memberOf }
}

// printf is built into the shell, so no process list shows the hash. Source: chpasswd(8), crypt(5)
const setPassword = (name: string, { password }: UserWant): string => {
  if (password === undefined) return ''
  const hash = passwordHash(password, Secret.of('salt', randomBytes(8).toString('hex')))
  return `\nprintf '%s\\n' ${words([`${name}:${hash.reveal()}`])} | chpasswd -e`
}

const isHashOf = (password: Secret, hash = ''): boolean => {
  const [, salt] = /^\$6\$([\w./]{1,16})\$/.exec(hash) ?? []
  return salt !== undefined && !salt.includes('_') && passwordHash(password, Secret.of('salt', salt)).reveal() === hash
}

// usermod skips unchanged values.
const applyUser = (name: string, { system, uid, home, shell, group, groups }: UserWant): string => {
  const option = (flag: string, value: string | number | undefined) => (value === undefined ? [] : [flag, `${value}`])
  const shared = [
    ...option('--uid', uid),
    ...option('--gid', group),
    ...option('--groups', groups.join(',') || undefined),
  ]
  const same = [...shared, ...option('--home', home), ...option('--shell', shell)]
  const fresh = [
    ...shared,
    ...option('--home-dir', home),
    ...option('--shell', shell ?? (system ? '/usr/sbin/nologin' : undefined)),
    ...(system ? ['--system', '--no-create-home'] : ['--create-home']),
  ]
  return `
if getent passwd ${name} >/dev/null; then
  ${same.length === 0 ? ':' : `usermod ${groups.length === 0 ? '' : '--append'} ${words(same)} ${name}`}
else
  ${group === undefined ? `if getent group ${name} >/dev/null; then set -- --gid ${name}; else set -- --user-group; fi` : 'set --'}
  useradd "$@" ${words(fresh)} ${name}
fi`
}
