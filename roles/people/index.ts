import {
  bareKey,
  defineRole,
  file,
  leftovers,
  type People,
  packages,
  type Resource,
  type RoleOptions,
  underDeadMan,
  z,
} from '../../core/index.ts'
import { DROP_INS, dropIn, RELOAD, readsDropIns, restoring } from '../ssh/drop-in.ts'
import { accounts, GROUP } from './resource/accounts.ts'
import { KEYS, loginKeys, ROOT_KEYS } from './resource/login-keys.ts'

const SUDOERS = '/etc/sudoers.d/caravan-people'
const DROP_IN = 'zzz-caravan-people.conf'

// Only root can write these files, so a compromised account cannot add a key. Source: sshd_config(5)
const SSHD = `# Written by Caravan.
Match Group ${GROUP}
  AuthorizedKeysFile ${KEYS}/%u
  AuthenticationMethods publickey
`

const deadMan = restoring('people', [KEYS, ROOT_KEYS, SUDOERS, `${DROP_INS}/${DROP_IN}`])

export const PeopleVars = z.strictObject({})

export const optional: RoleOptions<unknown> = { yieldsName: true, isOff: ({ cluster }) => cluster.people === undefined }

/**
 * Logins for the inventory's `people`. Accounts come last, because the dead man's switch cannot restore a deleted one.
 */
export default defineRole(
  'people',
  PeopleVars,
  ({ cluster: { people = {} } }) => {
    const names = Object.keys(people)
    const keys = loginKeys(Object.fromEntries(names.map((name) => [name, people[name]?.keys.map(bareKey) ?? []])))
    if (names.length === 0) {
      const files = leftovers('of people', { marker: SUDOERS, files: [`${DROP_INS}/${DROP_IN}`], after: RELOAD })
      return [...underDeadMan(deadMan, keys, files), accounts(names)]
    }
    return [
      readsDropIns(),
      ...packages(['sudo']),
      ...underDeadMan(deadMan, keys, sudoers(people), ...dropIn(DROP_IN, SSHD)),
      accounts(names),
    ]
  },
  optional,
)

// The accounts have no password. Source: sudoers(5)
const sudoers = (people: People): Resource => {
  const admins = Object.keys(people).filter((name) => people[name]?.access === 'admin')
  return file(SUDOERS, {
    content: `# Written by Caravan.\n${admins.map((name) => `${name} ALL=(ALL:ALL) NOPASSWD: ALL\n`).join('')}`,
    mode: '0440',
    validate: '/usr/sbin/visudo -cf "$1"',
  })
}
