/** Keeps the secrets that stand in tasks out of the code. */
import { unsupported } from '../../../core/imported/stop.ts'
import { hasJinja, VAULT } from '../../../core/inventory/ansible/value.ts'

const SECRET_NAME = /(^|[_-]|^PG)(pass(wd|word|phrase)?|pwd|secret|token|(api|secret|private|access)_?key)$/i
const SECRET_TEXT =
  /-----BEGIN [A-Z ]*PRIVATE KEY|:\/\/[^\s/:@{]+:[^\s/@{]+@|\$ANSIBLE_VAULT|['"] *\| *[\w.]*password_hash/

const isWrittenSecret = (name: string, value: unknown): boolean =>
  SECRET_NAME.test(name) &&
  !/^(update_password|\w*(proxy|cgi|wsgi)_pass)$/.test(name) &&
  (typeof value === 'string' || typeof value === 'number') &&
  !/^([!*]*|yes|no|true|false|\d)$/i.test(String(value)) &&
  !hasJinja(String(value))

export const holdsSecret = (value: unknown): boolean =>
  value instanceof Object
    ? Object.entries(value).some(
        ([name, inner]) => name === VAULT || isWrittenSecret(name, inner) || holdsSecret(inner),
      )
    : SECRET_TEXT.test(String(value))

export const refuseSecret = (): never =>
  unsupported('a secret is written in it', 'move the secret into a file of vars, and import again')
