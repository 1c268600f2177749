/**
 * Reads and edits the lines of a shared file on the host, because a package of the same play may bring the file. Other
 * bytes, line ends, owner, group, mode, ACL and extended attributes stay. A link stays, and its target is edited.
 */
import { ANY_USER, type Written } from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'
import { quote } from '../../remote/shell.ts'
import { parentOf } from '../common/declared.ts'
import { COPY_ATTRIBUTES, endReplace, failWith, STAGING, type Validation, validating } from '../common/replace.ts'

/** `mode`: octal. `target`: the file that a link leads to. `unfit`: what is there instead of a file. */
export type SharedFile = Readonly<{ mode?: string; target?: string; unfit?: string }>

export const editedAt = (path: string): readonly Written[] => [
  { path, becomes: 'a file', user: ANY_USER, follows: true, edits: true },
]

/** A sed(1) command that drops a UTF-8 byte order mark. */
export const DROP_BOM = '1s/^\\xef\\xbb\\xbf//'

/** Prints the lines of `$path` as patterns see them. */
export const PRINT_TEXT = `LC_ALL=C sed -e '${DROP_BOM}' -e 's/\\r$//' -- "$path"`

/** A probe that prints one line about the path. If it is a file, `reading` follows, with the file in `$path`. */
export const readShared = (path: string, reading: string): string => `
path=${quote(path)}
if [ -f "$path" ]; then
  [ -r "$path" ] || ${failWith('it is not readable')}
  stat -L --printf %a -- "$path" || exit
  if [ -L "$path" ]; then printf ' %s' "$(realpath -- "$path" | tr '\\n' ' ')"; fi
  echo
  ${reading}
elif [ -e "$path" ]; then [ ! -L "$path" ] || printf 'symlink to a '; LC_ALL=C stat -L -c %F -- "$path"
elif [ -L "$path" ]; then echo broken symlink
else echo absent
fi`

/** Parses the output of `readShared`. `lines` are those that `reading` printed. */
export const parseShared = (output: string): 'absent' | (SharedFile & Readonly<{ lines: readonly string[] }>) => {
  const [first = '', ...lines] = output.replace(/\n$/, '').split('\n')
  if (first === 'absent') return first
  const [, mode, target] = /^(\d+)(?: (.*) )?$/s.exec(first) ?? []
  if (mode === undefined) return { lines, unfit: first.replace('fifo', 'FIFO').replace('special file', 'device') }
  return { lines, mode, ...(target !== undefined && { target }) }
}

/** @throws ProbeError unless the path is a file or leads to a file */
export const requireFile = ({ unfit }: SharedFile): void => {
  if (unfit !== undefined)
    throw new ProbeError(`it is a ${unfit}, not a file`, { hint: 'name the file where it really is' })
}

/** The name of a changed property, with the file that changes if the path is a link. */
export const propertyIn = (property: string, { target }: SharedFile): string =>
  target === undefined ? property : `${property} in ${target}`

/** A pattern for `grep -P`. */
export const forGrep = ({ source, ignoreCase }: RegExp): string => `(?${ignoreCase ? 'i' : ''}:${source})`

/** A pattern for exactly this text. */
export const literally = (text: string): string => text.replaceAll(/[!-/:-@[-`{-~]/g, '\\$&')

/** Where new lines go: a pattern, and 0 for after or -1 for before the line that it matches. */
export type Anchor = readonly [pattern: string, offset: 0 | -1]

export const anchorOf = (after?: RegExp, before?: RegExp): Readonly<{ anchor?: Anchor }> =>
  after ? { anchor: [forGrep(after), 0] } : before ? { anchor: [forGrep(before), -1] } : {}

// A replaced line keeps its end. An added line gets CRLF if both the first line and its neighbour have it. A last line
// without an end gets one only if lines follow it.
const SPLICE = `
function write(line) { print pending line; pending = "\\n" }
function put(   line) {
  while ((getline line <lines) > 0) write(line (line ~ /\\r$/ ? "" : cr))
  close(lines)
}
function next_range(   range, fields) {
  from = to = -1
  if ((getline range <ranges) > 0) { drops = split(range, fields, " ") > 2; from = fields[1] + 0; to = fields[2] + 0 }
}
BEGIN { ORS = ""; lines = ENVIRON["room"] "/lines"; ranges = ENVIRON["room"] "/ranges"; next_range() }
NR == 1 && sub(/^\\357\\273\\277/, "") { print "\\357\\273\\277" }
NR == 1 { crlf = /\\r$/ }
NR <= ended { cr = /\\r$/ && (crlf || (NR == from && to >= from)) ? "\\r" : "" }
NR == from && !drops { put() }
from > 0 && NR >= from && NR <= to { if (NR == to) next_range(); next }
NR == from { next_range() }
{ write($0); kept = NR }
END {
  if (kept > ended) pending = from < 0 ? "" : cr "\\n"
  if (from >= 0) put()
  print pending
}`

/**
 * - `find_lines PATTERN` sets `found` to the numbers of the lines that match.
 * - `splice` writes `$tmp`. For each line `FROM TO` of `$room/ranges`, `$room/lines` replaces these lines of the file.
 *   With a TO below FROM it is inserted before FROM, and with `0 0` it is appended. `FROM TO drop` only removes.
 */
const FUNCTIONS = `
find_lines() {
  found=$({ { ${PRINT_TEXT} || echo failed >&3; } |
    { LC_ALL=C grep -anP -e "$1" || [ $? = 1 ] || echo failed >&3; } | cut -d : -f 1; } 3>&1)
  case $found in *failed*) ${failWith('the file cannot be searched')} ;; esac
}
splice() {
  ended=$(wc -l <"$path")
  room=$room LC_ALL=C awk -v ended="$ended" '${SPLICE}' <"$path" >"$tmp"
}`

/** Leaves only the last of the shell's arguments. */
export const KEEP_LAST = '[ $# = 0 ] || shift $(($# - 1))'

/** Prints the range that adds lines at the anchor, or at the end. */
export const insertion = (anchor: Anchor | undefined, match: 'first' | 'last' = 'last'): string =>
  anchor === undefined
    ? 'echo 0 0'
    : `find_lines ${quote(anchor[0])}; set -- $found; ${match === 'last' ? KEEP_LAST : ':'}
if [ $# = 0 ]; then echo 0 0; else echo $(($1 + ${anchor[1]} + 1)) $(($1 + ${anchor[1]})); fi`

export type Edit = Validation &
  Readonly<{
    /** A script that prints the new lines. Undefined: lines are only removed. */
    lines: string | undefined
    /** A script that prints the ranges for `splice`, in ascending order. */
    ranges: string
    /** The mode of a new file. Undefined: the file must exist. */
    create?: string | undefined
  }>

/** Edits a file as the current user. If `asEditor` runs it, root gives the file back to another owner or group. */
export const editScript = (path: string, { lines, ranges, create, ...validation }: Edit): string => `
path=${quote(path)}
${lines === undefined ? '[ -e "$path" ] || exit 0' : ''}
[ -d ${quote(parentOf(path))} ] || ${failWith(`the directory ${parentOf(path)} does not exist`)}
case \${how-} in
  sticky*) [ ! -e "$path" ] || [ -O "$path" ] || ${failWith('its owner is not the user who can change its directory, so it is not edited')} ;;
  *) if [ -L "$path" ] && [ -e "$path" ]; then path=$(realpath -- "$path" && echo .); path=\${path%?.}; fi ;;
esac
if [ -L "$path" ] || { [ -e "$path" ] && [ ! -f "$path" ]; }; then ${failWith('it is not a regular file any more: run again')}; fi
tmp=\${path%/*}/.\${path##*/}.caravan
${STAGING}${FUNCTIONS}
new_lines() {
${lines ?? ':'}
}
if [ -f "$path" ]; then
  new_lines >"$room/lines"
  { ${ranges}
  } >"$room/ranges"
  splice
  ${COPY_ATTRIBUTES} -- "$path" "$tmp"
else ${create === undefined ? failWith('the file does not exist') : `new_lines >"$tmp"; chmod ${create} -- "$tmp"`}
fi
${validating(path, validation)}
if [ "\${how-}" = theirs ] && [ -f "$path" ]; then
  old=$(stat -c %u:%g -- "$path")
  new=$(stat -c %u:%g -- "$tmp")
  [ "$old" = "$new" ] || { room= tmp=; exit 0; }
fi
${endReplace}`

/**
 * Runs an `editScript` as the user who can change the file's directory. That user cannot give the new file another
 * owner or group, and then leaves it staged for root.
 */
export const asEditor = (path: string, script: string): string => `
path=${quote(path)}
if [ -L "$path" ]; then actor_in "$path"; else actor_in ${quote(parentOf(path))}; fi
as_actor ${quote(script)}
${FINISH_EDIT}`

/** Gives a staged edit of `$path` the old owner, group and mode, and has `$actor` rename it. */
export const FINISH_EDIT = `
if [ -n "$actor" ] && [ -f "$path" ]; then
  path=$(realpath -- "$path" && echo .)
  path=\${path%?.}
  room=\${path%/*}/.\${path##*/}.caravan
  if [ -d "$room" ]; then
    trap 'as_user "$actor" rm -rf -- "$room"' EXIT
    old=$(stat -c '%u:%g %04a' -- "$path")
    give "$room/new" "\${old% *}" "\${old#* }"
    as_user "$actor" mv -f -T -- "$room/new" "$path"
    as_user "$actor" rm -rf -- "$room"
  fi
fi`
