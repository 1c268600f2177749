import { printBytes, quote, words } from '../../remote/shell.ts'
import { nameOf, parentOf, temporaryOf } from './declared.ts'
import { sha256Of } from './observe.ts'
import { type Ownership, setOwnership } from './ownership.ts'

export type Validation = Readonly<{
  /** A command that checks the candidate `"$1"`, such as `'visudo -cf "$1"'`, in a private directory within 60 s. */
  validate?: string
  /** Paths on the host of files that the validator needs beside the candidate. One that does not exist is left out. */
  siblings?: readonly string[]
}>

export type Replacement = Ownership & Validation & Readonly<{ path: string; content: Uint8Array }>

type Upload = (content: Uint8Array) => Promise<string>

// Above this a script gets slow: 100 MB in a heredoc costs dash 2.3 s.
const UPLOAD_ABOVE = 1024 * 1024

/** Ends the fragment. The engine shows the last line that it printed as the reason, so this is a sentence of its own. */
export const failWith = (message: string): string => `{ printf '%s\\n' ${quote(message)} >&2; exit 1; }`

/** Writes a whole file: beside its place first, then validated, then renamed. A failure leaves nothing behind. */
export const replaceFile = async (want: Replacement, upload: Upload): Promise<string> =>
  [
    beginReplace(want.path),
    want.content.length > UPLOAD_ABOVE ? fromUpload(want.content, await upload(want.content)) : inScript(want.content),
    setOwnership(want, '"$tmp"'),
    want.validate === undefined ? '' : validateCandidate(want.path, want.validate, want.siblings ?? []),
    endReplace,
  ].join('\n')

/** Lets the validator judge new content, as `replaceFile` does, and puts nothing in place. Undefined: there is none. */
export const judgeContent = ({
  path,
  content,
  validate,
  siblings = [],
}: Validation & Pick<Replacement, 'path' | 'content'>): string | undefined =>
  validate === undefined || content.length > UPLOAD_ABOVE
    ? undefined
    : `tmp=$CARAVAN_RUN_DIRECTORY/candidate
{
${printBytes(content)}} >"$tmp"
${validateCandidate(path, validate, siblings)}`

/** Checks that a file can be put there, and sets `path` and `tmp`; the latter is gone at the end, whatever happens. */
export const beginReplace = (path: string): string => `
path=${quote(path)} tmp=${quote(temporaryOf(path))} check=
[ -d ${quote(parentOf(path))} ] || ${failWith(`the directory ${parentOf(path)} does not exist`)}
if [ -L "$path" ] || [ -p "$path" ] || [ -f "$path" ] || [ ! -e "$path" ]; then :
else ${failWith('the existing path is not a file, and is not replaced: move it away by hand')}
fi
rm -rf -- "$tmp"
trap 'rm -f -- "$tmp"; [ -z "$check" ] || rm -rf -- "$check"' EXIT
umask 077`

/** Takes the place of what was there; a symbolic link is replaced and not followed. */
export const endReplace = 'mv -f -T -- "$tmp" "$path"'

// noclobber: a link that is already there is an error, and is not followed
const inScript = (content: Uint8Array): string => `set -C\n{\n${printBytes(content)}} >"$tmp"\nset +C`

const fromUpload = (content: Uint8Array, source: string): string => `
sum=$(sha256sum <${quote(source)})
[ "\${sum%% *}" = ${sha256Of(content)} ] || ${failWith('the upload is incomplete: run again')}
cp -- ${quote(source)} "$tmp"`

// CARAVAN_RUN_DIRECTORY is for tests that are not root
const validateCandidate = (path: string, validate: string, siblings: readonly string[]): string => `
check=\${CARAVAN_RUN_DIRECTORY:-/run/caravan}/validate
rm -rf -- "$check"
mkdir -p -- "$check"
cp -p -- "$tmp" "$check"/${quote(nameOf(path))}
${siblings.length === 0 ? '' : `for sibling in ${words(siblings)}; do [ ! -f "$sibling" ] || cp -p -- "$sibling" "$check"; done`}
status=0
said=$(cd -- "$check" && timeout 60 sh -c ${quote(validate)} validate "$check"/${quote(nameOf(path))} 2>&1) || status=$?
[ $status = 0 ] || {
  printf '%s\\n' "$said"
  # the cause stands somewhere among versions, notices and sums
  why=$(printf '%s\\n' "$said" | LC_ALL=C grep -a -m 1 -iE 'alert|error|fatal|fail|invalid|unknown|unable|cannot') ||
    why=$(printf '%s\\n' "$said" | tail -n 1)
  printf 'the validator rejects the new content%s (exit %s)\\n' "\${why:+: $why}" $status >&2
  exit 1
}`

/** Only owner, group and mode, of what is a regular file already. */
export const fixOwnership = (want: Ownership, path: string): string => `
if [ -L ${quote(path)} ] || [ ! -f ${quote(path)} ]; then ${failWith('this is not a regular file any more: run again')}; fi
${setOwnership(want, quote(path))}`
