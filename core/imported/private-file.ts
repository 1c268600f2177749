/** Ansible edits a file that the user of its directory cannot read. Only root can do that. See private-file.sh. */

import { compose, hostFunctions, sequence } from '../local/host-script.ts'
import type { Ownership } from '../resources/common/ownership.ts'
import { upwards } from '../text/paths.ts'
import type { Declaring } from './frame.ts'
import { oneLineQuestion } from './one-line.ts'
import { afterCommands, allAt, ownershipOf } from './trail.ts'

const sh = hostFunctions('imported/private-file.sh')

const askOwnership = oneLineQuestion('ownership', (want: Readonly<{ path: string; isAlwaysNeeded: boolean }>) =>
  sh.call('print_ownership', want.path, want.isAlwaysNeeded),
)

/** A missing file counts as the one that Ansible would create. */
const ownershipOnHost = (declaring: Declaring, path: string, isAlwaysNeeded: boolean): Ownership => {
  const id = afterCommands(declaring, `ownership of ${path}${isAlwaysNeeded ? '' : " in a user's directory"}`)
  const reply = askOwnership(declaring, id, { path, isAlwaysNeeded })
  const [owner = 'root', group = 'root', mode = '644'] = reply?.match(/\S+/g) ?? []
  return { owner, group, mode }
}

/** What the tasks so far give the file, also through a whole directory. */
const declaredFor = (declaring: Declaring, path: string): readonly Partial<Ownership>[] =>
  [
    ...upwards(path).flatMap((above) => allAt(declaring, above, 'permissions').filter(({ want }) => want.recursive)),
    ...allAt(declaring, path, 'file', 'download', 'permissions'),
  ].map(ownershipOf)

const canRead = (user: string, { owner, group, mode }: Ownership): boolean =>
  owner === user || /[4-7]$/.test(mode) || (group === user && /[4-7].$/.test(mode))

/** Whether one of these users may be unable to read the file, now or after an earlier task. */
export const mayBePrivate = (
  declaring: Declaring,
  path: string,
  users: readonly string[],
  getsUser: boolean,
): boolean => {
  const found = ownershipOnHost(declaring, path, getsUser)
  const declared = declaredFor(declaring, path)
  const states = [found, ...declared.map((own) => ({ ...found, ...own })), Object.assign({}, found, ...declared)]
  return users.some((user) => states.some((state) => !canRead(user, state)))
}

/** The path under which root reads the opened file. */
export const OPENED = '/proc/self/fd/8'

/** Runs the first probe on `OPENED` if the file is private, and else the second. */
export const probePrivate = (name: string, ofOpened: string, otherwise: string): string =>
  compose`if ${sh.call('open_if_private', name)}; then\n${ofOpened}\nelse\n${otherwise}\nfi`

export const editPrivate = (name: string, edit: string): string =>
  sequence(compose`caravan_edit() {\n${edit}\n}`, sh.call('edit_private', name, 'caravan_edit'))
