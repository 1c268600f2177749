import { quote } from '../../remote/shell.ts'
import { nameOf } from '../common/declared.ts'
import { type Present, parseStat, unexpectedOutput } from '../common/observe.ts'
import { STAMPS } from './script.ts'

/** An installed file, compared with its stamp. */
export type Installed = Readonly<{
  path: string
  /** Inode, size and modification time are unchanged. So is the content, if it was hashed. */
  same: boolean
  /** Undefined: the path is no longer a regular file. */
  state: Present | undefined
}>

/** The state of an artifact on a host. */
export type Stamp = Readonly<{
  /** The first line of the stamp. Undefined: there is no stamp. */
  header: string | undefined
  url: string
  files: readonly Installed[]
  /** Without a stamp: whether the destination exists. */
  present: boolean
}>

/** A stamp to check. `hash`: also hash the files. */
export type StampLook = Readonly<{ name: string; to: string; hash: boolean }>

/** Compares files with their stamps by one stat each, as git does. A stamp over 100 kB is not ours. */
export const lookAtStamps = (all: readonly StampLook[]): string => `
large=$(find ${STAMPS}/ -maxdepth 1 -type f -size +100000c -printf '/%f/' 2>/dev/null) || :
look() {
  stamp=${STAMPS}/$1 hash=$3
  if [ -L "$stamp" ] || [ ! -f "$stamp" ] || [ "\${large#*"/$1/"}" != "$large" ]; then
    if [ -e "$2" ] || [ -L "$2" ]; then echo present; else echo absent; fi
    return
  fi
  echo stamp
  set --
  while IFS= read -r line; do
    path=/\${line#*/}
    case $line in
      [0-9]*/*)
        mark=-
        if [ ! -L "$path" ] && [ -f "$path" ]; then mark=+; set -- "$@" "$path"; fi
        printf '%s %s\\n' $mark "$line"
        ;;
      *) printf '= %s\\n' "$line" ;;
    esac
  done <"$stamp"
  [ $# -gt 0 ] || return 0
  stat -c '%f:%u:%g:%s:%U:%G %i %s %.9Y' -- "$@"
  [ $hash = 0 ] || timeout 300 sha256sum -- "$@"
}
${all.map(({ name, to, hash }) => `look ${name} ${quote(to)} ${hash ? 1 : 0}\necho end`).join('\n')}`

/** A read-only fragment that prints the name and URL of each installed artifact, one per line. */
export const releasesThere = (names: readonly string[]): string => `
for name in ${names.map(quote).join(' ')}; do
  [ ! -f "${STAMPS}/$name" ] || printf '%s %s\\n' "$name" "$(sed -n 2p "${STAMPS}/$name")"
done`

/** Parses the output of `releasesThere`: artifact → the version in its archive's name. */
export const releasesToldBy = (output: string): ReadonlyMap<string, string> =>
  new Map(
    output.split('\n').flatMap((line) => {
      const [name = '', url = ''] = line.split(' ')
      const version = versionIn(url)
      return version === undefined ? [] : [[name, version]]
    }),
  )

/** `https://…/nomad_1.10.5_linux_amd64.zip` → `1.10.5`. */
export const versionIn = (url: string): string | undefined => /\d+\.\d+\.\d+/.exec(nameOf(url))?.[0]

export const parseStamps = (type: string, output: string, all: readonly StampLook[]): readonly Stamp[] => {
  const lines = output.split('\n')
  const stamps = all.map(({ hash }) => {
    const end = lines.indexOf('end')
    return parseStamp(type, end < 0 ? [] : lines.splice(0, end + 1).slice(0, -1), hash)
  })
  return lines.join() === '' ? stamps : unexpectedOutput(type, 'more output follows its end')
}

const parseStamp = (type: string, lines: readonly string[], hash: boolean): Stamp => {
  const [kind] = lines
  if (kind === 'absent' || kind === 'present')
    return { header: undefined, url: '', files: [], present: kind === 'present' }
  if (kind !== 'stamp') return unexpectedOutput(type, kind ?? 'it ends too early')
  const [header, url = ''] = lines.filter((line) => line.startsWith('= ')).map((line) => line.slice(2))
  const known = lines.filter((line) => /^[+-] /.test(line))
  const there = known.filter((line) => line.startsWith('+'))
  const rest = lines.slice(lines.findLastIndex((line) => /^([=+-] |stamp$)/.test(line)) + 1)
  if (rest.length !== there.length * (hash ? 2 : 1)) return unexpectedOutput(type, `${rest.length} lines about files`)
  const files = known.map((line) => {
    const index = there.indexOf(line)
    return parseFile(
      type,
      line.slice(2),
      index < 0 ? undefined : rest[index],
      hash ? rest[there.length + index] : undefined,
    )
  })
  return { header, url, files, present: true }
}

const parseFile = (type: string, line: string, stat: string | undefined, hash: string | undefined): Installed => {
  const [, facts, sha256, path] = /^(\d+ \d+ [\d.]+) ([0-9a-f]{64}) (\/.*)$/.exec(line) ?? []
  if (path === undefined) return { path: line, same: false, state: undefined }
  if (stat === undefined) return { path, same: false, state: undefined }
  const [own = '', ...now] = stat.split(' ')
  // sha256sum puts a backslash before the checksum if it escapes the name
  const content = hash === undefined || hash.replace(/^\\/, '').slice(0, 64) === sha256
  return { path, same: now.join(' ') === facts && content, state: parseStat(type, own) }
}
