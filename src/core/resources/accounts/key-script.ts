/** Reads and edits the key files of a user. */

import { NOT_NEEDED } from '../../declare/resource.ts'
import { hostFunctions } from '../../local/host-script.ts'

const sh = hostFunctions('resources/accounts/authorized-key.sh')

export type KeyWant = Readonly<{
  user: string
  /** The key in base64. */
  blob: string
  /** Its lines, each with other options. Empty: the key is absent. */
  lines: readonly string[]
  /** For `exclusive`: the blobs of all keys that stay. */
  only?: readonly string[]
  /** True: `only` holds for the file of new keys alone, as with Ansible. */
  inOneFile?: true
  /** True: it is absent only because other keys are exclusive or no role declares it, so it may be that of the login. */
  isDisplaced?: true
  /** With `only`: the search keys of all declared keys of the user. */
  siblings?: readonly string[]
  /** True: a role declares when the account expires. */
  mayExpire?: true
}>

/** An empty blob matches every line. */
export const readKeys = (user: string, blobs: readonly string[], removes: boolean): string =>
  sh.call('probe_keys', user, blobs.join('\n'), removes)

/** Precedes the probes of several users, so that they share sshd's answer if they can. */
export const askSshd = (user: string): string => `${sh.call('load_sshd_settings', user)} 2>/dev/null || :`

/** Also precedes them, and looks all users up at once. */
export const findMissingUsers = (users: readonly string[]): string => sh.call('find_missing_users', ...users)

/** What `readKeys` prints for one of those users, unless it removes a key. */
export const ifMissing = (user: string) => ({ condition: sh.call('is_missing_user', user), output: 'gone yes\n' })

/** A condition for the shell. */
export const hasKeyLines = (user: string, blob: string, lines: readonly string[]): string =>
  sh.call('has_key_lines', user, blob, lines.map((line) => `line:${line}`).join('\n'))

/** The key of a line. A quoted option or the comment may hold another key. It must agree with key-lines.awk. */
export const blobOf = (line: string): string | undefined =>
  /^\s*#/.test(line) ? undefined : /(?<!\S)AAAA\S+/.exec(line.replaceAll(/"(\\"|[^"])*"/g, ''))?.[0]

/**
 * A fragment that finds the files again, because an earlier change may have configured sshd. It also removes a key from
 * the `planned` files, because an earlier change may have removed the user.
 */
export const editKeys = ({ user, blob, lines, only }: KeyWant, planned: readonly string[]): string =>
  sh.call('apply_key', user, blob, lines.join('\n'), only ? '' : NOT_NEEDED, ...planned.map((path) => `other ${path}`))

export const removeOtherKeys = ({ user, only = [], inOneFile }: KeyWant): string =>
  sh.call('keep_only_keys', user, only.join('\n'), inOneFile ?? false)

export const saveKeys = (user: string): string => sh.call('save_key_files', user)

export const restoreKeys = (user: string): string => sh.call('restore_key_files', user)
