import { unsupported } from '../../../core/imported/stop.ts'
import { FREE_FORM } from '../read/tasks.ts'
import { type Code, call, type Entries, literal, text } from '../write/code.ts'
import type { Mapping, Mappings, Options } from '../write/options.ts'
import { readsResult, unlogged } from './common.ts'

export const SCRIPT = `cmd|argv|${FREE_FORM}`

export const scriptOf = (task: Options, isShell: boolean): Code => {
  task.ignore('warn')
  const shell = task.has('executable') ? task.need('text', 'executable') : undefined
  // the module `command` ignores `executable`
  if (!isShell) return task.need('command', SCRIPT)
  const script = task.need('content', SCRIPT)
  return shell === undefined || shell === '"/bin/sh"' ? script : call('scriptIn', shell, script)
}

/** Ansible starts a command in the home of the user who logs in. */
export const surroundingsOf = (task: Options): Entries => {
  const user = task.read('text', '@become_user')
  const home = user === undefined ? literal('/root') : undefined
  return { user, cwd: task.read('path', 'chdir') ?? home, env: task.read('env', '@environment') }
}

const guardOf = (task: Options): Code | undefined => {
  const exists = (name: string) => (task.has(name) ? call('exists', task.need('text', name)) : undefined)
  const [created, removed] = [exists('creates'), exists('removes')]
  if (removed === undefined) return created
  return created === undefined ? text`! ${removed}` : text`${created} || ! ${removed}`
}

const command =
  (isShell: boolean): Mapping =>
  (task) => {
    const [unless, on] = [guardOf(task), task.changes()]
    const run = unlogged(task, scriptOf(task, isShell))
    // Ansible does not limit the time, and a play of Caravan ends after an hour
    const options = { shell: literal('sh'), ...surroundingsOf(task), within: literal('3600s') }
    if (on && unless) unsupported('it needs both a change and a missing file', 'give command() either on or unless')
    // a command that is only checked again would notify too
    const after = unless && task.has('@notify|@register') && !task.has('removes') ? '[]' : undefined
    if (on || unless)
      return call('command', task.label(), { run, unless, after, on, alreadyDone: on && 'true', ...options })
    if (task.followsReply && !readsResult(task, 'std|rc')) return call('always', task.label(), { run, ...options })
    if (task.has('@register'))
      unsupported(
        'the command may change the host, and its result is kept',
        'use vars.ask() if it only reads, or else command() with a guard',
      )
    return unsupported('the command runs in every run', 'give command() a guard with unless, or its inputs with on')
  }

export const COMMANDS: Mappings = { command: command(false), shell: command(true) }
