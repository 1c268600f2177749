import { describe, type Resource, Unknown, writtenBy } from '../declare/resource.ts'
import { ConflictError, ProbeError } from '../errors.ts'
import { words } from '../remote/shell.ts'

export const WHY = 'root writes only where nobody else can put a link'

/**
 * Root writes only to paths where no other user can insert a link: a user who can change a directory controls the paths
 * below it. Every apply fragment can use these shell functions.
 *
 * `others DIRECTORY…` prints one line per directory: `-`, or the first path component that another user can change, and
 * that user. It checks every component, also through links. A sticky directory such as /tmp is safe above a root-owned
 * one.
 * `only_root DIRECTORY…` fails with that line. Source: namei(1), path_resolution(7), inode(7)
 */
export const ROOT_ALONE = `
others() {
  LC_ALL=C namei -l -- "$@" | awk -v me="$(id -un)" '
    # such as staff, to which Debian gave /usr/local
    function is_empty(group,   ask, line, field, gid, found) {
      ask = "getent group " group
      if (group !~ /^[A-Za-z0-9_.-]+$/ || (ask | getline line) < 1) return 0
      split(line, field, ":")
      gid = field[3]
      found = field[4] != ""
      while (("getent passwd" | getline line) > 0) {
        split(line, field, ":")
        if (field[4] == gid && field[3] != 0) found = 1
      }
      close("getent passwd")
      close(ask)
      return !found
    }
    function answer() { if (asked++) print how ? how : open ? open : "-" }
    /^f: / { answer(); how = open = at = ""; next }
    how || !/^[dl][-rwxsStT]+ / { next }
    {
      name = $0
      sub(/^[^ ]+ +[^ ]+ +[^ ]+ +/, "", name)
      if (/^d/) at = name == "/" ? "" : at "/" name
      else sub(/ -> .*/, "", name)
      place = /^l/ ? at "/" name : at ? at : "/"
      if ($2 != "root" && $2 != me) how = place " belongs to " $2
      else if (/^l/) how = open
      else {
        open = /^d.......w/ ? "everybody" : /^d....w/ && !is_empty($3) ? "the group " $3 : ""
        if (open) open = place " can be changed by " open
        if (!/^d........[tT]/) how = open
      }
    }
    END { answer() }'
}
only_root() (
  for directory do
    how=$(others "$directory") || :
    [ "$how" = - ] || { printf '%s: ${WHY}\\n' "\${how:-namei does not answer}" >&2; exit 1; }
  done
)`

/** The directories in which root writes to apply this resource. */
const directoriesOf = (resource: Resource): readonly string[] =>
  writtenBy(resource).map(({ path }) => parentOf(path) || '/')

/** Has no trailing `/`, so the parent of `/etc` is ''. */
const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/'))

/** Conflicts for paths that root would write below a directory that the same run opens to other users. */
export const misplaced = (
  host: string,
  entries: readonly Readonly<{ resource: Resource }>[],
): readonly ConflictError[] => {
  const opened = new Map(
    entries.map(({ resource }) => [resource.type.paths?.opens?.(resource.id, resource.want), resource]),
  )
  return entries.flatMap(({ resource }) => {
    const above = directoriesOf(resource).flatMap(upwards)
    const opener = above.map((directory) => opened.get(directory)).find((found) => found !== undefined)
    if (opener === undefined) return []
    const message = `${describe(resource)} (${resource.at}) is below what ${describe(opener)} (${opener.at}) gives to another user: ${WHY}`
    return new ConflictError(message, { host, resource: describe(resource), hint: HINT })
  })
}

const HINT = "let root own the directory, and give a group read access: group: 'app', mode: '0750'"

const upwards = (path: string): readonly string[] => (path === '' ? [] : [path, ...upwards(parentOf(path))])

const allOf = (resources: readonly Resource[]): readonly string[] => [...new Set(resources.flatMap(directoriesOf))]

/** The check at the start of a resource's fragment. */
export const onlyRoot = (resource: Resource): string => {
  const directories = directoriesOf(resource)
  return directories.length === 0 ? '' : `only_root ${words(directories)}\n`
}

/** A read-only fragment that checks the directories of all these resources in one process. */
export const probeDirectories = (resources: readonly Resource[]): string => {
  const all = allOf(resources)
  return all.length === 0 ? ':' : `${ROOT_ALONE}\nothers ${words(all)}`
}

/** Returns a lookup of why a resource's path is untrusted (undefined if it is trusted). @throws ProbeError */
export const parseDirectories = (output: string, resources: readonly Resource[]) => {
  const all = allOf(resources)
  const lines = output.split('\n').filter((line) => line !== '')
  if (lines.length !== all.length)
    throw new ProbeError(`the probe of directories was not understood: ${lines.length} answers about ${all.length}`)
  const found = new Map(all.map((directory, index) => [directory, lines[index] as string]))
  return (resource: Resource): Unknown | undefined => {
    const line = directoriesOf(resource)
      .map((directory) => found.get(directory))
      .find((answer) => answer !== '-')
    if (line === undefined) return undefined
    return new Unknown(line, line.replace(/ (belongs to|can be changed by) [^/]*$/, ''))
  }
}
