import { checkOptions, type OptionsOf, optional } from '../../declare/options.ts'
import { ANY_USER, creation, declare, pathIdentity, type Resource, type ResourceType } from '../../declare/resource.ts'
import { hostFunctions, sequence } from '../../local/host-script.ts'
import { asActor, give } from '../common/actor.ts'
import { checkPath, parentOf } from '../common/declared.ts'
import { NO_CONTENT, type PathState } from '../common/observe.ts'
import {
  OWNER_AND_GROUP,
  type OwnerAndGroup,
  type Ownership,
  ownershipChanges,
  ownershipOf,
} from '../common/ownership.ts'
import { pathProbe } from '../common/path-probe.ts'

const sh = hostFunctions('resources/files/directory.sh')

const DIRECTORY_OPTIONS = {
  ...OWNER_AND_GROUP,
  /** Octal digits. Default: `'0755'`. */
  mode: optional('mode'),
  /**
   * Also creates missing parent directories. They get the mode `0755`, and not the declared owner. Default: `false`.
   */
  parents: optional('flag'),
  /**
   * `teardown --purge` deletes it with its content. Set it only if the role's programs alone write there.
   * Default: `false`.
   */
  purge: optional('flag'),
  /** Programs keep secrets in it, so removing the role always deletes it with its content. Default: `false`. */
  secret: optional('flag'),
}

export type DirectoryOptions = OptionsOf<typeof DIRECTORY_OPTIONS> & OwnerAndGroup

export type DirectoryWant = Ownership & Readonly<{ parents: boolean; purge?: true; secret?: true }>

export const directoryType: ResourceType<DirectoryWant, PathState> = {
  name: 'directory',
  ...pathProbe(
    'directory',
    NO_CONTENT,
    ({ id }) => ({ path: id }),
    (state) => state,
  ),
  diff: (want, have) => {
    if (have.kind === 'absent') return [creation()]
    if (have.kind !== 'directory') return [{ property: 'kind', from: have.kind, to: 'directory' }]
    return ownershipChanges(want, have)
  },
  apply: ({ id, want }) =>
    sequence(asActor(id, sh.call('create_directory', id, parentOf(id), want.parents)), give(id, want)),
  owners: {
    identity: pathIdentity,
    merge: (one, other) => {
      const same = one.owner === other.owner && one.group === other.group && one.mode === other.mode
      if (!same) return undefined
      const { purge, ...both } = { ...one, ...other, parents: one.parents || other.parents }
      return one.purge && other.purge ? { ...both, purge: true } : both
    },
  },
  paths: {
    createsNothingElse: true,
    opens: (id, { owner, mode }) => (/^(root|0+)$/.test(owner) && /[0145][0145]$/.test(mode) ? undefined : id),
    writes: (path, { parents, ...ownership }) => [{ path, becomes: 'a directory', parents, user: ANY_USER, ownership }],
  },
  restarts: { nonDisruptive: () => true, inputs: (id) => [`${id}/`] },
}

/** A directory. Its content stays. The apply fails if anything else is at the path. @throws DeclarationError */
export const directory = (path: string, options: DirectoryOptions = {}): Resource<DirectoryWant> => {
  checkPath('directory', path)
  checkOptions(`directory ${path}`, options, DIRECTORY_OPTIONS)
  const ownership = ownershipOf(`directory ${path}`, options, '0755')
  return declare(directoryType, path, {
    ...{ ...ownership, parents: options.parents ?? false },
    ...(options.purge && { purge: true as const }),
    ...(options.secret && { secret: true as const }),
  })
}
