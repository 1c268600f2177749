import { escapeField, quote } from '../../remote/shell.ts'
import { failWith } from '../common/replace.ts'
import { editScript, literally } from '../files/edit.ts'
import { fstabLine } from './mounts.ts'

export const FSTAB = '/etc/fstab'

export type MountWork = Readonly<{
  fields: readonly string[]
  write: boolean
  /** See `remountOptions`. */
  remount: Readonly<{ all: string; flags: string }> | undefined
}>

/** Whether to mount now. `noauto` mounts only on request. */
export const isNow = ([, , , options = '']: readonly string[]): boolean => !options.split(',').includes('noauto')

/** `hindrance PATH now|later` sets `why` to the reason that nothing can be mounted at the path. */
export const HINDRANCE = `
hindrance() {
  why=
  real=$(realpath -m -- "$1"; echo .)
  # the kernel knows real paths alone
  if [ "\${real%?.}" != "$1" ]; then why='its path leads through a symbolic link: write the real path'
  elif [ "$2" = later ] || [ ! -d "$1" ] || mountpoint -q -- "$1" || [ -z "$(ls -A -- "$1")" ]; then :
  else why='the directory is not empty, and mounting would hide what is in it: move that away'
  fi
}`

/** Mounts first and writes the fstab line afterwards, because a broken line would stop the next boot. */
export const mountScript = ({ fields, write, remount }: MountWork): string => {
  const [source = '', path = '', fsType = '', options = ''] = fields
  return `
${HINDRANCE}
[ ! -L ${FSTAB} ] || only_root ${FSTAB}
source=${quote(source)} where=${quote(path)}
hindrance "$where" ${isNow(fields) ? 'now' : 'later'}
[ -z "$why" ] || { printf '%s\\n' "$why" >&2; exit 1; }
[ ! -e "$where" ] || [ -d "$where" ] || ${failWith('the existing path is not a directory')}
is_mounted() { mountpoint -q -- "$where"; }
${isNow(fields) ? mountNow(fsType, options) : ''}
${remount === undefined ? '' : remountNow(fsType, remount)}
${write ? writeLine(escapeField(path), fstabLine(fields)) : ''}`
}

// Options that a disk's file system cannot change while mounted take effect at its next mount.
const remountNow = (fsType: string, { all, flags }: NonNullable<MountWork['remount']>): string => {
  const tries = fsType === 'tmpfs' || all === flags ? [all] : [all, flags]
  return `if is_mounted; then ${tries.map((options) => `timeout 60 mount -o ${quote(options)} -- "$where"`).join(' || ')}; fi`
}

// With nofail mount(8) succeeds when the device does not exist.
const mountNow = (fsType: string, options: string): string => `
if ! is_mounted; then
  [ -e "$where" ] || (umask 022; mkdir -p -- "$where")
  if ! timeout 60 mount -t ${quote(fsType)} -o ${quote(options)} -- "$source" "$where" || ! is_mounted; then
    case $source in
      /*) [ -e "$source" ] || { printf '%s does not exist\\n' "$source" >&2; exit 1; } ;;
    esac
    [ ! -b "$source" ] || printf 'it holds: %s\\n' "$(timeout 10 blkid -o export -- "$source" | tr '\\n' ' ')" >&2
    printf '%s cannot be mounted as ${fsType} (nothing is formatted from here)\\n' "$source" >&2
    exit 1
  fi
fi`

// Locates the line on the host at apply time, because another mount may have changed the file since the probe.
const writeLine = (target: string, line: string): string => {
  const ranges = `find_lines ${quote(`^[ \\t]*[^#\\s]\\S*[ \\t]+${literally(target)}/*([ \\t]|$)`)}; set -- $found
[ $# -le 1 ] || ${failWith('/etc/fstab has two lines for it: remove one by hand')}
echo "\${1:-0} \${1:-0}"`
  return `(${editScript(FSTAB, { lines: `printf '%s\\n' ${quote(line)}`, ranges, create: '0644' })}
)
# systemd makes its units from this file
[ ! -d /run/systemd/system ] || timeout 60 systemctl daemon-reload`
}
