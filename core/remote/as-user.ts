import { DeclarationError } from '../errors.ts'
import { isPlainObject, isSecret, revealed, Secret, secretsIn } from '../secrets/secret.ts'
import { callSite } from '../text/call-site.ts'
import { heredoc, quote } from './shell.ts'

/** The exit status of a script whose user does not exist. Source: sysexits.h, EX_NOUSER */
export const NO_USER = 67

/**
 * `as_user USER PROGRAM…` runs a program with that user's groups, and with nothing of root's environment or open files.
 * A number needs no account. Source: setpriv(1)
 */
export const AS_USER = `
as_user() (
  groups=--init-groups
  entry=$(getent passwd -- "$1") || case $1 in
    *[!0-9]*) echo "there is no user $1" >&2; exit ${NO_USER} ;;
    *) entry=$1:x:$1:65534::/:/bin/sh groups=--clear-groups ;;
  esac
  shift
  ids=\${entry#*:*:} rest=\${entry#*:*:*:*:*:}
  uid=\${ids%%:*} ids=\${ids#*:}
  [ "$uid" = "$(id -u)" ] || set -- setpriv --reuid "$uid" --regid "\${ids%%:*}" $groups -- "$@"
  exec env -i PATH="$PATH" LC_ALL="\${LC_ALL-}" HOME="\${rest%%:*}" SHELL="\${rest#*:}" USER="\${entry%%:*}" \\
    LOGNAME="\${entry%%:*}" "$@" 3<&- 4<&- 5<&- 6<&- 9<&-
)`

/** A shell that reads its script from descriptor 8, so that stdin stays free and no process list shows the script. */
export const SHELL_OF_8 = `sh -c 'caravan_script=$(cat <&8) || exit; exec 8<&-; eval "$caravan_script"'`

/** Who runs a script, where, and with which variables. */
export type Surroundings = Readonly<{
  /** A name or number. Default: root. */
  user?: string | undefined
  /** The working directory. Default `/`. */
  cwd?: string | undefined
  /** Further environment variables. A secret is never an argument of a program. */
  env?: Readonly<Record<string, string | number | Secret>> | undefined
}>

/** The kinds of `Surroundings`, for `checkOptions`. */
export const SURROUNDINGS = { user: 'text', cwd: 'text', env: 'any' } as const

/** The script in these surroundings. It is a secret if it holds one. @throws DeclarationError */
export const surrounded = (what: string, script: string | Secret, { user, cwd, env = {} }: Surroundings) => {
  checkEnvironment(what, env)
  const lines = [
    ...(cwd === undefined ? [] : [`cd -- ${quote(cwd)} || exit 1`]),
    ...Object.entries(env).map(([name, value]) => `export ${name}=${quote(String(revealed(value)))}`),
    revealed(script) as string,
  ].join('\n')
  const text = user === undefined ? lines : asUser(user, lines)
  const secrets = secretsIn([script, env])
  if (text === revealed(script)) return script
  return secrets.length === 0 ? text : Secret.of(what, text, secrets)
}

export const asUser = (user: string, script: string): string =>
  `${AS_USER}\nas_user ${quote(user)} ${SHELL_OF_8} 8${heredoc(script)}`

const checkEnvironment = (resource: string, env: object): void => {
  if (!isPlainObject(env)) throw new DeclarationError('env must be an object', { resource, at: callSite() })
  for (const [name, value] of Object.entries(env)) {
    const isText = isSecret(value) || typeof value === 'string' || typeof value === 'number'
    const problem = !/^[A-Za-z_]\w*$/.test(name)
      ? 'is not the name of a variable'
      : !isText || String(revealed(value)).includes('\0')
        ? 'must be text without a NUL byte, a number or a secret'
        : undefined
    if (problem !== undefined) throw new DeclarationError(`env: "${name}" ${problem}`, { resource, at: callSite() })
  }
}
