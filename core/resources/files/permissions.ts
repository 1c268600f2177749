import { checkOptions, type OptionsOf, optional } from '../../declare/options.ts'
import {
  ANY_USER,
  creation,
  declare,
  pathIdentity,
  type Resource,
  type ResourceType,
  stamped,
} from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'
import { keepsFirstRelease } from '../../local/project.ts'
import { quote } from '../../remote/shell.ts'
import { onlyGive } from '../common/actor.ts'
import { checkAccount, checkMode, checkPath, declarationError } from '../common/declared.ts'
import { eachProbe } from '../common/each.ts'
import { MOUNTS_BELOW } from '../common/mounts.ts'
import { needPath } from '../common/need.ts'
import { type PathState, parseStat } from '../common/observe.ts'
import { type Ownership, ownershipChanges } from '../common/ownership.ts'
import { IGNORING_VANISHED, STILL_EXISTS } from '../common/vanished.ts'
import { isSystemPath } from './absent.ts'

const PERMISSIONS_OPTIONS = {
  /** The name or number of a user. Default: unchanged. */
  owner: optional<string | number>('any'),
  /** The name or number of a group. Default: unchanged. */
  group: optional<string | number>('any'),
  /** Octal digits, such as `'0644'`. Not with `recursive`. Default: unchanged. */
  mode: optional('mode'),
  /**
   * Sets owner and group below a directory too. It follows no link. It enters mounts only in a project with the shell
   * of 0.1.0. The plan warns for a directory of the system such as `/usr/bin`, and `/usr` is rejected.
   * Default: `false`.
   */
  recursive: optional('flag'),
}

export type PermissionsOptions = OptionsOf<typeof PERMISSIONS_OPTIONS>

type Want = Partial<Ownership> & Readonly<{ path: string; recursive: boolean; entersMounts?: true }>
/** `below`: whether something in the directory has another owner or group. */
type Have = PathState & Readonly<{ below?: boolean }>

const strangers = ({ owner, group }: Want): string =>
  [owner && `! -user ${quote(owner)}`, group && `! -group ${quote(group)}`].filter(Boolean).join(' -o ')

/** A find for all below the working directory, except the mounts that it must skip. */
const findBelow = (
  entersMounts: boolean | undefined,
  actions: string,
): string => `${entersMounts ? '\nset -- -false' : MOUNTS_BELOW}${IGNORING_VANISHED}
ignoring_vanished find . -mindepth 1 \\( "$@" \\) -prune -o ${STILL_EXISTS} ${actions}`

// -execdir and chown -h follow no link, also none that appears meanwhile. Source: find(1), Security considerations
const giveBelow = (path: string, ownership: string, entersMounts?: true): string => `
path=${quote(path)}
[ -d "$path" ] || exit 0
pin "\${path%/*}"
parent=\${PWD%/}
cd -P -- "./\${path##*/}"
[ "$PWD" = "$parent/\${path##*/}" ] || refuse_path 'it is a link now: run again'
${findBelow(entersMounts, `-execdir chown -h -- ${quote(ownership)} {} +`)}`

export const permissionsType: ResourceType<Want, Have> = {
  name: 'permissions',
  ...eachProbe<Want, Have>(
    'permissions',
    (id, want) => `path=${quote(id)}
[ -e "$path" ] || [ -L "$path" ] || exit 0
stat -c '%f:%u:%g:%s:%U:%G' -- "$path" || exit
${want.recursive ? `[ -L "$path" ] || [ ! -d "$path" ] || (cd -P -- "$path" && {${findBelow(want.entersMounts, `\\( ${strangers(want)} \\) -printf below -quit`)}; }) 2>/dev/null || printf below` : ''}`,
    (output) => {
      const [stat = '', below] = output.split('\n')
      return stat === '' ? { kind: 'absent' } : { ...parseStat('permissions', stat), below: below !== '' }
    },
  ),
  diff: ({ recursive, entersMounts, path, ...want }, have, plan) => {
    needPath(plan, path, have.kind !== 'absent', 'there is no such path')
    if (have.kind === 'absent') return [creation('with these permissions')]
    if (have.kind !== 'file' && have.kind !== 'directory')
      throw new ProbeError(`it is a ${have.kind}`, { hint: 'name the file or directory where it really is' })
    const changes = ownershipChanges({ owner: have.uid, group: have.gid, mode: have.mode, ...want }, have)
    const to = [want.owner, want.group].filter(Boolean).join(':')
    return have.below ? [...changes, { property: 'owner', from: 'others, below it', to }] : changes
  },
  apply: ({ id, want: { recursive, entersMounts, owner = '', group, mode } }) => `
${onlyGive(id, { owner, ...(group && { group }), ...(mode && { mode }) })}
${recursive ? giveBelow(id, owner + (group ? `:${group}` : ''), entersMounts) : ''}`,
  warnings: ({ path }, { below }) =>
    below && isSystemPath(path)
      ? [
          {
            message: `permissions ${path}: this is a part of the system, and the files of packages in it change too`,
            hint: 'name a directory below it, unless that is intended',
            name: 'system-permissions',
          },
        ]
      : [],
  owners: { partOf: pathIdentity },
  paths: {
    createsNothingElse: true,
    writes: (id, { recursive, entersMounts, path, ...ownership }) => [
      { path: id, becomes: 'as it is', user: ANY_USER, ownership },
    ],
  },
  restarts: { nonDisruptive: () => true, inputs: stamped },
}

/** The owner, group or mode of a file or directory whose content is not declared. @throws DeclarationError */
export const permissions = (path: string, options: PermissionsOptions): Resource<Want> => {
  const resource = `permissions ${path}`
  checkOptions(resource, options, PERMISSIONS_OPTIONS)
  const { owner, group, mode, recursive = false } = options ?? {}
  if (checkPath('permissions', path) === '/' || (recursive && !path.slice(1).includes('/')))
    throw declarationError(resource, 'this is a part of the system')
  if ((owner ?? group ?? mode) === undefined) throw declarationError(resource, 'it needs an owner, a group or a mode')
  if (recursive && mode !== undefined)
    throw declarationError(resource, 'one mode does not fit files and directories', 'leave out mode, or recursive')
  return declare(permissionsType, path, {
    path,
    recursive,
    ...(recursive && keepsFirstRelease() && { entersMounts: true as const }),
    ...(owner !== undefined && { owner: checkAccount(resource, 'owner', owner) }),
    ...(group !== undefined && { group: checkAccount(resource, 'group', group) }),
    ...(mode !== undefined && { mode: checkMode(resource, mode) }),
  })
}
