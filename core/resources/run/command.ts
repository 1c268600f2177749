import { checkOptions } from '../../declare/options.ts'
import { declare, NOT_NEEDED, type Resource, type ResourceType, Unknown } from '../../declare/resource.ts'
import { requestsOf } from '../../remote/requests.ts'
import { isSecret, revealed, type Secret } from '../../secrets/secret.ts'
import { answersOf } from '../common/answers.ts'
import { checkText, declarationError } from '../common/declared.ts'
import { unexpectedOutput } from '../common/observe.ts'
import { checkSeconds } from '../common/seconds.ts'
import { limited, RUN, together } from '../common/together.ts'

/** A command and its guard. */
export type CommandOptions = Readonly<{
  /** A shell command, run as root. A string is visible in the process list. Use `withApi` if it holds a secret. */
  run: string | Secret
  /** A read-only command that succeeds within 10 s when `run` is not needed. Exit status 127: unknown. */
  unless: string | Secret
  /** The timeout of `run`, in whole seconds. Default `'600s'`. */
  within?: `${number}s`
  /** Directories that `run` deletes with their content. They are reported before confirmation. Default: none. */
  loses?: readonly string[]
  /** The resources that the guard reads. It is checked again after one changes. Default: all before it in its role. */
  after?: readonly Resource[]
}>

export type CommandWant = Readonly<{
  run: string | Secret
  unless: string | Secret
  within: number
  loses?: readonly string[]
  after?: readonly Resource[]
}>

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
  diff: ({ after = [] }, holds, plan) =>
    holds && !after.some((one) => plan.triggersRestart(one))
      ? []
      : [{ property: 'guard', from: 'does not hold', to: 'holds, once it was run' }],
  apply: ({ want: { run, unless, within } }) => `
guard() { ${limited('-k 1 10', unless)}
}
if guard >/dev/null 2>&1; then echo '${NOT_NEEDED}'; exit 0; fi
status=0
run() { ${limited(`-k 10 ${within}`, run)}
}
run || status=$?
[ $status -ne 124 ] || echo 'it did not end within ${within} s'
exit $status`,
  sensitive: ({ run, unless }) => isSecret(run) || isSecret(unless),
  paths: { loses: (_, { loses = [] }) => loses },
  order: { asksProgram: true, rechecks: ({ after }) => after === undefined },
  batches: { requests: (_, { unless }) => requestsOf(unless) },
}

/** Runs a command when its guard fails. Afterwards the guard must succeed. @throws DeclarationError */
export const command = (name: string, options: CommandOptions): Resource<CommandWant> => {
  checkOptions(`command ${name}`, options, {
    run: 'content!',
    unless: 'content!',
    within: 'text',
    loses: 'list',
    after: 'list',
  })
  const { run, unless, within = '600s', loses, after } = options
  const resource = `command ${name}`
  checkText(resource, 'its name', name)
  if (checkText(resource, 'run', revealed(run) as string).trim() === '')
    throw declarationError(resource, 'there is nothing to run')
  const guard = checkText(resource, 'unless', revealed(unless) as string).trim()
  if (/^(|true|:|false|exit( \d+)?)$/.test(guard))
    throw declarationError(resource, 'its guard always has the same result', 'check for the effect of the command')
  return declare(commandType, name, {
    ...{ run, unless, within: checkSeconds(resource, 'within', within) },
    ...(loses !== undefined && { loses }),
    ...(after !== undefined && { after }),
  })
}

const parseStatus = (line: string): readonly [number, number] => {
  const [, index, status] = /^(\d+) (\d{1,3})$/.exec(line) ?? unexpectedOutput('command', line)
  return [Number(index), Number(status)]
}

// Source: timeout(1): 124 it timed out, 125 timeout itself failed, 137 it had to be killed; sh(1): 127 not found
const holds = (status: number): boolean | Unknown => {
  if (status === 127) return new Unknown('its guard needs a program that is not installed')
  return [124, 125, 137].includes(status) ? new Unknown('its guard did not end in time') : status === 0
}
