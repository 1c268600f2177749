import { type LoginKey, readKey } from '../../../core/declare/login-key.ts'
import { fingerprintOf } from '../../../core/declare/people.ts'

export { DEPLOY_ACCOUNT } from '../../../hashicorp/nomad/deploy-request.ts'
export { isImage } from '../../../hashicorp/nomad/image.ts'
export { fingerprintOf }

/** Any other option could lift `restrict`, or replace the forced command. */
const NARROWING = /^((from|expiry-time)="[^"\\]*"(,|$))*$/

/** Why a text is not a deploy key. Undefined if it is one. */
export const problemOfKey = (text: string): string | undefined => {
  const found = readKey(text)
  if (typeof found === 'string') return found
  return NARROWING.test(found.options) ? undefined : 'may have only the options from="…" and expiry-time="…"'
}

/** The request goes through a pipe, so sudo never parses it. Source: sshd(8), "AUTHORIZED_KEYS FILE FORMAT" */
export const authorizedLine = (text: string, program: string): string => {
  const { options, key } = readKey(text) as LoginKey
  const forced = `printf %s \\"$SSH_ORIGINAL_COMMAND\\" | sudo -n ${program} ${fingerprintOf(key)}`
  return `restrict,command="${forced}"${options && `,${options}`} ${key}\n`
}
