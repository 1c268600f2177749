/** The states of the module `file`. Source: Ansible's modules/file.py */

import { resolve } from 'node:path/posix'
import { amended } from '../../core/declare/amended.ts'
import type { Resource } from '../../core/declare/resource.ts'
import { followsType } from '../../core/declare/search-keys.ts'
import { ProbeError } from '../../core/errors.ts'
import type { OwnershipOptions } from '../../core/resources/common/ownership.ts'
import { directory } from '../../core/resources/files/directory.ts'
import { file } from '../../core/resources/files/file.ts'
import { permissions } from '../../core/resources/files/permissions.ts'
import { symlink, symlinkType } from '../../core/resources/files/symlink.ts'
import { command } from '../../core/resources/run/command.ts'
import { withWant } from './adjust.ts'
import { withFootprint } from './footprint.ts'
import { withParentMode } from './parents.ts'
import { fitting } from './places.ts'
import { scriptOn } from './read-script.ts'
import { sh } from './scripts.ts'

const permissionsIfAny = (path: string, ownership: OwnershipOptions): readonly Resource[] =>
  Object.keys(ownership).length === 0 ? [] : [permissions(path, ownership)]

/** `parentMode`: that of new parents. Default: `mode`. */
type DirectoriesOptions = OwnershipOptions & Readonly<{ parentMode?: string }>

/** A directory and its missing parents. Without an option, an existing one keeps its value, and a new one gets root's. */
export const directories = (path: string, { parentMode, ...ownership }: DirectoriesOptions = {}): Resource => {
  const usual = withWant(directory(path, { ...ownership, ownParents: true }), { isRoots: true })
  return parentMode === undefined ? usual : withParentMode(usual, parentMode)
}

/** An empty file, unless the path exists. It keeps its time. */
export const touch = (path: string, ownership: OwnershipOptions = {}): readonly Resource[] => {
  const empty = file(path, { content: '', onlyCreate: true, ...ownership })
  return [
    fitting(empty, (places) =>
      places.isDirectory(path) || places.isLink(path) || places.declared('file', path) ? [] : [empty],
    ),
    ...permissionsIfAny(path, ownership),
  ]
}

/** `force`: replaces a file. `noFollow`: the owner and the group are those of the link, and not of its target. */
type LinkOptions = OwnershipOptions & Readonly<{ force?: boolean; noFollow?: boolean }>

export const link = (path: string, target: string, options: LinkOptions = {}): readonly Resource[] => {
  const { force, noFollow, ...ownership } = options
  const { mode: _, ...own } = noFollow ? ownership : ({} as OwnershipOptions)
  const declared = symlink(path, target, own)
  return [
    force ? declared : amended(declared, { type: besideFiles }),
    ...(noFollow ? [] : permissionsIfAny(resolve(path, '..', target), ownership)),
  ]
}

/** The permissions of an edited file. As with `lineinfile`, a link gets the owner and the group, and its target nothing. */
export const ownPermissions = (path: string, ownership: OwnershipOptions): Resource => {
  const usual = permissions(path, ownership)
  const { mode: _, ...owners } = ownership
  return fitting(usual, (places) => {
    if (places.real(path) === path) return [usual]
    if (Object.keys(owners).length === 0) return []
    const target = places.declared('symlink', path)?.want.target
    const given = target ? link(path, target, { ...owners, force: true, noFollow: true }) : [giveLink(path, owners)]
    return given.map((resource) => amended(resource, { at: usual.at }))
  })
}

/** Only for a link that no user can replace. */
const giveLink = (path: string, { owner, group }: OwnershipOptions): Resource => {
  const tests = [owner === undefined ? [] : ['-user', owner], group === undefined ? [] : ['-group', group]].flat()
  const run = sh`chown -h -- ${`${owner ?? ''}${group === undefined ? '' : `:${group}`}`} ${path}`
  const unless = sh`find ${path} -maxdepth 0 ${tests} | grep -q .`
  return withFootprint(command(run, { run, unless, after: [], shell: 'sh' }), { script: scriptOn([path]) })
}

/** An earlier command may move the file away, and the path is observed again after it. */
const besideFiles: typeof symlinkType = {
  ...symlinkType,
  diff: (want, have, plan) => {
    if (have.state.kind === 'file' && !followsType(['command'], plan.follows))
      throw new ProbeError('a file is in its place, and is not replaced', { hint: 'give link() force: true' })
    return symlinkType.diff(want, have, plan)
  },
}
