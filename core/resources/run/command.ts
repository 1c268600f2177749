import { dirname } from 'node:path/posix'
import { checkOptions, type OptionsOf, optional, required } from '../../declare/options.ts'
import {
  declare,
  NOT_NEEDED,
  type Resource,
  type ResourceType,
  stamped,
  stampOf,
  Unknown,
} from '../../declare/resource.ts'
import { FIRST_CHANGE } from '../../declare/stamps.ts'
import { DeclarationError } from '../../errors.ts'
import { NO_USER, SURROUNDINGS, type Surroundings, strictScript, surrounded } from '../../remote/as-user.ts'
import { requestsOf } from '../../remote/requests.ts'
import { quote, words } from '../../remote/shell.ts'
import { isSecret, revealed, Secret } from '../../secrets/secret.ts'
import { answersOf } from '../common/answers.ts'
import { checkInputs, checkText, declarationError } from '../common/declared.ts'
import { unexpectedOutput } from '../common/observe.ts'
import { checkSeconds } from '../common/seconds.ts'
import { limited, RUN, together } from '../common/together.ts'
import { pathsOf } from '../systemd/observe.ts'
import { NO_REBOOT, rebootsAtOnce } from './reboots.ts'

const COMMAND_OPTIONS = {
  ...SURROUNDINGS,
  /** Runs it when one of these has changed since it last succeeded. With `unless`, either of them is a reason. */
  on: optional<readonly Resource[]>('list'),
  /** Directories that `run` deletes with their content. They are reported before confirmation. */
  loses: optional('list'),
  /**
   * The only resources that the guard reads. It is checked again after one changes. The list may be empty. Default: all
   * before it in its role, or none without `unless`.
   */
  after: optional<readonly Resource[]>('list'),
  /** A script for bash that ends at its first failed line or stage of a pipe. The process list shows a string. */
  run: required('content'),
  /**
   * The guard, required without `on`. It is a read-only script whose last command succeeds within 10 s when `run` is
   * not needed.
   */
  unless: optional('content'),
  /** The timeout of `run`, in whole seconds. Default: `'600s'`. */
  within: optional('seconds'),
  /**
   * Skips the first run on a host that you take over, if `on` is unchanged since Caravan's first change there.
   * Default: `false`.
   */
  alreadyDone: optional('flag'),
}

/** A command and its guard. */
export type CommandOptions = OptionsOf<typeof COMMAND_OPTIONS> & Surroundings

export type CommandWant = Readonly<{
  run: string | Secret
  unless: string | Secret
  within: number
  reboots?: true
  loses?: readonly string[]
  after?: readonly Resource[]
  on?: readonly Resource[]
}>

/** The exit status of a program whose reader has ended. Source: signal(7) */
const SIGPIPE = 141

export const commandType: ResourceType<CommandWant, boolean> = {
  name: 'command',
  probe: (all) =>
    together(
      all.map(({ want }) => want.unless),
      `${RUN} >/dev/null 2>&1; echo "$1 $?"`,
      ' 124',
    ),
  parse: (output, all) => {
    const statuses = new Map(answersOf('command', output, all).map((line) => parseStatus(line)))
    return all.map((_, index) => holds(statuses.get(index) ?? unexpectedOutput('command', `no ${index}`)))
  },
  diff: ({ after = [], on, reboots }, holds, plan) => {
    if (holds && ![...after, ...(on ?? [])].some((one) => plan.triggersRestart(one))) return []
    if (reboots) throw new DeclarationError(NO_REBOOT.message, { hint: NO_REBOOT.hint })
    return [
      on === undefined
        ? { property: 'guard', from: 'does not hold', to: 'holds, once it was run' }
        : { property: 'state', from: 'not run since its inputs changed', to: 'run' },
    ]
  },
  apply: ({ want: { run, unless, within } }) => `
guard() { ${limited('-k 1 60', unless)}
}
guard >/dev/null 2>&1 && status=0 || status=$?
case $status in
  0) echo '${NOT_NEEDED}'; exit 0 ;;
  124 | 137) echo 'its guard did not end in time, so it was not run'; exit 1 ;;
esac
status=0
run() { ${limited(`-k 10 ${within}`, run)}
}
run || status=$?
[ $status -ne 124 ] || echo 'it did not end within ${within} s'
[ $status -ne ${SIGPIPE} ] || echo 'a pipe was closed early, as by head: if that is intended, write { PROGRAM || :; } | head'
exit $status`,
  sensitive: ({ run, unless }) => isSecret(run) || isSecret(unless),
  paths: { loses: (_, { loses = [] }) => loses },
  restarts: { inputs: stamped },
  order: { asksProgram: true, rechecks: ({ after }) => after === undefined },
  batches: { requests: (_, { unless }) => requestsOf(unless) },
}

/** Runs a command when its guard fails or its inputs changed. Afterwards the guard must succeed. @throws DeclarationError */
export const command = (name: string, options: CommandOptions): Resource<CommandWant> => {
  const resource = `command ${name}`
  checkOptions(resource, options, COMMAND_OPTIONS)
  const { within = '600s', loses, on, after = options.unless === undefined ? [] : undefined } = options
  checkText(resource, 'its name', name)
  if (checkText(resource, 'run', revealed(options.run) as string).trim() === '')
    throw declarationError(resource, 'there is nothing to run')
  if (options.unless === undefined && !on?.length)
    throw declarationError(
      resource,
      'the option "unless" is missing',
      'say when it is not needed, or list "on" what it runs',
    )
  if (options.alreadyDone && !on?.length) throw declarationError(resource, '"alreadyDone" requires "on"')
  const guard = checkText(resource, 'unless', (revealed(options.unless) as string | undefined) ?? 'none').trim()
  if (/^(|true|:|false|exit( \d+)?)$/.test(guard))
    throw declarationError(resource, 'its guard always has the same result', 'check for the effect of the command')
  checkInputs(resource, on ?? [])
  const reboots = rebootsAtOnce(revealed(options.run) as string)
  const run = reboots
    ? `echo ${quote(`${NO_REBOOT.message}: ${NO_REBOOT.hint}`)}; exit 1`
    : strictScript(resource, options.run, options)
  const unless = options.unless === undefined ? ':' : surrounded(resource, options.unless, options)
  return declare(commandType, name, {
    ...(on === undefined ? { run, unless } : { ...following(name, on, run, unless, options.alreadyDone), on }),
    within: checkSeconds(resource, 'within', within),
    ...(reboots && { reboots }),
    ...(loses !== undefined && { loses }),
    ...(after !== undefined && { after }),
  })
}

/** A record on the host holds the state of the inputs at the last success, so a run that is cut off loses nothing. */
const following = (
  name: string,
  on: readonly Resource[],
  run: string | Secret,
  unless: string | Secret,
  alreadyDone = false,
) => {
  const record = `${stampOf(name)}.ran`
  const isRecorded = `[ "$now" = "$(cat ${record} 2>/dev/null)" ]`
  const isTakenOver = `{ [ ! -e ${record} ] && ${areUntouched(pathsOf(on))}; }`
  const now = `now=$(stat -c '%N %a %u %g %s %.9Y' -- ${words(pathsOf(on))} 2>/dev/null | sha256sum)`
  const around = (before: string, script: string | Secret, rest = '') => {
    const text = `${now}\n${before}\n(\n${revealed(script)}\n)${rest}`
    return isSecret(script) ? Secret.of(script.name, text, [script]) : text
  }
  return {
    unless: around(`${isRecorded} || ${alreadyDone ? isTakenOver : 'false'} || exit 1`, unless),
    run: around('', run, `\nstatus=$?; [ $status != 0 ] || echo "$now" >${record} || exit; exit $status`),
  }
}

/** A command that succeeds if all these paths were last changed before Caravan's first change of the host. */
const areUntouched = (paths: readonly string[]): string => {
  const timesOf = (all: readonly string[]) => `find ${words(all)} -maxdepth 0 -printf '%C@ %p\\n' 2>/dev/null`
  // a deleted path has no time, and a stamp is missing until its first change
  const exist = paths.flatMap((path) =>
    path.startsWith(`${dirname(FIRST_CHANGE)}/`) ? [] : `[ -e ${quote(path)} ] && `,
  )
  const newest = `$(${timesOf([FIRST_CHANGE, ...paths])} | sort -sn | tail -n 1)`
  return `{ [ ! -e ${FIRST_CHANGE} ] || { ${exist.join('')}[ "${newest}" = "$(${timesOf([FIRST_CHANGE])})" ]; }; }`
}

const parseStatus = (line: string): readonly [number, number] => {
  const [, index, status] = /^(\d+) (\d{1,3})$/.exec(line) ?? unexpectedOutput('command', line)
  return [Number(index), Number(status)]
}

// Source: timeout(1): 124 it timed out, 125 timeout itself failed, 137 it had to be killed; sh(1): 127 not found
const holds = (status: number): boolean | Unknown => {
  if (status === NO_USER) return new Unknown('its user does not exist')
  if (status === 127) return new Unknown('its guard needs a program that is not installed')
  return [124, 125, 137].includes(status) ? new Unknown('its guard did not end in time') : status === 0
}
