/**
 * What a host records of archives, and the probe that reads it.
 *
 * An archive's record has a header, a line with its sum and its directory's key, and the names of its files. Older
 * records lack the key. A directory's marks have a line `MARK  NAME` for each path that an archive wrote there.
 */
import { basename } from 'node:path/posix'
import { stampOf } from '../../declare/resource.ts'
import { quote, words } from '../../remote/shell.ts'
import { IGNORING_VANISHED } from '../common/vanished.ts'
import { decodeNames } from './names.ts'
import { EXCEPT, inside, noOtherAt, type Owned, strictly, WRITABLE } from './staging.ts'

export type ArchiveWant = Owned &
  Readonly<{
    path: string
    sha256: string
    strip: number
    source?: string
    url?: string
    /** The ids of the host's other archives. */
    otherArchives: readonly string[]
    /** The paths in the directory that other resources declare as a whole, as `./a/b`. */
    declaredByOthers: readonly string[]
  }>

export type ArchiveHave = Readonly<{
  /** The `headerOf` of the last apply, a reason why its files are not in place, or ''. */
  unpacked: string
  /** Only if this archive is unpacked: its files that are gone. */
  missing: readonly string[]
  /** Only if it is not: files that it may overwrite, and whose content no archive wrote. */
  edited: readonly string[]
}>

export const headerOf = ({ sha256, strip, owner, group }: ArchiveWant): string =>
  `sha256 ${sha256.slice(0, 16)}${strip === 0 ? '' : `, strip ${strip}`}, for ${owner}${group ? `:${group}` : ''}`

const stateOf = (id: string): string => `\${CARAVAN_STATE_DIRECTORY:-}${stampOf(id)}`

/** Sets `record` and `marks` to the paths of the files, and `key` to the directory's key. */
export const recordPaths = (id: string, { path }: ArchiveWant): string =>
  `record=${stateOf(id)}.files marks=${stateOf(path)}.marks key=${basename(stampOf(path))}`

const EXISTS = '[ -e "$name" ] || [ -L "$name" ]'

const EXISTING = `xargs -0r sh -c 'for name do if ${EXISTS}; then printf "%s\\0" "$name"; fi; done' sh`

const MISSING = `xargs -0r sh -c 'for name do ${EXISTS} || printf "%s\\0" "$name"; done' sh`

const MARK_LINKS = `for name do sum=$(readlink -- "$name" | sha256sum); printf "link:%s  %s\\0" "\${sum%% *}" "$name"; done`

/** Prints the marks of the names on stdin that exist: the sum of a file or of a link's target, or a directory's group. */
export const MARKS = `${EXISTING} | xargs -0r sh -ec ${quote(`${IGNORING_VANISHED}
ignoring_vanished find "$@" -maxdepth 0 -type d -printf 'directory:%G  %p\\0' -o -type f -readable -exec sha256sum -z -- {} + -o ! -type l -printf 'other  %p\\0'
ignoring_vanished find "$@" -maxdepth 0 -type l -exec sh -ec ${quote(MARK_LINKS)} sh {} +`)} sh`

/** The first line of stdin has the tests of find. */
const PICK = `${IGNORING_VANISHED}
read -r tests; ${EXISTING} | ignoring_vanished xargs -0r sh -c "find \\"\\$@\\" -maxdepth 0 $tests -print0" sh`

/** A pattern of `case` that matches these names and all below them. */
const anyName = (names: readonly string[]): string =>
  ["''", ...names.flatMap((name) => [quote(name), `${quote(name)}/*`])].join('|')

/** Functions of bash. All but those that list records read and print lines that end with a NUL byte. */
export const recordFunctions = (id: string, want: ArchiveWant): string => `
${recordPaths(id, want)}
${EXCEPT}
names_in() { [ ! -f "$1" ] || tail -n +3 -- "$1"; }
names_only() { cut -zd ' ' -f 3-; }
files_only() { sed -z '/^directory/d'; }
directories_only() { sed -zn '/^directory/p'; }
undeclared() { xargs -0r sh -c ${quote(`for name do case $name in ${anyName(want.declaredByOthers)}) ;; *) printf '%s\\0' "$name" ;; esac; done`)} sh; }
marks() ${inside(want.path, want, MARKS)}
pick() { { echo "$1"; cat; } | ${inside(want.path, want, PICK)}; }
# the records that may be of this directory
records_here() {
  for other in "\${record%/*}"/*.files; do
    [ -f "$other" ] && { read -r _; read -r _ other_key; } <"$other" || continue
    [ "\${other_key:-$key}" != "$key" ] || printf '%s\\n' "$other"
  done
}
# those of archives that no role declares
former_records() {
  records_here | while IFS= read -r other; do
    for declared in ${words([id, ...want.otherArchives].map((archive) => `${basename(stampOf(archive))}.files`))}; do
      [ "\${other##*/}" != "$declared" ] || continue 2
    done
    printf '%s\\n' "$other"
  done
}
# succeeds if a file of both this archive and the record $1 passes the tests $2
shares_file() {
  count=$({ names_in "$record"; names_in "$1"; } | sort -z | uniq -zd | pick "! -type d $2" | wc -c) || exit
  [ "$count" != 0 ]
}
# older records have no marks, so a file counts as theirs if nobody wrote it later
known_marks() {
  if [ -f "$marks" ]; then cat -- "$marks"; return; fi
  records_here | while IFS= read -r other; do
    names_in "$other" | pick "! -type d ! -newermt @$(find "$other" -printf %T@)"
  done | sort -zu | marks
}`

export const probeArchive = (id: string, want: ArchiveWant): string => `${noOtherAt(want.path)}
[ -d ${quote(want.path)} ] || exit 0
${strictly(`${recordFunctions(id, want)}
header= wanted=${quote(headerOf(want))}
[ ! -f "$record" ] || { IFS= read -r header; read -r sum _; } <"$record"
[ "$header" != "$wanted" ] || [ "$sum" = ${want.sha256} ] || header=another
while IFS= read -r other; do
  [ "$header" = "$wanted" ] && [ "$other" -nt "$record" ] || continue
  ! shares_file "$other" "-newerct @$(find "$record" -printf %C@)" || header='overwritten by another archive'
done < <(former_records)
missing= edited=
if [ "$header" = "$wanted" ]; then
  missing=$(names_in "$record" | ${inside(want.path, want, MISSING)} | undeclared | base64 -w 0)
else
  edited=$(
    { names_in "$record"; names_in "$record.unlisted"; former_records | while IFS= read -r other; do names_in "$other"; done; } |
      sort -zu | undeclared | marks | files_only | except <(known_marks) | names_only | sort -z | base64 -w 0
  )
fi
[ "$header$missing" = "$wanted" ] || ${inside(want.path, want, WRITABLE)}
printf '%s\\n' "$header" "$missing" "$edited"`)}`

export const parseArchive = (output: string): ArchiveHave => {
  const [unpacked = '', missing = '', edited = ''] = output.split('\n')
  return { unpacked, missing: decodeNames(missing), edited: decodeNames(edited) }
}
