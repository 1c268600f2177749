import { declare, type Resource, type ResourceType } from '../../../core/declare/resource.ts'
import { ForeignError } from '../../../core/errors.ts'
import { quote, words } from '../../../core/remote/shell.ts'
import { unexpectedOutput } from '../../../core/resources/common/observe.ts'

/** Caravan owns the accounts in this group. */
export const GROUP = 'caravan-people'

/** `foreign`: requested names that belong to accounts outside the group. */
type Have = Readonly<{ members: readonly string[]; foreign: readonly string[] }>

const ABSENT = 'no account'

/** `sign_out NAME` ends all processes of a person. Source: loginctl(1), kill(2) with -1 */
export const SIGN_OUT = `
sign_out() {
  uid=$(id -u -- "$1" 2>/dev/null) && [ "$uid" -ge 1000 ] || return 0
  loginctl terminate-user "$uid" 2>/dev/null || :
  setpriv --reuid "$uid" sh -c 'kill -KILL -1' 2>/dev/null || :
}`

// The first free uid would be 1000, which owns the data of CrateDB. A later account may get the uid of a removed one.
const FUNCTIONS = `${SIGN_OUT}
add() {
  groupadd -f -r ${GROUP}
  getent passwd "$1" >/dev/null ||
    useradd -m -U -s /bin/bash -p '*' -K UID_MIN=20000 -K GID_MIN=20000 -K HOME_MODE=0700 -G ${GROUP},systemd-journal -- "$1"
}
remove() {
  getent passwd "$1" >/dev/null || return 0
  crontab -r -u "$1" 2>/dev/null || :
  loginctl disable-linger "$1" 2>/dev/null || :
  sign_out "$1"
  if [ -d "/home/$1" ] && [ ! -L "/home/$1" ]; then
    chown root:root "/home/$1"
    chmod 0700 "/home/$1"
    mv -T "/home/$1" "/home/$1.removed-$(date -u +%Y%m%d-%H%M%S)"
  fi
  userdel -f -- "$1"
}`

const accountsType: ResourceType<readonly string[], Have> = {
  name: 'accounts',
  probe: ([one]) => `grep '^${GROUP}:' /etc/group || :
${one?.want.length ? `timeout 10 getent passwd ${words(one.want)} || [ $? = 2 ]` : ''}`,
  parse: (output) => {
    const rows = output.split('\n').flatMap((line) => (line === '' ? [] : [line.split(':')]))
    if (rows.some(({ length }) => length !== 4 && length !== 7)) unexpectedOutput('accounts', output)
    const members = rows.find(({ length }) => length === 4)?.[3]?.match(/[^,]+/g) ?? ([] as string[])
    const existing = rows.flatMap((row) => (row.length === 7 ? row.slice(0, 1) : []))
    return [{ members, foreign: existing.filter((name) => !members.includes(name)) }]
  },
  diff: (names, { members, foreign: [foreign] }) => {
    if (foreign !== undefined)
      throw new ForeignError(`the account ${foreign} exists, and Caravan did not create it`, {
        hint: `choose another name; or, if it is this person's: groupadd -fr ${GROUP}; usermod -aG ${GROUP} ${foreign}`,
      })
    return [
      ...members
        .filter((name) => !names.includes(name))
        .map((property) => ({ property, from: 'account', to: `${ABSENT}; only root can read its home` })),
      ...names.filter((name) => !members.includes(name)).map((property) => ({ property, from: ABSENT, to: 'account' })),
    ]
  },
  apply: ({ changes }) =>
    [
      FUNCTIONS,
      ...changes.map(({ property, from }) => `${from === ABSENT ? 'add' : 'remove'} ${quote(property)}`),
    ].join('\n'),
}

/** Exactly these people have an account. Source: useradd(8), userdel(8) */
export const accounts = (names: readonly string[]): Resource => declare(accountsType, 'of people', [...names])
