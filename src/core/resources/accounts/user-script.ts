/** Creates, changes and removes users. Names are safe shell words. Source: useradd(8), usermod(8), userdel(8) */

import { randomBytes } from 'node:crypto'
import { cached } from '../../local/cached.ts'
import { compose, hostFunctions, sequence } from '../../local/host-script.ts'
import { words } from '../../remote/shell.ts'
import { passwordHash } from '../../secrets/password-hash.ts'
import { Secret } from '../../secrets/secret.ts'
import { daysOf } from './accounts.ts'

const sh = hostFunctions('resources/accounts/user.sh')

export type Account = Readonly<{
  system: boolean
  uid?: number
  home?: string
  createHome?: boolean
  /** True: a new user does not get an existing group with its name, and any missing home is created. */
  asInAnsible?: true
  shell?: string
  comment?: string
  /** A date, or `never`. */
  expires?: string
  group?: string
  groups: readonly string[]
}>

export const hasHome = ({ system, createHome = !system }: Account): boolean => createHome

const option = (flag: string, value: string | number | undefined) => (value === undefined ? [] : [flag, `${value}`])

const sharedOptions = ({ uid, group, groups, comment, expires }: Account): readonly string[] => [
  ...option('--uid', uid),
  ...option('--gid', group),
  ...option('--groups', groups.join(',') || undefined),
  ...option('--comment', comment),
  // the tools would read a date in the host's time zone
  ...option('--expiredate', expires && daysOf(expires)),
]

/** Creates the user. For one that exists, it sets `changed` and runs `ifPresent`. */
export const putUser = (name: string, account: Account, changed: Account, ifPresent: string): string => {
  const { system, home, createHome, shell, group } = account
  const modify = [...sharedOptions(changed), ...option('--home', changed.home), ...option('--shell', changed.shell)]
  const add = [
    ...sharedOptions(account),
    ...option('--home-dir', home),
    ...option('--shell', shell ?? (system && createHome === undefined ? '/usr/sbin/nologin' : undefined)),
    ...(system ? ['--system'] : []),
    hasHome(account) ? '--create-home' : '--no-create-home',
  ]
  const change =
    modify.length === 0 ? ':' : `usermod ${changed.groups.length === 0 ? '' : '--append'} ${words(modify)} ${name}`
  const create = sequence(
    home !== undefined && hasHome(account) ? sh.call('refuse_redirected_home', home) : '',
    sh.call('add_user', name, group !== undefined, account.asInAnsible ? '--no-user-group' : `--gid=${name}`, ...add),
  )
  return compose`if getent passwd ${name} >/dev/null; then ${sequence(change, ifPresent)}; else ${create}; fi`
}

/** Lower uids are those of system accounts. Source: login.defs(5), UID_MIN */
export const FIRST_UID = 1000

export const makeHome = (name: string, isDeclared: boolean): string =>
  sh.call('ensure_home', name, isDeclared, FIRST_UID)

/** A hash of /etc/shadow, or one of its marks for an account without a password. Source: crypt(5), shadow(5) */
export const isStoredForm = (password: Secret): boolean =>
  /^(!?\*|!!?|!?\$(1|2[abxy]|5|6|7|g?y|sha1)\$[A-Za-z\d./=$]+[$][A-Za-z\d./]{22,86})$/.test(password.reveal())

/** Those of Ansible's `password_hash`. Source: passlib, sha512_crypt */
const ROUNDS_OF_ANSIBLE = 'rounds=656000$'

/** A hash is slow by design, so a user gets the same one on all hosts of a run. */
const saltOf = cached(() => randomBytes(8).toString('hex'))

// printf is built into the shell, so no process list shows the hash. Source: chpasswd(8), crypt(5)
export const setPassword = (name: string, password: Secret, { asInAnsible }: Account): string => {
  const salt = asInAnsible ? ROUNDS_OF_ANSIBLE + saltOf(name) : randomBytes(8).toString('hex')
  const hash = isStoredForm(password) ? password : passwordHash(password, Secret.of('salt', salt))
  return `printf '%s\\n' ${words([`${name}:${hash.reveal()}`])} | chpasswd -e`
}

export const removeUser = (name: string): string => sh.call('remove_user', name)

/** Fails if the user has a process, because usermod and userdel then refuse. */
export const failIfBusy = (name: string, uid: number): string => sh.call('refuse_busy_user', name, uid)

/** Fails if Caravan logs in as this user, and the day has come. */
export const failIfLoginEnds = (name: string, expires = 'never'): string =>
  expires === 'never' ? '' : sh.call('refuse_expired_login', name, daysOf(expires))
