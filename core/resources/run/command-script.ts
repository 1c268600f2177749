/**
 * A command has up to four records on its host. `.due` exists from its start to its success. `.ran` has the state of
 * its inputs at the last success, and `.script` the digest of the script that ran. In the shell `sh`, a failure renames
 * `.due` to `.failed`, because scripts for 0.1.0 rely on their guard to run only once.
 */
import { hash } from 'node:crypto'
import { NOT_NEEDED, type Resource } from '../../declare/resource.ts'
import type { Shell } from '../../local/project-shell.ts'
import type { Surroundings } from '../../remote/as-user.ts'
import { FLUSH } from '../../remote/flush.ts'
import { unseenShell, words } from '../../remote/shell.ts'
import { inShell, JOIN_REASON } from '../../remote/strict-shell.ts'
import { isSecret, revealed, type Secret } from '../../secrets/secret.ts'
import { limited } from '../common/together.ts'
import { pathsOf } from '../systemd/observe.ts'

export type CommandWant = Readonly<{
  /** The script as it was declared. `launch` has its shell and its surroundings. */
  run: string | Secret
  launch: Surroundings & Readonly<{ shell: Shell }>
  /** A command for `sh`, which also compares the record of `on`. */
  unless: string | Secret
  /** The path of its records, without their extensions. */
  records: string
  name: string
  within: number
  reboots?: true
  loses?: readonly string[]
  after?: readonly Resource[]
  on?: readonly Resource[]
}>

/** A secret script has no digest, because a weak secret could be guessed from it. */
export const digestOf = (run: string | Secret): string => (isSecret(run) ? 'secret' : hash('sha256', run.trim()))

/** `last_run INDEX RECORDS DIGEST` prints a line of `LAST_RUNS`, or nothing. It starts no program. */
export const LAST_RUN = `last_run() {
  if [ -e "$2.due" ]; then
    echo "unfinished $1"
  elif [ -e "$2.failed" ]; then
    echo "failed $1"
  elif [ -r "$2.script" ] && read -r digest <"$2.script" && [ "$digest" != "$3" ]; then
    echo "edited $1"
  fi
}`

export const LAST_RUNS = /^(unfinished|failed|edited) (\d+)$/gm

/** A shell expansion of the state of these inputs. */
export const stateOf = (on: readonly Resource[]): string =>
  `$(stat -c '%N %a %u %g %s %.9Y' -- ${words(pathsOf(on))} 2>/dev/null | sha256sum)`

// A full disk must not stop the command that would free it, so only the record of the inputs has to be written.
// Source: timeout(1) for 124 and 137
const STEPS = `
end_if_not_needed() {
  guard >/dev/null 2>&1 && status=0 || status=$?
  case $status in
    0) echo '${NOT_NEEDED}'; exit 0 ;;
    124 | 137) echo 'its guard did not end in time, so it was not run'; exit 1 ;;
  esac
}
mark_due() {
  { true >"$records.due" && sync -- "$records.due" "\${records%/*}"; } 2>/dev/null || :
}
clear_due() {
  [ ! -e "$records.due" ] || { rm -f -- "$records.due" && sync -- "\${records%/*}"; }
}
record_success() {
  ${FLUSH}
  if [ -n "$inputs" ]; then
    echo "$inputs" >"$records.ran"
    sync -- "$records.ran"
  fi
  { echo "$1" >"$records.script"; } 2>/dev/null || :
  clear_due
}
# A guard that still fails keeps the command due by itself, until somebody does the work by hand.
record_failure() {
  guard >/dev/null 2>&1 && verdict=0 || verdict=$?
  case $verdict in 0 | 124 | 137) ;; *) clear_due ;; esac
}
leave_to_guard() {
  [ ! -e "$records.due" ] || { mv -f -- "$records.due" "$records.failed" && sync -- "\${records%/*}"; }
}
# The last line is the reason of a failure, and that must not be the hint.
report_silence() {
  [ ! -f /dev/stderr ] || [ "$(tail -n 2 /dev/stderr)" != "$hint" ] || echo 'it failed and printed nothing'
}
${JOIN_REASON}`

/** The apply fragment. `isUnfinished`: the plan found that the last run did not succeed. */
export const applyCommand = (want: CommandWant, isUnfinished: boolean): string => {
  const { name, run, launch, unless, within, records, on, reboots } = want
  const script = inShell(`command ${name}`, run, { ...launch, kind: 'command', report: 'text' })
  const limits = `-k 10 ${within}`
  // only `sh -c` parses a script line by line
  const start =
    launch.shell === 'sh' ? limited(limits, script) : `timeout ${limits} ${unseenShell(revealed(script) as string)}`
  // a reboot cuts the script off, so a mark would repeat it in every run. Only a plain failure is marked then.
  const begin = reboots ? 'clear_due' : 'mark_due'
  return `${STEPS}
guard() { timeout -k 1 60 ${unseenShell(revealed(unless) as string)}
}
run() { ${start}
} </dev/null
records=${records} was_due=
${isUnfinished ? '[ ! -e "$records.due" ] || was_due=yes' : ''}
[ -n "$was_due" ] || end_if_not_needed
hint="if you have finished this command by hand, delete $records.due on the host"
[ -z "$was_due" ] || printf '%s\\n\\n' "$hint"
[ ! -e "$records.failed" ] || rm -f -- "$records.failed"
inputs=${on === undefined ? '' : stateOf(on)}
${begin}
run && status=0 || status=$?
if [ "$status" = 0 ]; then record_success ${digestOf(run)}; exit 0; fi
${reboots ? '[ "$status" -ge 124 ] || mark_due' : ''}
record_failure
${launch.shell === 'sh' ? 'leave_to_guard' : ''}
[ -z "$was_due" ] || report_silence
join_reason
[ "$status" != 124 ] || echo 'it did not end within ${within} s'
exit "$status"`
}
