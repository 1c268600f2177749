import { checkOptions } from '../../declare/options.ts'
import type { Resource } from '../../declare/resource.ts'
import { SURROUNDINGS, type Surroundings, strictScript } from '../../remote/as-user.ts'
import { quote } from '../../remote/shell.ts'
import type { Secret } from '../../secrets/secret.ts'
import { declarationError } from '../common/declared.ts'
import { file } from '../files/file.ts'
import { service } from './service.ts'
import { failIfTaken, HEADER, timerName, UNITS } from './timer-name.ts'

/** Options of `timer`. */
export type TimerOptions = Surroundings &
  Readonly<{
    /** A shell command, which ends at its first failure. Its output goes to the journal. */
    run: string | Secret
    /** When it runs, such as `daily`, `03:00` or `Mon *:0/15`. Source: systemd.time(7), "Calendar Events" */
    at: string
    /** True: removes the timer, its service and its script. A running job is not stopped. Default false. */
    absent?: boolean
  }>

type AbsentTimer = Partial<TimerOptions> & Readonly<{ absent: true }>

/** Runs a command on a schedule, and after a boot if it missed one. Source: systemd.timer(5). @throws DeclarationError */
export const timer = (name: string, options: TimerOptions | AbsentTimer): readonly Resource[] => {
  const resource = `timer ${name}`
  const required = options?.absent ? '' : '!'
  checkOptions<Partial<TimerOptions> | AbsentTimer>(resource, options, {
    ...SURROUNDINGS,
    run: `content${required}`,
    at: `text${required}`,
    absent: 'flag',
  })
  if (!/^\w[\w.-]{0,99}$/.test(name))
    throw declarationError(resource, 'its name must be letters, digits, ".", "_" and "-"')
  if (options.absent) return [timerName(name, { absent: true })]
  if (!/^[\w*][\w*:,./~+ -]*$/.test(options.at) || /^(\S+ ){4}\S+$/.test(options.at))
    throw declarationError(
      resource,
      `${JSON.stringify(options.at)} is not a calendar event`,
      "such as '03:00' or 'Mon 18:30'",
    )
  const path = `${UNITS}/${name}`
  const unit = (text: string) => `${HEADER}\n[Unit]\nDescription=${name}\n\n${text}\n`
  const schedule = file(`${path}.timer`, {
    content: unit(`[Timer]\nOnCalendar=${options.at}\nPersistent=true\n\n[Install]\nWantedBy=timers.target`),
    validate: `: "$1"; systemd-analyze calendar ${quote(options.at)}`,
  })
  // an earlier package of the same run may bring a unit with this name
  const validate = `: "$1"\n${failIfTaken(name)}`
  return [
    file(`${path}.sh`, { content: strictScript(resource, options.run, options), validate }),
    file(`${path}.service`, { content: unit(`[Service]\nType=oneshot\nExecStart=/bin/sh ${path}.sh`), validate }),
    schedule,
    service(`${name}.timer`, { enabled: true, running: true, restartOn: [schedule] }),
    timerName(name, { absent: false }),
  ]
}
