import { type OptionsOf, optional } from '../../declare/options.ts'
import { needsBash } from '../../remote/bashisms.ts'
import { printBytes, quote, words } from '../../remote/shell.ts'
import { FAILED_LINE, inBash } from '../../remote/strict-shell.ts'
import { asActor, give } from './actor.ts'
import { nameOf, parentOf, temporaryOf } from './declared.ts'
import { sha256Of } from './observe.ts'
import { type Ownership, setOwnership } from './ownership.ts'

export const VALIDATION = {
  /**
   * A script that checks the candidate `"$1"` in a private directory within 60 s, such as `'visudo -cf "$1"'`.
   */
  validate: optional('text'),
  /** Files on the host that are copied beside the candidate for `validate`. Missing files are skipped. */
  siblings: optional('list'),
}

export type Validation = OptionsOf<typeof VALIDATION>

export type Replacement = Ownership & Validation & Readonly<{ path: string; content: Uint8Array }>

type Upload = (content: Uint8Array) => Promise<string>

// Above this a script gets slow: 100 MB in a heredoc costs dash 2.3 s.
export const UPLOAD_ABOVE = 1024 * 1024

/** Ends the fragment. The engine shows the last printed line as the reason, so `message` must stand alone. */
export const failWith = (message: string): string => `{ printf '%s\\n' ${quote(message)} >&2; exit 1; }`

/** Writes a temporary file, validates it, then renames it into place. A failure leaves nothing behind. */
export const replaceFile = async (
  want: Replacement,
  upload: Upload,
  run = (script: string) => script,
): Promise<string> => {
  const isLarge = want.content.length > UPLOAD_ABOVE
  const script = [
    beginReplace(want.path),
    // noclobber: an existing link is an error and is not followed
    `set -C\n{\n${isLarge ? 'cat <&7\n' : printBytes(want.content)}} >"$tmp"\nset +C`,
    `${INHERITS}\nif [ -n "$room" ] && inherits "$path"; then ${COPY_ATTRIBUTES} -- "$path" "$tmp"; fi`,
    setOwnership(want, '"$tmp"'),
    validating(want.path, want),
    endReplace,
  ].join('\n')
  return `${isLarge ? openUpload(want.content, await upload(want.content)) : ''}\n${run(script)}`
}

/** Like `replaceFile`, also in a user's directory. */
export const replaceAsActor = (want: Replacement, upload: Upload): Promise<string> =>
  replaceFile(want, upload, (script) => `${asActor(want.path, script)}\n[ -z "$actor" ] || ${give(want.path, want)}`)

/** Validates new content like `replaceFile`, but installs nothing. Undefined: no validator, or too large. */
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

/**
 * Clears `tmp`, and removes it on exit. Where others could link or open it, `tmp` moves into the private directory
 * `room`: in a sticky directory, and beside a file whose permissions it gets.
 */
export const STAGING = `
check= room=
clear() { for one do if [ -e "$one" ] || [ -L "$one" ]; then rm -rf -- "$one"; fi; done; }
clear "$tmp"
trap 'clear "\${room:-$tmp}" "$check"' EXIT
umask 077
if [ -k "\${path%/*}/" ] || [ -f "$path" ]; then mkdir -m 0700 -- "$tmp"; room=$tmp tmp=$tmp/new; fi`

/** Checks that a file can be written there, and sets `path` and `tmp`. `tmp` is always removed on exit. */
export const beginReplace = (path: string): string => `
path=${quote(path)} tmp=${quote(temporaryOf(path))}
[ -d ${quote(parentOf(path))} ] || ${failWith(`the directory ${parentOf(path)} does not exist`)}
if [ -L "$path" ] || [ -p "$path" ] || [ -f "$path" ] || [ ! -e "$path" ]; then :
else ${failWith('the existing path is not a file, and is not replaced: move it away by hand')}
fi${STAGING}`

/** Renames `tmp` to `path`. A link is replaced, not followed. Without the sync, a power cut could empty an old file. */
export const endReplace = `[ ! -f "$path" ] || [ ! -r "$tmp" ] || sync -- "$tmp"
mv -f -T -- "$tmp" "$path"
clear "$room"`

/** Copies owner, group, mode, ACL and extended attributes, as far as the user may. Source: cp(1), --preserve=all */
export const COPY_ATTRIBUTES = 'cp --attributes-only --preserve=all --no-preserve=timestamps,links'

/** `inherits FILE` succeeds if its successor gets its ACL and attributes. A file that others have planted does not count. */
export const INHERITS = `inherits() { [ ! -L "$1" ] && [ -f "$1" ] && [ -r "$1" ] && { [ "\${how:--}" = - ] || [ -O "$1" ]; }; }`

const openUpload = (content: Uint8Array, source: string): string => `
sum=$(sha256sum <${quote(source)})
[ "\${sum%% *}" = ${sha256Of(content)} ] || ${failWith('the upload is incomplete: run again')}
exec 7<${quote(source)}`

/** Runs the validator on `tmp`. */
export const validating = (path: string, { validate, siblings = [] }: Validation): string =>
  validate === undefined ? '' : validateCandidate(path, validate, siblings)

const validatorOf = (validate: string): string =>
  needsBash(validate)
    ? `${inBash('validate', validate, { kind: 'validator', report: 'text', words: 'validate "$1"' })}`
    : `sh -ec ${quote(validate)} validate "$1"\n`

// CARAVAN_RUN_DIRECTORY is for tests that do not run as root
const validateCandidate = (path: string, validate: string, siblings: readonly string[]): string => `
check=\${CARAVAN_RUN_DIRECTORY:-/run/caravan}/validate
if [ "\${how-}" = theirs ]; then check=$(mktemp -d); else rm -rf -- "$check"; mkdir -p -- "$check"; fi
cp -p -- "$tmp" "$check"/${quote(nameOf(path))}
${siblings.length === 0 ? '' : `for sibling in ${words(siblings)}; do [ ! -f "$sibling" ] || cp -p -- "$sibling" "$check"; done`}
status=0
validator() { timeout 60 ${validatorOf(validate)}}
said=$(cd -- "$check" && validator "$check"/${quote(nameOf(path))} 2>&1) || status=$?
[ $status = 0 ] || {
  printf '%s\\n' "$said"
  where=$(printf '%s\\n' "$said" | LC_ALL=C grep -a -m 1 -E '${FAILED_LINE}') || :
  said=\${said%"$where"}
  # the cause stands somewhere among versions, notices and sums
  why=$(printf '%s\\n' "$said" | LC_ALL=C grep -a -m 1 -iE 'alert|error|fatal|fail|invalid|unknown|unable|cannot') && where= ||
    why=$(printf %s "$said" | tail -n 1)
  printf 'the validator rejects the new content%s%s (exit %s)\\n' "\${why:+: $why}" "\${where:+ ($where)}" $status >&2
  exit 1
}`

/** Sets only the owner, group and mode of an existing regular file. */
export const fixOwnership = (want: Ownership, path: string): string => `
if [ -L ${quote(path)} ] || [ ! -f ${quote(path)} ]; then ${failWith('this is not a regular file any more: run again')}; fi
${setOwnership(want, quote(path))}`
