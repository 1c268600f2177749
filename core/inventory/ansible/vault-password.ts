/** Opens ansible-vault's texts, in memory only. Source: docs.ansible.com, "Managing vault passwords" */
import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { withHome } from '../../local/directories.ts'
import { ansibleConfig, pathOf } from '../ansible-config.ts'
import { textOf } from '../source.ts'
import { wrong } from './value.ts'

/** Returns the plain text of an encrypted one. `at` is its place. @throws InventoryError */
export type Vault = (encrypted: string, at: string) => string

export type VaultOptions = Readonly<{
  /** `--vault-password-file` */
  vaultPasswordFile?: string | undefined
  /** The password that was typed. */
  vaultPassword?: string | undefined
}>

const HINT = 'pass --vault-password-file PATH or --ask-vault-pass, or set ANSIBLE_VAULT_PASSWORD_FILE'

/** The files of the flag, of `vault_password_file` and of `vault_identity_list`. */
export const passwordFiles = (given: string | undefined): readonly string[] => {
  const config = ansibleConfig()
  const [file, list] = [config.get('defaults.vault_password_file'), config.get('defaults.vault_identity_list')]
  const listed = list?.value.split(',').map((id) => pathOf({ ...list, value: id.trim().replace(/^[^@]*@/, '') }))
  return [given && withHome(given), file && pathOf(file), ...(listed ?? [])].flatMap((path) => path || [])
}

/** As in Ansible, each password is tried. A file is read only when something is encrypted. */
export const vaultOf = ({ vaultPasswordFile, vaultPassword }: VaultOptions): Vault => {
  const opened = new Map<string, string | Error>()
  const open = (encrypted: string, at: string): string | Error => {
    const passwords = [
      ...(vaultPassword === undefined ? [] : [() => vaultPassword]),
      ...passwordFiles(vaultPasswordFile).map((file) => () => passwordIn(file, at)),
    ]
    let first: Error | undefined
    for (const password of passwords)
      try {
        return decrypted(encrypted, password(), at)
      } catch (error) {
        first ??= error as Error
      }
    return first ?? wrong(at, 'is encrypted with ansible-vault, and there is no vault password', HINT)
  }
  return (encrypted, at) => {
    const result = opened.get(encrypted) ?? open(encrypted, at)
    opened.set(encrypted, result)
    if (result instanceof Error) throw result
    return result
  }
}

/** `at` is the encrypted text that needs it. @throws InventoryError */
export const passwordIn = (file: string, at: string): string => {
  let password: string
  try {
    password = textOf(file).trim()
  } catch (error) {
    throw wrong(at, `the vault password in ${file} cannot be read (${(error as NodeJS.ErrnoException).code})`, HINT)
  }
  if (!password.startsWith('#!/')) return password
  throw wrong(
    at,
    `the vault password file ${file} is a script, which Caravan does not run`,
    `--vault-password-file <(${resolve(file)})`,
  )
}

const decrypted = (encrypted: string, password: string, at: string): string => {
  const library: typeof import('ansible-vault') = createRequire(import.meta.url)('ansible-vault')
  let plain: string
  try {
    plain =
      new library.Vault({ password }).decryptSync(encrypted.trim().replaceAll(/^[ \t]+|[ \t]+$/gm, ''), undefined) ?? ''
  } catch (error) {
    const isPassword = /Integrity|password/.test((error as Error).message)
    throw wrong(
      at,
      isPassword ? 'the vault password is wrong, or the content was changed' : 'this is not a valid vault',
    )
  }
  if (plain.includes('\uFFFD')) throw wrong(at, 'the content is not text, and a secret must be')
  return plain
}
