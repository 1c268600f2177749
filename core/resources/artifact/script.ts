import { FLUSH } from '../../remote/flush.ts'
import { quote } from '../../remote/shell.ts'
import type { Ownership } from '../common/ownership.ts'
import { failWith } from '../common/replace.ts'

/** The stamp directory. CARAVAN_STATE_DIRECTORY is for tests that do not run as root. */
export const STAMPS = `\${CARAVAN_STATE_DIRECTORY:-/var/lib/caravan}/artifacts`

export type Installation = Ownership &
  Readonly<{
    name: string
    /** The first line of the stamp. Equal headers mean equal content. */
    header: string
    url: string
    /** The path of the uploaded archive on the host. Undefined: the host downloads it. */
    uploaded: string | undefined
    sha256: string
    format: 'zip' | 'tar' | 'bare'
    /** The file in the archive. Undefined: all files, installed below `to`. */
    member: string | undefined
    /** The number of leading directories to strip. */
    strip: number
    /** A file, or a directory with a final `/`. */
    to: string
    deadline: number
    /** Download size limit in bytes. */
    maxSize: number
    /** True: hashes installed files instead of trusting the stamp. */
    paranoid: boolean
  }>

// `fetched` marks a complete prefetch. It includes the boot ID: a power cut may keep the mark and lose the files.
const prelude = (want: Installation): string => `
to=${quote(want.to)} url=${quote(want.url)} stamps=${STAMPS} paranoid=${want.paranoid ? 1 : 0} tmp=
stamp=$stamps/${want.name} work=$stamps/.${want.name}.work
read -r boot </proc/sys/kernel/random/boot_id
fetched="$work/"${quote(want.header)}" $boot"
${FUNCTIONS}`

/** Opens `$work` for flock(1). The lock keeps a prefetch and an apply from overlapping. */
const OPEN_WORK = `(umask 022; mkdir -p -- "$stamps")
mkdir -p -m 0700 -- "$work"
exec 8<"$work"`

/** Downloads, verifies and unpacks an artifact into `$work`, where its apply finds it. */
// A failure leaves the empty directory, because an apply may be about to lock it.
export const prefetchScript = (want: Installation): string => `${prelude(want)}
${OPEN_WORK}
flock -n 8
if current ${quote(want.header)}; then rm -rf -- "$work"; exit 0; fi
trap '[ -e "$fetched" ] || rm -rf -- "$work"/*' EXIT
${unpack(want)}
: >"$fetched"`

/** Installs a verified artifact and writes the stamp last. Current files are not downloaded again. */
export const artifactScript = (want: Installation): string => `${prelude(want)}
own() {
  chown ${quote(`${want.owner}:${want.group}`)} -- "$1"
  chmod 0${want.mode} -- "$1"
}
if current ${quote(want.header)}; then
  sed 1,2d "$stamp" | while IFS= read -r line; do path=/\${line#*/}; only_root "\${path%/*}"; own "$path"; done
  exit 0
fi
case $to in
  */) [ -d "$to" ] || ${failWith(`the directory ${want.to} does not exist`)} ;;
  *)
    [ -d "\${to%/*}/" ] || ${failWith('the target directory does not exist')}
    [ -L "$to" ] || [ -p "$to" ] || [ -f "$to" ] || [ ! -e "$to" ] || ${failWith('the existing path is not a file')}
    ;;
esac
${OPEN_WORK}
flock 8
trap 'rm -rf -- "$work"; [ -z "$tmp" ] || rm -f -- "$tmp"' EXIT
${unpack(want)}
# the unpacked file may become the installed one, and is then no longer a verified copy
rm -f -- "$fetched"
: >"$work/stamp"
${putUnpacked(want)}
{ printf '%s\\n' ${quote(want.header)} "$url"; cat -- "$work/stamp"; } >"$work/whole"
chmod 0644 -- "$work/whole"
${FLUSH}
mv -f -T -- "$work/whole" "$stamp"`

const unpack = (want: Installation): string => `if [ ! -e "$fetched" ]; then
rm -rf -- "$work"/*
mkdir -m 0700 -- "$work/out"
${getArchive(want)}
${want.format === 'zip' && want.member !== undefined ? unzipMember(want.member) : UNPACK[want.format]}
rm -f -- "$work/archive"
fi`

// A stamp line: inode, size, modification time, sha256, path.
const FUNCTIONS = `
die() { printf '%s\\n' "$*" >&2; exit 1; }
# OpenSSL uses the processor's instructions for it, and the coreutils of Debian 12 do not
sum_of() { sum=$(openssl dgst -sha256 -r <"$1" 2>/dev/null) || sum=$(sha256sum <"$1"); printf %s "\${sum%% *}"; }
current() {
  [ -f "$stamp" ] || return 1
  {
    IFS= read -r line && [ "$line" = "$1" ] && IFS= read -r line || return 1
    found=1
    while IFS= read -r line; do
      path=/\${line#*/} facts=\${line%%/*}
      [ ! -L "$path" ] && [ -f "$path" ] && [ "$(stat -c '%i %s %.9Y' -- "$path")" = "\${facts% * }" ] || return 1
      [ $paranoid = 0 ] || [ "\${facts#* * * }" = "$(sum_of "$path") " ] || return 1
      found=0
    done
    return $found
  } <"$stamp"
}
# put FROM TO [link]: the same content stays the same file, for the programs that run it
put() {
  sum=$(sum_of "$1")
  if [ -L "$2" ] || [ ! -f "$2" ] || [ "$(sum_of "$2")" != "$sum" ]; then
    [ -L "$2" ] || [ ! -d "$2" ] || die "there is a directory in the place of $2"
    tmp=\${2%/*}/.\${2##*/}.caravan
    rm -rf -- "$tmp"
    # a link saves writing a large program twice, but would keep the label that SELinux gave the work directory
    if [ -n "\${3:-}" ] && [ ! -e /sys/fs/selinux/enforce ] && ln -- "$1" "$tmp" 2>/dev/null; then touch -- "$tmp"
    else cp -- "$1" "$tmp"; fi
    own "$tmp"
    mv -f -T -- "$tmp" "$2"
    tmp=
  fi
  own "$2"
  printf '%s %s %s\\n' "$(stat -c '%i %s %.9Y' -- "$2")" "$sum" "$2" >>"$work/stamp"
}
check_sum() {
  sum=$(sum_of "$1")
  [ "$sum" != "$2" ] || return 0
  case $(head -c 256 -- "$1" | tr -d '\\0' | tr 'A-Z\\n' 'a-z ') in
    *'<!doctype html'* | *'<html'*) html=', an HTML page' ;;
    *) html= ;;
  esac
  die "$url does not match its pin: expected sha256 $2, got $sum ($(($(wc -c <"$1"))) bytes$html)"
}`

// A server may not announce the size, so ulimit also limits the file, in blocks of 512 bytes.
// Source: POSIX, ulimit; curl(1), --max-filesize and exit status 63
const getArchive = (want: Installation): string =>
  want.uploaded !== undefined
    ? `archive=${quote(want.uploaded)}\ncheck_sum "$archive" ${want.sha256}`
    : `
archive=$work/archive
command -v curl >/dev/null || die 'curl is not installed on the host: install it first, or let the controller download (by: controller)'
said=$(
  trap '' XFSZ
  ulimit -f ${Math.ceil(want.maxSize / 512)} 2>/dev/null || :
  exec timeout ${want.deadline} curl -q -sS -f -L -g --proto =https,http --retry 2 --connect-timeout 20 \\
    --max-filesize ${want.maxSize} -o "$archive" --url ${quote(want.url)} 2>&1
) || {
  status=$?
  [ $status -ne 124 ] || said='not within ${want.deadline} s'
  [ $status -ne 63 ] && { [ ! -f "$archive" ] || [ "$(wc -c <"$archive")" -lt ${want.maxSize} ]; } ||
    said='it is over ${want.maxSize / 1024 ** 2} MiB'
  die "$url could not be downloaded: $said"
}
[ -f "$archive" ] || : >"$archive"
check_sum "$archive" ${want.sha256}`

// No base system includes unzip, but systems with cloud-init have Python.
const UNPACK: Readonly<Record<Installation['format'], string>> = {
  bare: 'cp -- "$archive" "$work/out/file"',
  tar: `
tar -x -f "$archive" -C "$work/out" --no-same-owner --no-same-permissions || die "$url is not an archive that tar can read"`,
  zip: `
if command -v unzip >/dev/null; then unzip -q -o "$archive" -d "$work/out"
elif command -v bsdtar >/dev/null; then bsdtar -x -f "$archive" -C "$work/out"
elif command -v python3 >/dev/null; then python3 -m zipfile -e "$archive" "$work/out"
else die 'the host cannot unpack zip archives: install unzip first'
fi || die "$url is not a zip archive that can be read"`,
}

// Python's zlib is several times faster than unzip. Python would turn a link into a file, so that is left to the others.
const EXTRACT = `import stat, sys, zipfile
archive = zipfile.ZipFile(sys.argv[1])
member = archive.getinfo(sys.argv[2])
sys.exit(1) if stat.S_ISLNK(member.external_attr >> 16) else archive.extract(member, sys.argv[3])`

const unzipMember = (member: string): string => `
python3 -I -c ${quote(EXTRACT)} "$archive" ${quote(member)} "$work/out" 2>/dev/null || {${UNPACK.zip}
}`

const putUnpacked = ({ format, member, strip }: Installation): string => {
  if (format === 'bare') return 'put "$work/out/file" "$to" link'
  if (member !== undefined)
    return `
file=$work/out/${quote(member)}
if [ -L "$file" ] || [ ! -f "$file" ]; then
  names=$(cd "$work/out" && find . -type f | sed 's,^\\./,,' | sort | head -n 10 | tr '\\n' ' ')
  names=\${names% }
  die "$url holds no file ${member}; it holds \${names:-nothing}"
fi
put "$file" "$to" link`
  return `
odd=$(find "$work/out" ! -type f ! -type d | head -n 1)
[ -z "$odd" ] || die "$url holds something that is not a file: \${odd#"$work/out/"}"
[ -z "$(find "$work/out" -name '*[[:cntrl:]]*')" ] || die "$url holds a file with an impossible name"
(cd "$work/out" && find . -type f | sort) >"$work/list"
while IFS= read -r file; do
  short=\${file#./} left=${strip}
  while [ $left -gt 0 ]; do
    case $short in */*) short=\${short#*/} ;; *) short= ;; esac
    left=$((left - 1))
  done
  [ -n "$short" ] || continue
  case $short in */*) only_root "$to\${short%/*}"; (umask 022; mkdir -p -- "$to\${short%/*}") ;; esac
  put "$work/out/$file" "$to$short"
done <"$work/list"
[ -s "$work/stamp" ] || die "$url holds no file ${strip === 0 ? 'at all' : `below ${strip} directories`}"`
}
