import { readFileSync } from 'node:fs'
import { checkOptions } from '../../declare/options.ts'
import { type ApplyInput, declare, type Resource, type ResourceType, stamped, stampOf } from '../../declare/resource.ts'
import { sourcePath } from '../../local/project.ts'
import { quote } from '../../remote/shell.ts'
import { checkUrl } from '../artifact/declared.ts'
import { ownDirectory } from '../common/actor.ts'
import { checkPath, declarationError, nameOf } from '../common/declared.ts'
import { eachProbe } from '../common/each.ts'
import { sha256Of } from '../common/observe.ts'
import {
  giveGroup,
  inside,
  MERGE,
  noOtherAt,
  OWNER,
  type Owned,
  type OwnerOptions,
  ownedOf,
  STAGE,
  WRITABLE,
  writesInto,
} from './staging.ts'

/** Options of `archive`. Set `source`, or `url` with `sha256`. */
export type ArchiveOptions = OwnerOptions &
  Readonly<{
    /** A tarball or zip file on the controller. */
    source?: string
    /** The host downloads it, up to 4 GiB and within 30 minutes. */
    url?: string
    sha256?: string
    /** The number of leading directories to leave out. Default 0. */
    strip?: number
  }>

type Want = Owned & Readonly<{ path: string; sha256: string; strip: number; source?: string; url?: string }>
/** `unpacked`: the `headerOf` of the last apply, or ''. `missing`: one of its files that is gone, or ''. */
type Have = Readonly<{ unpacked: string; missing: string }>

const headerOf = ({ sha256, strip, owner, group }: Want): string =>
  `sha256 ${sha256.slice(0, 16)}${strip === 0 ? '' : `, strip ${strip}`}, for ${owner}${group ? `:${group}` : ''}`

/** The header, the whole sum, and the names of the files. */
const recordOf = (id: string): string => `\${CARAVAN_STATE_DIRECTORY:-}${stampOf(id)}.files`

const MISSING = `xargs -0 sh -c 'for name do [ -e "$name" ] || [ -L "$name" ] || printf "%s\\0" "$name"; done' sh <&7`

const probe = (id: string, want: Want): string => `${noOtherAt(want.path)}
[ -d ${quote(want.path)} ] || exit 0
header=
[ ! -f "${recordOf(id)}" ] || { exec 7<"${recordOf(id)}"; IFS= read -r header <&7; read -r sum <&7; }
[ "$header" != ${quote(headerOf(want))} ] || [ "$sum" = ${want.sha256} ] || header=another
printf '%s\\n' "$header"
[ "$header" = ${quote(headerOf(want))} ] || { ${inside(want.path, want, WRITABLE)}exit; }
${inside(want.path, want, `${MISSING} | grep -az . || exit 0\n${WRITABLE}`)}`

// Names are checked before anything is unpacked, and links before anything is moved into place. tar and unzip make
// links last, so no file is written through one.
const unpack = ({ strip }: Want): string => `
${STAGE}
cat <&7 >"$stage/archive"
new=$stage/files
if [ "$(head -c 2 "$stage/archive")" = PK ]; then
  command -v unzip >/dev/null || die 'a zip file needs the package unzip on the host'
  names=$(unzip -Z1 "$stage/archive") && set -- unzip -qo "$stage/archive" -d "$new"
else
  names=$(tar -tPf "$stage/archive") && set -- tar -xpf "$stage/archive" -C "$new" --no-same-owner --no-overwrite-dir
fi || die 'it is neither a tarball nor a zip file'
outside=$(printf '%s\\n' "$names" | grep -aE -m 1 '^/|(^|/)\\.\\.(/|$)') && die "it is refused, because $outside leaves its directory"
"$@" >&2 || die 'it could not be unpacked'
for _ in $(seq ${strip}); do
  [ "$(ls -A "$new" | wc -l)" = 1 ] && new=$new/$(ls -A "$new") && [ -d "$new" ] && [ ! -L "$new" ] ||
    die 'strip needs a single directory at the top of the archive'
done
(
  cd -P -- "$new"
  odd=$(find . \\( ! -type f ! -type d ! -type l -o -lname '/*' \\) -print -quit)
  [ -n "$odd" ] || odd=$(find . -type l -exec realpath -m --relative-to=. -- {} + | grep -aE -m 1 '^\\.\\.(/|$)') || :
  [ -z "$odd" ] || die "it is refused, because it has a device or a link that leaves its directory: $odd"
  find . -type f -perm /6000 -exec chmod ug-s -- {} +
  find . -print0
)
${MERGE}`

// Source: curl(1)
const download = (url: string, to: string): string => `
command -v curl >/dev/null || refuse_path 'a download needs the package curl on the host'
timeout 1800 curl -q -sS -f -L -g --proto =https,http --retry 2 --connect-timeout 20 --max-filesize 4G -o ${to} --url ${quote(url)}`

const apply = async ({ id, want, upload }: ApplyInput<Want, Have>): Promise<string> => `
record=${recordOf(id)}
mkdir -p -- "\${record%/*}"
trap 'rm -f -- "$record.new" "$record.download"' EXIT
archive=${want.source === undefined ? '$record.download' : quote(await upload(readFileSync(want.source)))}
${want.url === undefined ? '' : download(want.url, '"$archive"')}
sum=$(sha256sum <"$archive")
[ "\${sum%% *}" = ${want.sha256} ] || refuse_path "its sha256 is \${sum%% *}, not ${want.sha256}"
${ownDirectory(want.path, want.owner, want.group)}
exec 7<"$archive"
printf '%s\\n' ${quote(headerOf(want))} ${want.sha256} >"$record.new"
{ ${inside(want.path, want, unpack(want))}} >>"$record.new"
${giveGroup(want.path, want)}
mv -f -- "$record.new" "$record"`

export const archiveType: ResourceType<Want, Have> = {
  name: 'archive',
  ...eachProbe<Want, Have>('archive', probe, (output) => {
    const [, unpacked = '', missing = ''] = /^(.*)\n([^\0]*)/.exec(output) ?? []
    return { unpacked, missing }
  }),
  diff: (want, { unpacked, missing }) => {
    const to = headerOf(want)
    if (unpacked === '') return [{ property: 'state', from: 'absent', to }]
    if (unpacked !== to) return [{ property: 'content', from: unpacked, to }]
    return missing === '' ? [] : [{ property: 'content', from: `without ${missing}`, to }]
  },
  apply,
  paths: { writes: (_, want) => writesInto(want.path, want) },
  restarts: { nonDisruptive: () => true, inputs: stamped },
}

/** Unpacks a tarball or zip file into a directory, with its modes and links. @throws DeclarationError */
export const archive = (path: string, options: ArchiveOptions): Resource<Want> => {
  const resource = `archive ${path}`
  checkOptions(resource, options, { ...OWNER, source: 'text', url: 'text', sha256: 'text', strip: 'number' })
  const { url, strip = 0 } = options ?? {}
  if (checkPath('archive', path) === '/') throw declarationError(resource, 'it needs a directory below /')
  if ((url === undefined) === (options?.source === undefined))
    throw declarationError(resource, 'exactly one of source and url must be given')
  if (!Number.isInteger(strip) || strip < 0 || strip > 9) throw declarationError(resource, 'strip must be 0 to 9')
  if (url !== undefined) checkUrl(resource, url)
  const source = options.source === undefined ? undefined : sourcePath(options.source)
  const sha256 = options.sha256?.toLowerCase() ?? (source === undefined ? '' : sumOf(resource, source))
  if (!/^[0-9a-f]{64}$/.test(sha256)) throw declarationError(resource, 'it needs a sha256 of 64 hexadecimal digits')
  // several archives may share a directory
  const name = nameOf(source ?? new URL(url ?? '').pathname)
  return declare(archiveType, `${path} from ${name}`, {
    ...{ ...ownedOf(resource, options), path, sha256, strip },
    ...(source === undefined ? { url: url as string } : { source }),
  })
}

// All hosts declare the same file.
const sums = new Map<string, string>()

const sumOf = (resource: string, source: string): string => {
  try {
    return sums.get(source) ?? (sums.set(source, sha256Of(readFileSync(source))).get(source) as string)
  } catch (error) {
    throw declarationError(resource, `its source cannot be read: ${(error as Error).message}`)
  }
}
