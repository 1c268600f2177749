import { factory } from '../../declare/mistakes.ts'
import { checkOptions, type OptionsOf, optional } from '../../declare/options.ts'
import {
  type Change,
  creation,
  declare,
  type PlanSoFar,
  type Resource,
  type ResourceType,
} from '../../declare/resource.ts'
import { named } from '../../declare/search-keys.ts'
import { ProbeError } from '../../errors.ts'
import {
  accountKind,
  accountThing,
  checkName,
  checkNumber,
  contradictInKind,
  type Entry,
  getent,
  kindOf,
  ownerOf,
  parseGetent,
  refuseTaken,
} from './accounts.ts'

const GROUP_OPTIONS = {
  /** A new group gets a low gid from the system range. Default: `false`. */
  system: optional('flag'),
  /** The number of the group. Default: unchanged, or chosen by groupadd. */
  gid: optional('number'),
  /** Removes the group, unless it is a user's primary group. Default: `false`. */
  absent: optional('flag'),
}

export type GroupOptions = OptionsOf<typeof GROUP_OPTIONS>

export type GroupWant = GroupOptions & Readonly<{ system: boolean }>

export type GroupHave = (Readonly<{ state: 'absent' }> | Readonly<{ state: 'present'; gid: number }>) &
  Readonly<{
    /** The other group that has the wanted gid. */
    owner?: string
    /** Set only for a group that is removed, like `primaryOf`. */
    members?: readonly string[]
    /** The users whose primary group it is. */
    primaryOf?: readonly string[]
  }>

export const groupType: ResourceType<GroupWant, GroupHave> = {
  name: 'group',
  effect: 'none',
  batches: { sharesMemo: true },
  probe: (all) => {
    const keys = all.flatMap(({ id, want: { gid } }) => [id, ...(gid === undefined ? [] : [`${gid}`])])
    const users = all.some(({ want }) => want.absent) ? " && echo -- && grep -v '^[#+-]' /etc/passwd" : ''
    return `${getent('group', keys)}${users}`
  },
  parse: (output, all) => {
    const [groups = '', users = ''] = output.split(/^--\n/m)
    const entries = parseGetent('group', groups, 4)
    const passwd = parseGetent('group', users, 7)
    return all.map(({ id, want: { gid, absent } }) => {
      const entry = entries.find(([name]) => name === id)
      return { ...haveOf(entry), ...ownerOf(entries, id, gid), ...(absent && entry && usersOf(entry, passwd)) }
    })
  },
  diff: (want, have, plan) => {
    if (want.absent) return removal(have, plan)
    refuseTaken('gid', want.gid, have.owner)
    if (have.state === 'absent') return [creation()]
    if (want.gid === undefined || want.gid === have.gid) return []
    return [{ property: 'gid', from: `${have.gid}`, to: `${want.gid}` }]
  },
  apply: ({ id, want: { system, gid, absent } }) => {
    // Source: groupdel(8), status 6: the group does not exist
    if (absent) return `groupdel ${id} || [ $? = 6 ]`
    const number = gid === undefined ? '' : `--gid ${gid}`
    return `
if getent group ${id} >/dev/null; then ${gid === undefined ? ':' : `groupmod ${number} ${id}`}
else groupadd ${system ? '--system' : ''} ${number} ${id}; fi`
  },
  warnings: ({ absent }, have) =>
    absent && have.state === 'present'
      ? [
          {
            message: `this would be lost: the group with gid ${have.gid} and its list of members`,
            hint: 'a later group with this gid would get its files',
          },
        ]
      : [],
  things: (name, { absent }) => (absent ? [] : [accountThing('group', name)]),
  owners: {
    merge: (one, other) => {
      if (one.absent || other.absent) return one.absent === other.absent ? one : undefined
      if (contradictInKind(one, other)) return undefined
      const contradicts = one.gid !== undefined && other.gid !== undefined && one.gid !== other.gid
      return contradicts ? undefined : { ...one, ...other, system: one.system || other.system }
    },
  },
}

/** A group on the host. `user(name, { groups })` adds members. @throws DeclarationError */
export const group = factory((name: string, options: GroupOptions = {}): Resource<GroupWant> => {
  const resource = `group ${name}`
  checkOptions(resource, options, GROUP_OPTIONS)
  checkName(resource, name)
  checkNumber(resource, 'gid', options.gid)
  return declare(groupType, name, { ...options, ...kindOf(options) })
})

const usersOf = ([, , gid, members = '']: Entry, passwd: readonly Entry[]) => ({
  members: members.split(',').filter((name) => name !== ''),
  primaryOf: passwd.flatMap(([name = '', , , primary]) => (primary === gid ? [name] : [])),
})

/** @throws ProbeError for a primary group, which groupdel refuses. */
const removal = (have: GroupHave, plan: PlanSoFar): readonly Change[] => {
  if (have.state === 'absent') return []
  const { gid, members = [], primaryOf = [] } = have
  const staying = primaryOf.filter(
    (name) => !plan.follows?.(({ type, id }) => type.name === 'user' && id === name, [named('user', name)]),
  )
  if (staying.length > 0)
    throw new ProbeError(`it is the primary group of ${staying.join(', ')}`, {
      hint: 'before this group, declare that user absent or with another group',
    })
  return [
    { property: 'state', from: `present with gid ${gid}`, to: 'absent' },
    ...(members.length === 0 ? [] : [{ property: 'members', from: members.join(', '), to: 'none' }]),
  ]
}

const haveOf = ([, , gid]: Entry = []): GroupHave =>
  gid === undefined ? { state: 'absent' } : { state: 'present', gid: Number(gid) }

export const groupKind = accountKind('group', (name) => declare(groupType, name, { system: true, absent: true }))
