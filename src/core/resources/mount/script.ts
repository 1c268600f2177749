import { hostFunctions, sequence } from '../../local/host-script.ts'
import { escapeField } from '../../remote/shell.ts'
import { type EditOptions, editScript, literally } from '../files/edit.ts'
import { searchFor } from '../files/searches.ts'
import { oneLine, placeOf, splicing } from '../files/splice.ts'
import { fstabLine } from './mounts.ts'

const sh = hostFunctions('resources/mount/mount.sh')

export const FSTAB = '/etc/fstab'

export type MountWork = Readonly<{
  fields: readonly string[]
  write: boolean
  /** See `remountOptions`. */
  remount: Readonly<{ all: string; flags: string }> | undefined
}>

/** Whether to mount now. `noauto` mounts only on request. */
export const isNow = ([, , , options = '']: readonly string[]): boolean => !options.split(',').includes('noauto')

/** Mounts first and writes the fstab line afterwards, because a broken line would stop the next boot. */
export const mountScript = ({ fields, write, remount }: MountWork): string => {
  const [source = '', path = '', fsType = '', options = ''] = fields
  return sequence(
    `[ ! -L ${FSTAB} ] || only_root ${FSTAB}`,
    sh.call('require_mount_point', path, isNow(fields)),
    isNow(fields) ? sh.call('mount_now', source, path, fsType, options) : '',
    remount === undefined ? '' : sh.call('remount_now', path, ...remountTries(fsType, remount)),
    write ? lineScript(fields) : '',
  )
}

// Options that a disk's file system cannot change while mounted take effect at its next mount.
const remountTries = (fsType: string, { all, flags }: NonNullable<MountWork['remount']>): readonly string[] =>
  fsType === 'tmpfs' || all === flags ? [all] : [all, flags]

/** For `grep -P`. */
const patternOf = (path: string): string => `^[ \\t]*[^#\\s]\\S*[ \\t]+${literally(escapeField(path))}/*([ \\t]|$)`

const editFstab = (step: string, options: EditOptions): string => `(${editScript(FSTAB, step, options)}
)
# systemd makes its units from this file
[ ! -d /run/systemd/system ] || timeout 60 systemctl daemon-reload`

// Locates the line on the host at apply time, because another mount may have changed the file since the probe.
export const lineScript = (fields: readonly string[]): string => {
  const pattern = patternOf(fields[1] ?? '')
  const step = sequence(
    sh.call('refuse_repeated_mount', pattern),
    splicing([
      {
        kind: 'line',
        lines: oneLine(fstabLine(fields)),
        words: [searchFor(pattern), searchFor(pattern), 'last', ...placeOf('last')],
      },
    ]),
  )
  return editFstab(step, { onlyRemoves: false, create: '0644' })
}

export const removalScript = (path: string): string =>
  sequence(
    `[ ! -L ${FSTAB} ] || only_root ${FSTAB}`,
    editFstab(splicing([{ kind: 'remove', words: [searchFor(patternOf(path))] }]), { onlyRemoves: true }),
  )
