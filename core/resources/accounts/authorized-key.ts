import { readKey } from '../../declare/login-key.ts'
import { checkOptions } from '../../declare/options.ts'
import { fingerprintOf } from '../../declare/people.ts'
import { declare, type Resource, type ResourceType, stamped } from '../../declare/resource.ts'
import { asUser } from '../../remote/as-user.ts'
import { declarationError } from '../common/declared.ts'
import { eachProbe } from '../common/each.ts'
import {
  editLines,
  findLines,
  type LineHave,
  type LineWant,
  lineChanges,
  literally,
  parseLines,
} from '../files/line-script.ts'
import { checkName } from './accounts.ts'

type Want = LineWant & Readonly<{ user: string }>

// Source: sshd(8), "AUTHORIZED_KEYS FILE FORMAT"
const FILE = '.ssh/authorized_keys'

export const authorizedKeyType: ResourceType<Want, LineHave> = {
  name: 'authorizedKey',
  ...eachProbe<Want, LineHave>(
    'authorizedKey',
    (_, want) => asUser(want.user, `cd || exit\n${findLines(FILE, want)}`),
    parseLines,
  ),
  diff: (want, have) => lineChanges(want, typeof have === 'string' ? have : { ...have, isPrivate: false }),
  apply: ({ want }) =>
    asUser(
      want.user,
      `set -e; cd\n${want.line === undefined ? '' : 'mkdir -p -m 0700 .ssh'}\n${editLines(FILE, want)}`,
    ),
  restarts: { nonDisruptive: () => true, inputs: stamped },
}

/** A public key, with its options, in a user's `~/.ssh/authorized_keys`. Other keys stay. @throws DeclarationError */
export const authorizedKey = (
  user: string,
  key: string,
  options: Readonly<{ absent?: boolean }> = {},
): Resource<Want> => {
  const resource = `authorizedKey ${user}`
  checkOptions(resource, options, { absent: 'flag' })
  checkName(resource, user)
  const read = readKey(String(key))
  if (typeof read === 'string') throw declarationError(resource, `the key ${read}`)
  const comment = key.split(read.key)[1]?.trim() ?? ''
  return declare(authorizedKeyType, `${user} ${fingerprintOf(read.key)}`, {
    ...{ user, pattern: `^(?!\\s*#).*${literally(read.key.split(' ')[1] ?? '')}`, create: '0600', alone: true },
    line: options.absent ? undefined : [read.options, read.key, comment.split(/[\r\n]/)[0]].filter(Boolean).join(' '),
  })
}
