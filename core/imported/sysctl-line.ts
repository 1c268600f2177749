/** Source: the module ansible.posix.sysctl */
import type { Resource } from '../declare/resource.ts'
import { literally } from '../resources/files/edit.ts'
import { line } from '../resources/files/line.ts'
import { command } from '../resources/run/command.ts'
import { sh } from './scripts.ts'

/** Without `value`, the line is removed. */
type Options = Readonly<{ value?: string; file?: string; onlyAtBoot?: boolean }>

/** A kernel setting as a line of a shared file. Default: /etc/sysctl.conf. */
export const sysctlLine = (key: string, options: Options = {}): readonly Resource[] => {
  const { file = '/etc/sysctl.conf', onlyAtBoot } = options
  const match = new RegExp(`^\\s*${literally(key)}\\s*=`)
  if (options.value === undefined) return [line(file, { match, absent: true })]
  const value = options.value
    .trim()
    .replace(/^(y|yes|on|true|t)$/i, '1')
    .replace(/^(n|no|off|false|f)$/i, '0')
  const saved = line(file, { match, line: `${key}=${value}`, occurrence: 'all', create: true })
  const unless = sh`[ "$(sysctl -n ${key} | xargs)" = ${value.split(/\s+/).join(' ')} ]`
  return onlyAtBoot
    ? [saved]
    : [saved, command(`sysctl ${key}`, { run: sh`sysctl -w ${key}=${value}`, unless, after: [] })]
}
