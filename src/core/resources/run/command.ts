import { isDeepStrictEqual } from 'node:util'
import { factory } from '../../declare/mistakes.ts'
import { checkOptions, type OptionsOf, optional, required } from '../../declare/options.ts'
import {
  type Change,
  declare,
  type Resource,
  type ResourceType,
  stamped,
  stampOf,
  Unknown,
  type Warning,
} from '../../declare/resource.ts'
import { directoriesOf } from '../../declare/stamps.ts'
import { sequence } from '../../local/host-script.ts'
import { checkEnvironment, NO_USER } from '../../remote/as-user.ts'
import { needsBash } from '../../remote/bashisms.ts'
import { requestsOf } from '../../remote/requests.ts'
import { chooseShell, inShell, SCRIPT_OPTIONS, type ScriptOptions } from '../../remote/strict-shell.ts'
import { isSecret, revealed, type Secret, secretsIn } from '../../secrets/secret.ts'
import { isInCaravan } from '../../text/call-site.ts'
import { answersOf } from '../common/answers.ts'
import { checkInputs, checkText, declarationError } from '../common/declared.ts'
import { unexpectedOutput } from '../common/observe.ts'
import { checkSeconds } from '../common/seconds.ts'
import { declaredBy, RUN, together } from '../common/together.ts'
import { applyCommand, type CommandWant, following, LAST_RUNS, printLastRun } from './command-script.ts'
import { commandSteps } from './command-steps.ts'
import { REBOOT_WARNING, rebootsAtOnce } from './reboots.ts'

const COMMAND_OPTIONS = {
  ...SCRIPT_OPTIONS,
  /** Runs it when one of these has changed since it last succeeded. With `unless`, either of them is a reason. */
  on: optional<readonly Resource[]>('list'),
  /** Directories that `run` deletes with their content. They are reported before confirmation. */
  loses: optional('list'),
  /**
   * The only resources that the guard reads. It is checked again after one changes. The list may be empty. Default: all
   * before it in its role, or none without `unless`.
   */
  after: optional<readonly Resource[]>('list'),
  /** The script. In the strict shell, a failed command or stage of a pipe ends it. The plan shows it, unless it is a secret. */
  run: required('content'),
  /**
   * The guard, required without `on`. It is a read-only script in the language of `run`, whose last command succeeds
   * within 10 s when `run` is not needed.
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
export type CommandOptions = OptionsOf<typeof COMMAND_OPTIONS> & ScriptOptions

/**
 * Whether the guard holds. `unfinished`: the last run failed or was cut off, so the guard does not count. `edited`: it
 * holds, but another script ran last. `failed`: it holds, but the last run in the shell `sh` failed.
 */
export type CommandHave = boolean | 'unfinished' | 'edited' | 'failed'

export const commandType: ResourceType<CommandWant, CommandHave> = {
  name: 'command',
  effect: 'data',
  probe: (all) =>
    sequence(
      together(
        all.map(({ want }) => declaredBy(want, want.unless)),
        `${RUN} >/dev/null 2>&1; echo "$1 $?"`,
        ' 124',
      ),
      ...all.map(({ want }, index) => printLastRun(want, index)),
    ),
  parse: (output, all) => {
    const lastRuns = new Map([...output.matchAll(LAST_RUNS)].map(([, state, index]) => [Number(index), state]))
    const statuses = new Map(answersOf('command', output.replaceAll(LAST_RUNS, ''), all).map(parseStatus))
    return all.map((resource, index) => {
      const have = holds(statuses.get(index) ?? unexpectedOutput('command', `no ${index}`))
      const lastRun = lastRuns.get(index)
      // the guards of Caravan's roles cover every step, and scripts such as mkfs must not run twice
      if (lastRun === undefined || isInCaravan(resource.at)) return have
      if (lastRun === 'unfinished') return lastRun
      return have !== true ? have : lastRun === 'failed' ? lastRun : 'edited'
    })
  },
  diff: ({ run, after = [], on, writers = [], records }, have, plan) => {
    const isDone = have === true || have === 'edited' || have === 'failed'
    if (isDone && ![...after, ...(on ?? []), ...writers].some((input) => plan.triggersRestart(input))) return []
    const runsEarlier = plan.earlierSteps?.some(({ resource }) => resource.want.records === records)
    if (have === 'unfinished' && !runsEarlier)
      return [{ property: 'state', from: 'its last run did not succeed', ...willRun(run) }]
    return [
      on === undefined
        ? { property: 'guard', from: 'does not hold', ...willRun(run) }
        : { property: 'state', from: 'not run since its inputs changed', ...willRun(run) },
    ]
  },
  apply: ({ want, have, isImported }) => applyCommand(want, have === 'unfinished', isImported),
  warnings: ({ name, records, reboots, on }, have) => [
    ...(have === 'failed' ? [failedWarning(name, records)] : []),
    ...(have === 'edited' ? [editedWarning(name, records)] : []),
    ...(reboots && (have === false || on !== undefined)
      ? [{ ...REBOOT_WARNING, message: `command ${name} ${REBOOT_WARNING.message}` }]
      : []),
  ],
  sensitive: ({ run, unless, launch }) => secretsIn([run, unless, launch.env]).length > 0,
  paths: { loses: (_, { loses = [] }) => loses },
  restarts: { inputs: stamped, needsFirstChange: ({ declared }) => declared?.alreadyDone === true },
  owners: {
    merge: (first, second) =>
      first.on && isDeepStrictEqual(apartFromInputs(first), apartFromInputs(second)) ? first : undefined,
    steps: commandSteps,
  },
  order: {
    asksProgram: true,
    rechecks: ({ after, on }) => after === undefined || directoriesOf(on).length > 0,
    directories: ({ on }) => directoriesOf(on),
  },
  batches: { requests: (_, { unless }) => requestsOf(unless) },
}

const apartFromInputs = ({ run, launch, declared }: CommandWant) => revealed([run, launch, declared?.guard])

const willRun = (run: string | Secret): Pick<Change, 'to' | 'diff'> => {
  if (isSecret(run)) return { to: 'will run: a secret script' }
  const [first, ...more] = run.trim().split('\n')
  if (more.length === 0) return { to: `will run: ${first}` }
  return { to: `will run: ${first} … (${more.length + 1} lines)`, diff: { from: '', to: `${run.trim()}\n` } }
}

const failedWarning = (name: string, records: string): Warning => ({
  message: `command ${name} failed in its last run, and does not run again because its guard holds`,
  hint: `to run it again: npx caravan exec 'touch ${records}.due'; to keep the result: npx caravan exec 'rm -f ${records}.failed'`,
})

const editedWarning = (name: string, records: string): Warning => ({
  message: `command ${name} was edited after it ran, and does not run again for that`,
  hint: `to run it again: npx caravan exec 'touch ${records}.due'; to keep the result: npx caravan exec 'rm -f ${records}.script'`,
})

/** Runs a command when its guard fails or its inputs changed. Afterwards the guard must succeed. @throws DeclarationError */
export const command = factory((name: string, options: CommandOptions): Resource<CommandWant> => {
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
  const { run, user, cwd, env } = options
  checkEnvironment(resource, env ?? {})
  const launch = { shell: chooseShell(resource, options.shell), user, cwd, env }
  const unless = options.unless === undefined ? ':' : guardOf(resource, options.unless, launch)
  const records = stampOf(name)
  return declare(commandType, name, {
    name,
    run,
    launch,
    records,
    ...(on === undefined ? { unless } : { unless: following(records, on, unless, options.alreadyDone), on }),
    ...(on !== undefined && { declared: { guard: unless, alreadyDone: options.alreadyDone ?? false } }),
    within: checkSeconds(resource, 'within', within),
    ...(rebootsAtOnce(revealed(run) as string) && { reboots: true as const }),
    ...(loses !== undefined && { loses }),
    ...(after !== undefined && { after }),
  })
})

/** A guard of `withApi` stays in the probe's own `sh`, which has the responses. */
const guardOf = (resource: string, unless: string | Secret, launch: CommandWant['launch']) =>
  inShell(resource, unless, {
    ...launch,
    kind: 'guard',
    ...((requestsOf(unless).length > 0 || !needsBash(unless)) && { shell: 'sh' }),
  })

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
