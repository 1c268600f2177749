/** Writes many small files of one directory with a few programs, where each file alone would start a dozen. */
import { quote, words } from '../../remote/shell.ts'
import { asActor } from '../common/actor.ts'
import { nameOf, parentOf, temporaryOf } from '../common/declared.ts'
import { COPY_ATTRIBUTES, failWith, INHERITS, type Replacement } from '../common/replace.ts'

/** A format for printf(1) that prints exactly these bytes. The shell's own printf is no process, so it shows no secret. */
const formatOf = (content: Uint8Array): string =>
  Buffer.from(content)
    .toString('latin1')
    .replaceAll(/[^ -~\n]|[\\%']|^-/g, (byte) => `\\${byte.charCodeAt(0).toString(8).padStart(3, '0')}`)

// The shell reports only "I/O error" for a full disk, and cat names the cause.
const PUT = `
put() {
  if [ -L "../$1" ] || [ -p "../$1" ] || [ -f "../$1" ] || [ ! -e "../$1" ]; then :
  else printf '%s is not a file, and is not replaced: move it away by hand\\n' "\${room%/*}/$1" >&2; exit 1
  fi
  printf "$2" >"./$1" 2>/dev/null || printf "$2" | cat >"./$1"
}`

/** Stages all files in a private directory beside them, then renames each into place. A failure leaves nothing behind. */
export const replaceMany = (all: readonly [Replacement, ...Replacement[]]): string => {
  const [{ path }] = all
  const directory = parentOf(path)
  const alike = [...Map.groupBy(all, ({ owner, group, mode }) => words([`${owner}:${group}`, mode]))]
  const names = (some: readonly Replacement[]) => words(some.map((one) => `./${nameOf(one.path)}`))
  const staging = `
[ -d ${quote(directory)} ] || ${failWith(`the directory ${directory} does not exist`)}
room=${quote(temporaryOf(path))}
rm -rf -- "$room"
trap 'rm -rf -- "$room"' EXIT
umask 077
mkdir -m 0700 -- "$room"
cd -- "$room"${PUT}
${all.map((one) => `put ${quote(nameOf(one.path))} '${formatOf(one.content)}'`).join('\n')}
${INHERITS}
set --
for name in ${names(all)}; do if inherits "../$name"; then set -- "$@" "../$name"; fi; done
[ $# = 0 ] || ${COPY_ATTRIBUTES} -t . -- "$@"
own() { owner=$1 mode=$2; shift 2; chown -h "$owner" -- "$@"; chmod "0$mode" -- "$@"; }
${alike.map(([ownership, some]) => `own ${ownership} ${names(some)}`).join('\n')}
# a power cut must not leave an empty file in place of an old one
[ $# = 0 ] || sync -f .
mv -f -t .. -- ${names(all)}`
  return `${asActor(path, staging)}
give_all() {
  owner=$1 mode=$2; shift 2
  as_user "$actor" sh -c 'o=$1 m=$2; shift 2; chown -h -- "$o" "$@" && chmod "0$m" -- "$@"' sh "$owner" "$mode" "$@" 2>/dev/null ||
    for path do give "$path" "$owner" "$mode"; done
}
${alike.map(([ownership, some]) => `[ -z "$actor" ] || give_all ${ownership} ${words(some.map((one) => one.path))}`).join('\n')}`
}
