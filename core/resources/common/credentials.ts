/** Passwords that no role declares as a secret, so the run cannot redact them. */
import { hidden } from '../../secrets/secret.ts'

// The user name of a URL is often a token.
const URL_LOGIN = /(?<=:\/\/)[^\s/]+(?=@)/

// A doubled comma is a part of the password. Source: mount.cifs(8), mount.ceph(8)
const PASSWORD_OPTION =
  /(?<=(?:\bpass2?|password2?|passwd|passphrase|secret|token)=|\buser(?:name)?=[^\s,%]*%)(?:"[^"]*"|,,|[^\s,])+/

const CREDENTIAL = new RegExp(`${URL_LOGIN.source}|${PASSWORD_OPTION.source}`, 'gi')

/** The text for a plan or an error, without logins of URLs and values of options such as `password=`. */
export const withoutCredentials = (text: string): string => text.replace(CREDENTIAL, (value) => `(${hidden(value)})`)
