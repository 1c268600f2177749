import { fingerprintOf } from '../../../core/declare/people.ts'
import { type Change, declare, type Resource, type ResourceType, Unknown } from '../../../core/declare/resource.ts'
import { quote, words } from '../../../core/remote/shell.ts'
import { unexpectedOutput } from '../../../core/resources/common/observe.ts'
import { SIGN_OUT } from './accounts.ts'

export const KEYS = '/etc/ssh/caravan-people'
export const ROOT_KEYS = '/root/.ssh/authorized_keys'

/** Keys without comments, by login name. */
type Want = Readonly<Record<string, readonly string[]>>
type Key = Readonly<{ name: string; key: string }>
type Have = Readonly<{ keys: readonly Key[]; ofRoot: string }>

const listed = (want: Want): readonly Key[] =>
  Object.entries(want).flatMap(([name, keys]) => keys.map((key) => ({ name, key })))

const without = (all: readonly Key[], other: readonly Key[]): readonly Key[] =>
  all.filter((one) => !other.some(({ name, key }) => name === one.name && key === one.key))

/** Cloud providers give root the whole team's keys, so a revoked key must be removed there too. */
const revokedForRoot = (want: Want, { keys, ofRoot }: Have): readonly string[] =>
  keys
    .map(({ key }) => key)
    .filter((key) => /^\S+ \S{60,}$/.test(key) && ofRoot.includes(key) && !listed(want).some((one) => one.key === key))

const change = ({ name, key }: Key, from: string, to: string): Change => ({
  property: `${name} ${fingerprintOf(key).slice(0, 19)}`,
  from,
  to,
})

const loginKeysType: ResourceType<Want, Have> = {
  name: 'keys',
  probe: () => `[ ! -d ${KEYS} ] || timeout 10 grep -Hsa -D skip -d skip . ${KEYS}/* ${ROOT_KEYS} || [ $? -le 2 ]`,
  parse: (output) => {
    const lines = output.split('\n').filter((line) => line !== '')
    const { root = [], own = [] } = Object.groupBy(lines, (line) => (line.startsWith(`${ROOT_KEYS}:`) ? 'root' : 'own'))
    const keys = own.map((line) => {
      const [, name = '', key = ''] =
        new RegExp(`^${KEYS}/([^/:]+):(.*)$`, 's').exec(line) ?? unexpectedOutput('keys', line)
      return { name, key }
    })
    return [{ keys, ofRoot: root.join('\n') }]
  },
  diff: (want, have) => [
    ...without(have.keys, listed(want)).map((one) => change(one, 'accepted', 'revoked')),
    ...revokedForRoot(want, have).map((key) => change({ name: 'root', key }, 'accepted', 'revoked')),
    ...without(listed(want), have.keys).map((one) => change(one, 'absent', 'accepted')),
  ],
  apply: ({ want, have: observed }) => {
    const have = Unknown.is(observed) ? { keys: [], ofRoot: '' } : observed
    const revoked = [...new Set(without(have.keys, listed(want)).map(({ name }) => name))]
    return [
      SIGN_OUT,
      // first, because only the people's key files show which keys are revoked
      ...revokedForRoot(want, have).map(
        (key) => `(umask 077; grep -vF -e ${quote(key)} ${ROOT_KEYS} >${ROOT_KEYS}.caravan || [ $? = 1 ])
mv -f ${ROOT_KEYS}.caravan ${ROOT_KEYS}`,
      ),
      `install -d -m 0755 ${KEYS}; cd ${KEYS}`,
      ...Object.entries(want).map(
        ([name, keys]) => `printf '%s\\n' ${words(keys)} >.next; chmod 0644 .next; mv -fT .next ${quote(name)}`,
      ),
      ...revoked.filter((name) => !Object.hasOwn(want, name)).map((name) => `rm -f -- ${quote(name)}`),
      // keeps the session of this run
      ...revoked.map((name) => `[ "$SUDO_USER" = ${quote(name)} ] || sign_out ${quote(name)}`),
    ].join('\n')
  },
}

/** Only these keys can log in to people's accounts. Revoking a key ends its owner's sessions. */
export const loginKeys = (want: Want): Resource => declare(loginKeysType, 'of people', want)
