/** Creates, changes and removes users. Names are safe shell words. Source: useradd(8), usermod(8), userdel(8) */
import { randomBytes } from 'node:crypto'
import { words } from '../../remote/shell.ts'
import { passwordHash } from '../../secrets/password-hash.ts'
import { Secret } from '../../secrets/secret.ts'
import { FORMER_HOMES } from './accounts.ts'

export type Account = Readonly<{
  system: boolean
  uid?: number
  home?: string
  shell?: string
  group?: string
  groups: readonly string[]
}>

const option = (flag: string, value: string | number | undefined) => (value === undefined ? [] : [flag, `${value}`])

const sharedOptions = ({ uid, group, groups }: Account): readonly string[] => [
  ...option('--uid', uid),
  ...option('--gid', group),
  ...option('--groups', groups.join(',') || undefined),
]

/** Creates the user, or sets `changed` on the one that exists. */
export const putUser = (name: string, account: Account, changed: Account): string => {
  const { system, home, shell, group } = account
  const modify = [...sharedOptions(changed), ...option('--home', changed.home), ...option('--shell', changed.shell)]
  const add = [
    ...sharedOptions(account),
    ...option('--home-dir', home),
    ...option('--shell', shell ?? (system ? '/usr/sbin/nologin' : undefined)),
    ...(system ? ['--system', '--no-create-home'] : ['--create-home']),
  ]
  return `
if getent passwd ${name} >/dev/null; then
  ${modify.length === 0 ? ':' : `usermod ${changed.groups.length === 0 ? '' : '--append'} ${words(modify)} ${name}`}
else
  ${group === undefined ? `if getent group ${name} >/dev/null; then set -- --gid ${name}; else set -- --user-group; fi` : 'set --'}
  useradd "$@" ${words(add)} ${name}
fi`
}

/** Lower uids are those of system accounts. Source: login.defs(5), UID_MIN */
export const FIRST_UID = 1000

/** Creates a missing home as useradd does, because usermod cannot. Source: login.defs(5), HOME_MODE and UMASK */
export const makeHome = (name: string, isDeclared: boolean): string => `
entry=$(getent passwd ${name})
home=\${entry#*:*:*:*:*:} ids=\${entry#*:*:}
home=\${home%%:*} ids=\${ids%:*:*:*}
${isDeclared ? '' : `[ "\${home#/home/}" != "$home" ] && [ "\${ids%:*}" -ge ${FIRST_UID} ] || home=/`}
if [ ! -e "$home" ] && [ ! -L "$home" ]; then
  only_root "\${home%/*}/"
  new=\${home%/*}/.\${home##*/}.caravan
  mode=$(awk '$1 == "HOME_MODE" { print $2 }' /etc/login.defs)
  mask=$(awk '$1 == "UMASK" { print $2 }' /etc/login.defs)
  (umask 022; mkdir -p -- "\${home%/*}/")
  rm -rf -- "$new"
  mkdir -- "$new"
  [ ! -d /etc/skel ] || cp -a /etc/skel/. "$new"
  chmod "\${mode:-$(printf %o $((0777 & ~0\${mask:-22})))}" -- "$new"
  chown -hR -- "$ids" "$new"
  mv -T -- "$new" "$home"
fi`

/** A hash of /etc/shadow, or one of its marks for an account without a password. Source: crypt(5), shadow(5) */
export const isStoredForm = (password: Secret): boolean =>
  /^(!?\*|!!?|!?\$(1|2[abxy]|5|6|7|g?y|sha1)\$[A-Za-z\d./=$]+[$][A-Za-z\d./]{22,86})$/.test(password.reveal())

// printf is built into the shell, so no process list shows the hash. Source: chpasswd(8), crypt(5)
export const setPassword = (name: string, password: Secret): string => {
  const salt = Secret.of('salt', randomBytes(8).toString('hex'))
  const hash = isStoredForm(password) ? password : passwordHash(password, salt)
  return `\nprintf '%s\\n' ${words([`${name}:${hash.reveal()}`])} | chpasswd -e`
}

/** Records a home with another path than the usual one, for `authorizedKey`. Status 6 means that the user does not exist. */
export const removeUser = (name: string): string => `
home=$(getent passwd ${name} | cut -d : -f 6)
if [ "$home" = /home/${name} ]; then rm -f ${FORMER_HOMES}/${name}
elif [ -n "$home" ] && [ -d "$home" ]; then (umask 022; mkdir -p ${FORMER_HOMES}; printf '%s\\n' "$home" >${FORMER_HOMES}/${name})
fi
userdel ${name} || [ $? = 6 ]`

/** Fails if the user has a process, because usermod and userdel then refuse. Source: proc_pid_status(5) */
export const failIfBusy = (name: string, uid: number): string => `
for status in $(grep -lsE '^Uid:[[:space:]]+${uid}[[:space:]]' /proc/[0-9]*/status); do
  process=\${status%/status}
  # a container's process has another root directory
  [ "$process/root" -ef / ] || continue
  echo "${name} is in use by process \${process#/proc/} ($(cat "$process/comm")): stop it first, such as with service(…, { running: false }) before this user"
  exit 1
done`
