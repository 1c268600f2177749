import { checkOptions } from '../../declare/options.ts'
import { ANY_USER, declare, pathIdentity, type Resource, type ResourceType, stamped } from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'
import { quote } from '../../remote/shell.ts'
import { onlyGive } from '../common/actor.ts'
import { checkAccount, checkMode, checkPath, declarationError } from '../common/declared.ts'
import { eachProbe } from '../common/each.ts'
import { need } from '../common/need.ts'
import { type PathState, parseStat } from '../common/observe.ts'
import { OWNERSHIP, type Ownership, type OwnershipOptions, ownershipChanges } from '../common/ownership.ts'

/** Options of `permissions`. An omitted property stays as it is. */
export type PermissionsOptions = OwnershipOptions &
  Readonly<{
    /** True: everything below a directory gets the owner and group too. Links are not followed. */
    recursive?: boolean
  }>

type Want = Partial<Ownership> & Readonly<{ recursive: boolean }>
/** `below`: whether something in the directory has another owner or group. */
type Have = PathState & Readonly<{ below?: boolean }>

const strangers = ({ owner, group }: Want): string =>
  [owner && `! -user ${quote(owner)}`, group && `! -group ${quote(group)}`].filter(Boolean).join(' -o ')

export const permissionsType: ResourceType<Want, Have> = {
  name: 'permissions',
  ...eachProbe<Want, Have>(
    'permissions',
    (id, want) => `path=${quote(id)}
[ -e "$path" ] || [ -L "$path" ] || exit 0
stat -c '%f:%u:%g:%s:%U:%G' -- "$path" || exit
${want.recursive ? `find "$path" -mindepth 1 \\( ${strangers(want)} \\) -printf below -quit 2>/dev/null || printf below` : ''}`,
    (output) => {
      const [stat = '', below] = output.split('\n')
      return stat === '' ? { kind: 'absent' } : { ...parseStat('permissions', stat), below: below !== '' }
    },
  ),
  diff: ({ recursive, ...want }, have, plan) => {
    need(plan, have.kind !== 'absent', 'there is no such path')
    if (have.kind === 'absent') return [{ property: 'state', from: 'absent', to: 'with these permissions' }]
    if (have.kind !== 'file' && have.kind !== 'directory')
      throw new ProbeError(`it is a ${have.kind}`, { hint: 'name the file or directory where it really is' })
    const changes = ownershipChanges({ owner: have.uid, group: have.gid, mode: have.mode, ...want }, have)
    const to = [want.owner, want.group].filter(Boolean).join(':')
    return have.below ? [...changes, { property: 'owner', from: 'others, below it', to }] : changes
  },
  // chown -R never follows a link, also one that appears meanwhile
  apply: ({ id, want: { recursive, owner = '', group, mode } }) => `
${onlyGive(id, { owner, ...(group && { group }), ...(mode && { mode }) })}
${recursive ? `path=${quote(id)}; pin "\${path%/*}"; chown -hR -- ${quote(owner + (group ? `:${group}` : ''))} "./\${path##*/}"` : ''}`,
  owners: { partOf: pathIdentity },
  paths: {
    writes: (id, { recursive, ...ownership }) => [{ path: id, becomes: 'as it is', user: ANY_USER, ownership }],
  },
  restarts: { nonDisruptive: () => true, inputs: stamped },
}

/** The owner, group or mode of a file or directory whose content is not declared. @throws DeclarationError */
export const permissions = (path: string, options: PermissionsOptions): Resource<Want> => {
  const resource = `permissions ${path}`
  checkOptions(resource, options, { ...OWNERSHIP, recursive: 'flag' })
  const { owner, group, mode, recursive = false } = options ?? {}
  if (checkPath('permissions', path) === '/' || (recursive && !path.slice(1).includes('/')))
    throw declarationError(resource, 'this is a part of the system')
  if ((owner ?? group ?? mode) === undefined) throw declarationError(resource, 'it needs an owner, a group or a mode')
  if (recursive && mode !== undefined)
    throw declarationError(resource, 'one mode does not fit files and directories', 'leave out mode, or recursive')
  return declare(permissionsType, path, {
    recursive,
    ...(owner !== undefined && { owner: checkAccount(resource, 'owner', owner) }),
    ...(group !== undefined && { group: checkAccount(resource, 'group', group) }),
    ...(mode !== undefined && { mode: checkMode(resource, mode) }),
  })
}
