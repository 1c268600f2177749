import { checkOptions } from '../../declare/options.ts'
import { declare, type Resource, type ResourceType } from '../../declare/resource.ts'
import { checkName, checkNumber, type Entry, getent, ownerOf, parseGetent, refuseTaken } from './accounts.ts'

/** Options of `group`. */
export type GroupOptions = Readonly<{
  /** True: a new group gets a low gid from the system range. Default false. */
  system?: boolean
  /** Default: not checked, and groupadd chooses the gid. */
  gid?: number
}>

export type GroupWant = GroupOptions & Readonly<{ system: boolean }>
/** `owner`: the other group that has the wanted gid. */
export type GroupHave = (Readonly<{ state: 'absent' }> | Readonly<{ state: 'present'; gid: number }>) &
  Readonly<{ owner?: string }>

export const groupType: ResourceType<GroupWant, GroupHave> = {
  name: 'group',
  probe: (all) =>
    getent(
      'group',
      all.flatMap(({ id, want: { gid } }) => [id, ...(gid === undefined ? [] : [`${gid}`])]),
    ),
  parse: (output, all) => {
    const entries = parseGetent('group', output, 4)
    return all.map(({ id, want: { gid } }) => ({
      ...haveOf(entries.find(([name]) => name === id)),
      ...ownerOf(entries, id, gid),
    }))
  },
  diff: (want, have) => {
    refuseTaken('gid', want.gid, have.owner)
    if (have.state === 'absent') return [{ property: 'state', from: 'absent', to: 'present' }]
    if (want.gid === undefined || want.gid === have.gid) return []
    return [{ property: 'gid', from: `${have.gid}`, to: `${want.gid}` }]
  },
  apply: ({ id, want: { system, gid } }) => {
    const number = gid === undefined ? '' : `--gid ${gid}`
    return `
if getent group ${id} >/dev/null; then ${gid === undefined ? ':' : `groupmod ${number} ${id}`}
else groupadd ${system ? '--system' : ''} ${number} ${id}; fi`
  },
  owners: {
    merge: (one, other) => {
      if (one.system !== other.system) return undefined
      const contradicts = one.gid !== undefined && other.gid !== undefined && one.gid !== other.gid
      return contradicts ? undefined : { ...one, ...other }
    },
  },
}

/** A group on the host. It is never removed. `user(name, { groups })` adds members. @throws DeclarationError */
export const group = (name: string, options: GroupOptions = {}): Resource<GroupWant> => {
  const resource = `group ${name}`
  checkOptions(resource, options, { system: 'flag', gid: 'number' })
  checkName(resource, name)
  checkNumber(resource, 'gid', options.gid)
  return declare(groupType, name, { ...options, system: options.system ?? false })
}

const haveOf = ([, , gid]: Entry = []): GroupHave =>
  gid === undefined ? { state: 'absent' } : { state: 'present', gid: Number(gid) }
