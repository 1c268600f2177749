/** Packages that come from a `.deb` file. Source: dpkg-deb(1); apt-get(8), install */

import { readFileSync } from 'node:fs'
import { type OptionsOf, optional } from '../../declare/options.ts'
import { sourcePath } from '../../local/project.ts'
import { quote, words } from '../../remote/shell.ts'
import { checkUrl } from '../artifact/declared.ts'
import { checkPath, declarationError, nameOf, refuseVault, unreadableSource } from '../common/declared.ts'
import { sha256Of } from '../common/observe.ts'

export const DEB = {
  /** A `.deb` file on the controller, relative to the project. Set at most one of `source`, `url` and `path`. */
  source: optional('text'),
  /** A `.deb` file that the host downloads with curl, within 30 minutes. It needs `sha256`. */
  url: optional('text'),
  /** A `.deb` file on the host. It needs `sha256` if a user other than root can change it. */
  path: optional('text'),
  /** The hex checksum of the `.deb` file. */
  sha256: optional('text'),
}

export type DebOptions = OptionsOf<typeof DEB>

/** Undefined: the package comes from a repository. @throws DeclarationError */
export const debOf = (resource: string, { source, url, path, sha256 }: DebOptions): DebOptions | undefined => {
  const places = [source, url, path].filter((place) => place !== undefined)
  if (places.length === 0 && sha256 === undefined) return undefined
  if (places.length !== 1) throw declarationError(resource, 'a .deb file needs exactly one of source, url and path')
  if ((url !== undefined || sha256 !== undefined) && !/^[0-9a-f]{64}$/i.test(sha256 ?? ''))
    throw declarationError(resource, 'it needs a sha256 of 64 hexadecimal digits')
  const sum = sha256 === undefined ? {} : { sha256: sha256.toLowerCase() }
  if (path !== undefined) return { path: checkPath('package', path), ...sum }
  if (source !== undefined) return { source: sourcePath(source), sha256: sumOf(resource, sourcePath(source)), ...sum }
  checkUrl(resource, url as string)
  return { url: url as string, ...sum }
}

// All hosts declare the same file.
const sums = new Map<string, string>()

const sumOf = (resource: string, source: string): string => {
  if (!sums.has(source)) {
    const content = readSource(resource, source)
    refuseVault(resource, source, content)
    sums.set(source, sha256Of(content))
  }
  return sums.get(source) as string
}

const readSource = (resource: string, source: string): Buffer => {
  try {
    return readFileSync(source)
  } catch (error) {
    throw unreadableSource(resource, error)
  }
}

export const fileNameOf = ({ source, url, path }: DebOptions): string =>
  nameOf(source ?? path ?? new URL(url ?? '').pathname)

/** Has a file for each package, with the sha256 and the version of its last `.deb`. That saves the probe a download. */
const DEBS = '/var/lib/caravan/debs'

/** Prints `deb|NAME|VERSION` with the file's version if that is known, or with `-` if `path` is missing. */
export const probeDeb = (name: string, { path, sha256 }: DebOptions): string =>
  [
    ...(path === undefined ? [] : [`[ -f ${quote(path)} ] || echo 'deb|${name}|-'`]),
    sha256 === undefined
      ? `[ ! -f ${quote(path ?? '')} ] || timeout 30 dpkg-deb -f ${quote(path ?? '')} Version 2>/dev/null | sed -n '1s/^/deb|${name}|/p'`
      : `[ ! -f ${DEBS}/${name} ] || sed -n 's/^${sha256} /deb|${name}|/p' ${DEBS}/${name}`,
  ].join('\n')

// `stage NAME SHA256 VERSION` checks the copy, and adds it to `files` unless its version is installed.
const STAGE = `
stage() {
  deb=$staged/$1.deb
  sum=$(sha256sum <"$deb" | cut -c 1-64)
  [ "\${2:-$sum}" = "$sum" ] || { echo "the sha256 of the file of $1 is $sum, not $2"; exit 1; }
  package=$(dpkg-deb -f "$deb" Package) || { echo "the file of $1 is not a Debian package"; exit 1; }
  version=$(dpkg-deb -f "$deb" Version)
  [ "$package" = "\${1%:*}" ] || { echo "the file of $1 has the package $package: declare that name"; exit 1; }
  case $version in $3) ;; *) echo "the file of $1 has the version $version, not $3"; exit 1 ;; esac
  echo "$sum $version" >"${DEBS}/$1"
  [ "$(dpkg-query -W -f='\${db:Status-Status} \${db:Status-Eflag} \${Version}' "$1" 2>/dev/null)" != "installed ok $version" ] || return 0
  files="$files $deb" file_packages="$file_packages $1"
}
only_roots() {
  [ -f "$1" ] || { echo "there is no file $1"; exit 1; }
  case $(others "$1") in - | sticky\\ * | missing\\ *) [ -z "$(find "$1" -maxdepth 0 \\( ! -uid 0 -o -perm /022 \\))" ] && return ;; esac
  echo "a user other than root can change $1: declare its sha256"
  exit 1
}
staged=${DEBS}/.staged
rm -rf "$staged"
trap 'rm -rf "$staged"' EXIT
(umask 022; mkdir -p "$staged")`

/** `isOptional`: the package is installed, so its file on the host may be missing. */
type Deb = Readonly<{ name: string; deb: DebOptions; version: string | undefined; isOptional: boolean }>
type Upload = (content: Uint8Array) => Promise<string>

// Source: curl(1)
const fetching = async (
  { source, url, path = '', sha256 }: DebOptions,
  to: string,
  upload: Upload,
): Promise<string> => {
  if (source !== undefined) return `cat -- ${quote(await upload(readFileSync(source)))} >${to}`
  if (url === undefined)
    return `${sha256 === undefined ? `only_roots ${quote(path)}\n` : ''}cat -- ${quote(path)} >${to}`
  return `command -v curl >/dev/null || { echo 'a download needs the package curl on the host'; exit 1; }
timeout 1800 curl -q -sS -f -L -g --proto =https,http --retry 2 --connect-timeout 20 -o ${to} --url ${quote(url)}`
}

/** A fragment that fetches and checks the files, and sets `files` and `file_packages` for `aptFragment`. */
export const stageDebs = async (debs: readonly Deb[], upload: Upload): Promise<string> => {
  const steps = [STAGE]
  for (const { name, deb, version = '*', isOptional } of debs) {
    const step = `${await fetching(deb, `"$staged/${name}.deb"`, upload)}\nstage ${words([name, deb.sha256 ?? '', version])}`
    steps.push(isOptional ? `if [ -f ${quote(deb.path ?? '')} ]; then\n${step}\nfi` : step)
  }
  return steps.join('\n')
}
