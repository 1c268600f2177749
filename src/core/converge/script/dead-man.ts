import { dirname } from 'node:path/posix'
import type { DeadMan } from '../../declare/dead-man.ts'
import type { Resource } from '../../declare/resource.ts'
import { ApplyError, ConnectError } from '../../errors.ts'
import { poll } from '../../local/poll.ts'
import { stretched } from '../../local/slow.ts'
import { FLUSH } from '../../remote/flush.ts'
import { quote } from '../../remote/shell.ts'
import { stretchedOnHost } from '../../remote/time-limits.ts'
import type { Transport } from '../../remote/transport.ts'

const directory = '/run/caravan/dead-man'

/** Seconds that the restore may take before the host counts as lost. */
const RESTORE_SECONDS = 30

type Work = Readonly<{ resource: Resource; have: unknown }>

export const deadManOf = ({ resource, have }: Work): DeadMan | undefined =>
  resource.deadMan ?? resource.type.guards?.deadMan?.(resource.want, have)

/** A switch has a script of its own, and so has the work after it. */
export const isSameSwitch = (first: Work, next: Work): boolean => deadManOf(first) === deadManOf(next)

const secondsOf = ({ within = 60 }: DeadMan): number => stretched(within)

/** Saves the present state and starts the timer that restores it. Source: systemd.timer(5), AccuracySec */
export const arm = (deadMan: DeadMan): string => {
  const stateDirectory = `${directory}/${deadMan.name}`
  const script = `cd "\${0%/*}" || exit 1\n(\n${deadMan.restore}\n)\nstatus=$?\n${forget(deadMan)}\nexit $status\n`
  return `
umask 077
${forget(deadMan)}
mkdir -p ${stateDirectory}
( cd ${stateDirectory}; set -e
${deadMan.save}
)
printf %s ${quote(script)} >${stateDirectory}/.restore
${deadMan.atBoot ? armBoot(deadMan) : ''}
systemd-run --quiet --collect --unit=${unitOf(deadMan)} --on-active=${secondsOf(deadMan)} --timer-property=AccuracySec=1s sh ${stateDirectory}/.restore`
}

const unitOf = ({ name }: DeadMan): string => `caravan-dead-man-${name}`

/** The saved state on disk, the unit that restores it at boot, and the link that enables the unit. */
const bootFilesOf = ({ name }: DeadMan) => {
  const unit = `caravan-unconfirmed-${name}.service`
  return {
    link: `/etc/systemd/system/multi-user.target.wants/${unit}`,
    file: `/etc/systemd/system/${unit}`,
    saved: `/var/lib/caravan/unconfirmed-${name}`,
  }
}

// The timer does not survive a reboot. Without the sync, a power loss could leave empty files to restore.
const armBoot = (deadMan: DeadMan): string => {
  const { link, file, saved } = bootFilesOf(deadMan)
  return `(umask 022; mkdir -p /var/lib/caravan
printf '%s\\n' '[Service]' 'Type=oneshot' 'ExecStart=/bin/sh ${saved}/.restore' >${file})
cp -a ${directory}/${deadMan.name} ${saved}
find ${saved} ${file} -type f -exec sync -d {} +
ln -s ${file} ${link}`
}

/** Removes everything that `arm` wrote. The directory goes last, because the next run waits for it. */
const forget = (deadMan: DeadMan): string =>
  ['rm -rf', ...(deadMan.atBoot ? Object.values(bootFilesOf(deadMan)) : []), `${directory}/${deadMan.name}`].join(' ')

/** Exit status for a change that is active but will not survive a reboot. */
const NOT_KEPT = 78

/** Stops the timer, and runs `last` beside the saved state. */
const disarm = (deadMan: DeadMan, last = ':'): string => `
systemctl stop ${unitOf(deadMan)}.timer 2>/dev/null || :
if [ ! -d ${directory}/${deadMan.name} ] || systemctl is-active -q ${unitOf(deadMan)}.service; then exit 77; fi
trap '${forget(deadMan)}${deadMan.atBoot ? `; sync -d ${dirname(bootFilesOf(deadMan).link)}` : ''}' EXIT
( set -e; cd ${directory}/${deadMan.name}
${last}
${FLUSH}
)
[ $? = 0 ] || exit ${NOT_KEPT}`

/** Runs before a probe: an armed switch means that the host is about to roll back. */
export const waitForDeadMen = `
is_armed() { for armed in ${directory}/* ${directory}/.[!.]*; do [ ! -e "$armed" ] || return 0; done; return 1; }
tries=0
while is_armed && [ $tries -lt ${stretchedOnHost(90)} ]; do sleep 1; tries=$((tries + 1)); done`

/** Arms the switch, makes the change, and confirms it over a new connection. @throws ApplyError once undone */
export const confirmed = async (
  deadMan: DeadMan,
  transport: Transport,
  change: (signal: AbortSignal) => Promise<void>,
): Promise<void> => {
  const began = Date.now()
  const deadline = began + (secondsOf(deadMan) - 5) * 1000
  const cut = new AbortController()
  const timer = setTimeout(() => cut.abort(), deadline - began - 10_000)
  let failed: unknown
  try {
    await change(cut.signal)
  } catch (error) {
    if (!(error instanceof ConnectError)) failed = error
  } finally {
    clearTimeout(timer)
  }
  const script = disarm(deadMan, failed === undefined ? deadMan.keep : deadMan.failed)
  const ended = await poll(deadline, () => transport.run(script, { fresh: true, timeout: 10 }).catch(() => undefined))
  if (failed !== undefined) throw failed
  if (ended?.code === NOT_KEPT)
    throw new ApplyError(`the change works, and the next boot undoes it: ${ended.stderr.slice(-1000).trim()}`)
  if (ended?.code !== 0) throw await undone(deadMan, transport, began)
}

const undone = async (deadMan: DeadMan, transport: Transport, began: number): Promise<ApplyError> => {
  const waited = () => Math.round((Date.now() - began) / 1000)
  const gone = `[ ! -d ${directory}/${deadMan.name} ]`
  const deadline = began + (secondsOf(deadMan) + RESTORE_SECONDS) * 1000
  const back = await poll(deadline, async () => {
    const ended = await transport.run(gone, { fresh: true, timeout: 10 }).catch(() => undefined)
    return ended?.code === 0 ? true : undefined
  })
  if (back)
    return new ApplyError(`the change cut the host off, and was undone by its dead-man switch after ${waited()} s`, {
      hint: `find the cause with --check --diff. It may also be a change before that of ${deadMan.name}, as one of sudo`,
    })
  return new ApplyError(`the change cut the host off, and it did not come back within ${waited()} s`, {
    hint: 'use the console of the machine, or reboot it',
  })
}
