import { checkOptions } from '../../declare/options.ts'
import type { Resource } from '../../declare/resource.ts'
import { SURROUNDINGS, type Surroundings, surrounded } from '../../remote/as-user.ts'
import { quote } from '../../remote/shell.ts'
import type { Secret } from '../../secrets/secret.ts'
import { declarationError } from '../common/declared.ts'
import { file } from '../files/file.ts'
import { service } from './service.ts'

/** Options of `timer`. */
export type TimerOptions = Surroundings &
  Readonly<{
    /** A shell command. Its output goes to the journal. */
    run: string | Secret
    /** When it runs, such as `daily`, `03:00` or `Mon *:0/15`. Source: systemd.time(7), "Calendar Events" */
    at: string
  }>

/** Runs a command on a schedule, and after a boot if it missed one. Source: systemd.timer(5). @throws DeclarationError */
export const timer = (name: string, options: TimerOptions): readonly Resource[] => {
  const resource = `timer ${name}`
  checkOptions(resource, options, { ...SURROUNDINGS, run: 'content!', at: 'text!' })
  if (!/^\w[\w.-]{0,99}$/.test(name))
    throw declarationError(resource, 'its name must be letters, digits, ".", "_" and "-"')
  if (!/^[\w*][\w*:,./~+ -]*$/.test(options.at) || /^(\S+ ){4}\S+$/.test(options.at))
    throw declarationError(
      resource,
      `${JSON.stringify(options.at)} is not a calendar event`,
      "such as '03:00' or 'Mon 18:30'",
    )
  const path = `/etc/systemd/system/${name}`
  const unit = (text: string) => `# Written by Caravan.\n[Unit]\nDescription=${name}\n\n${text}\n`
  const schedule = file(`${path}.timer`, {
    content: unit(`[Timer]\nOnCalendar=${options.at}\nPersistent=true\n\n[Install]\nWantedBy=timers.target`),
    validate: `: "$1"; systemd-analyze calendar ${quote(options.at)}`,
  })
  return [
    file(`${path}.sh`, { content: surrounded(resource, options.run, options) }),
    file(`${path}.service`, { content: unit(`[Service]\nType=oneshot\nExecStart=/bin/sh ${path}.sh`) }),
    schedule,
    service(`${name}.timer`, { enabled: true, running: true, restartOn: [schedule] }),
  ]
}
