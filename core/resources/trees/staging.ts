/** What `tree`, `archive` and `git` share: their owner does all the work inside their directory. */
import type { Written } from '../../declare/resource.ts'
import { asUser } from '../../remote/as-user.ts'
import { quote } from '../../remote/shell.ts'
import { checkAccount } from '../common/declared.ts'
import { failWith } from '../common/replace.ts'

/** Who owns the files. */
export type OwnerOptions = Readonly<{
  /** The name of a user. Default `root`. */
  owner?: string
  /** The name of a group. Default: the owner's. */
  group?: string
}>

export type Owned = Readonly<{ owner: string; group?: string }>

export const OWNER = { owner: 'text', group: 'text' } as const

export const ownedOf = (resource: string, { owner = 'root', group }: OwnerOptions): Owned => ({
  owner: checkAccount(resource, 'owner', owner),
  ...(group !== undefined && { group: checkAccount(resource, 'group', group) }),
})

export const writesInto = (path: string, { owner, group }: Owned): readonly Written[] => [
  {
    path: `${path}/`,
    becomes: 'a directory',
    parents: true,
    user: owner,
    ownership: { owner, ...(group && { group }) },
  },
]

/** Runs a script as the owner, in the directory. */
export const inside = (path: string, { owner }: Owned, script: string): string =>
  asUser(owner, `set -e\ndie() { printf '%s\\n' "$*" >&2; exit 1; }\ncd -- ${quote(path)}\n${script}`)

/** For a probe: fails if something other than a directory is at the path. */
export const noOtherAt = (path: string): string =>
  `[ ! -e ${quote(path)} ] || [ -d ${quote(path)} ] || ${failWith('it is not a directory: move it away by hand')}`

/** Fails if the owner cannot write in the working directory. A probe runs it before it reports a change. */
export const WRITABLE = `[ -w . ] || { echo "$(id -un) cannot write in $PWD: give it that owner, or use a new directory" >&2; exit 1; }`

/** Makes the private directory `$stage`. It is removed at the end, also that of a run that was cut off. */
export const STAGE = `
stage=$PWD/.caravan-new
${WRITABLE}
unstage() { [ ! -d "$stage" ] || find "$stage" -type d ! -perm -u+rwx -exec chmod u+rwx -- {} \\; ; rm -rf -- "$stage"; }
unstage
trap unstage EXIT
mkdir -m 0700 -- "$stage"
mkdir -- "$stage/files"`

/**
 * Moves the files of the directory `$new` here. Each file is replaced atomically, and cp follows no link.
 * Root stops at a directory in which another user could swap one in. Source: cp(1), --link
 */
export const MERGE = `
if [ "$(id -u)" = 0 ]; then
  theirs=$( (cd -- "$new" && find . -type d -print0) |
    xargs -0 sh -c 'find "$@" -maxdepth 0 -type d \\( ! -uid 0 -o -perm -o+w -o -perm -g+w ! -gid 0 \\) -print -quit' sh 2>/dev/null) || :
  [ -z "$theirs" ] || die "others than root can change $PWD/\${theirs#./}: make that user the owner"
fi
find "$new" -mindepth 1 -maxdepth 1 -exec cp -alf -t . -- {} +`

/** Gives the owner's files their group, which the owner may be unable to do. It follows `ownDirectory`. */
export const giveGroup = (path: string, { owner, group }: Owned): string =>
  group === undefined
    ? ''
    : `(actor_in ${quote(path)}; pin ${quote(path)}; chown -hR --from=${quote(owner)} -- ${quote(`:${group}`)} .)`
