/** The checks that every change gets: a new login, and the logs of the programs that have read it. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Play } from '../../declare/play.ts'
import { describe, writtenBy } from '../../declare/resource.ts'
import { asCaravanError, type CaravanError } from '../../errors.ts'
import { stretched } from '../../local/slow.ts'
import { type CheckResult, resultOfProof } from '../health/check-result.ts'
import { namesOfFiles } from '../health/log-line.ts'
import { loggedErrors } from '../health/logs.ts'
import { active, type HostRun, type RunInput } from '../host-run.ts'
import { type Entry, originOf } from '../observe/compile.ts'
import type { Planned } from '../plan/plan.ts'
import { hasLog, pathsToSave, ranAtStart } from '../undo/effects.ts'
import { readBy } from '../undo/readers.ts'
import { whole } from '../undo/script.ts'
import type { Checked } from './checks.ts'
import { policyOf } from './policy.ts'

export const LOGIN = 'a new login'

/** Returns the error of a new login. The open connection outlives a change that locks everybody out. */
export const tryLogin = ({ transport }: HostRun): Promise<CaravanError | undefined> =>
  transport.run(':', { fresh: true, isTrial: true, timeout: 20 }).then(() => undefined, asCaravanError)

/** Whether a new login works before the first change. A login that needs a person, as for a password, cannot be checked. */
export const hadLogin = (hostRun: HostRun): Promise<boolean> => {
  const isKnown = hostRun.transport.hasLoggedIn?.()
  hostRun.undo.hadLogin ??= isKnown ? Promise.resolve(true) : tryLogin(hostRun).then((error) => error === undefined)
  return hostRun.undo.hadLogin
}

/** A login is slow, so those of the first hosts overlap the rest of the plan. */
export const startLogins = (hostRuns: readonly HostRun[], input: RunInput): void => {
  const isChecked = ({ play, changes }: Planned) =>
    changes.length > 0 && policyOf(input.plays[play] as Play).checksLogin
  const due = active(hostRuns).filter(({ api, approved }) => !api && [...approved.values()].some(isChecked))
  if (input.undoes && !input.check) for (const hostRun of due.slice(0, input.forks)) void hadLogin(hostRun)
}

/** Seconds before the second try. A firewall may refuse new connections for 30 s. Source: ufw(8), "limit" */
const LOGIN_PAUSE = { usual: 3, unconnected: 31 }

/** Tries only twice, because more failures can get this computer banned. */
export const checkLogin = async ({ hostRun, play, policy }: Checked): Promise<readonly CheckResult[]> => {
  if (!policy.checksLogin || !(await hostRun.undo.hadLogin)) return []
  let error = await tryLogin(hostRun)
  if (error !== undefined) {
    const isUnconnected = error.details.unanswered !== undefined || error.message.includes('refuses connections')
    await sleep(LOGIN_PAUSE[isUnconnected ? 'unconnected' : 'usual'] * 1000)
    error = await tryLogin(hostRun)
  }
  return [
    resultOfProof({ name: LOGIN, problem: error && `${LOGIN} fails: ${error.message}` }, { role: play.role.name }),
  ]
}

/** Seconds that the programs get to read their files, or to log an error. */
const RELOAD_SECONDS = 1

/** A reload is often only a signal, and until it takes effect the checks would pass with the former settings. */
export const awaitReloads = async ({ hostRun: { undo }, policy }: Checked): Promise<void> => {
  if (policy.readsLogs) await sleep(Math.max(0, undo.renewedAt + stretched(RELOAD_SECONDS) * 1000 - Date.now()))
}

const HINT = 'correct the change. If that line is harmless, add a part of it to ignoreLog of the service'

/** Reads the logs of the programs that the turn, or an unconfirmed one, has reloaded or restarted. All share one wait. */
export const checkLogs = async (checked: Checked, rejects = true): Promise<readonly CheckResult[]> => {
  const { hostRun, plays, policy, input } = checked
  const { entries, haves, made, undo, transport } = hostRun
  const candidates = (undo.left.length > 0 ? entries : made).filter((entry) => plays.includes(entry.play))
  const programs = [...new Map(candidates.filter(hasLog).map((entry) => [describe(entry.resource), entry])).values()]
  if (!policy.readsLogs || programs.length === 0) return []
  await awaitReloads(checked)
  const changed = namesOfFiles(made.flatMap((work) => pathsToSave(work) ?? []))
  const readingOf = (program: Entry) => {
    const { type, id, want } = program.resource
    const inputs = readBy(program, entries, haves).flatMap(({ resource }) => writtenBy(resource))
    const own = namesOfFiles(inputs)
    const isFile = (word: string) => changed.has(word) || own.has(word)
    const { ignored, redact = String } = type.program?.log ?? {}
    return { unit: id, isFile, ignored: ignored?.(want) ?? [], redact, isNew: !ranAtStart(program, hostRun) }
  }
  const run = async (script: string) => (await transport.run(whole(script), { timeout: 600 })).stdout.toString()
  const errors = await loggedErrors(programs.map(readingOf), [input.id, ...undo.left.map(({ name }) => name)], run)
  // systemd counts such a reload as done, so the next run must learn that it is not
  for (const { type, id, want } of programs.flatMap(({ resource }, index) =>
    rejects && errors[index] ? resource : [],
  ))
    await run(type.program?.log?.reject(id, want) ?? '')
  return programs.map((program, index) => {
    const [unit, error] = [program.resource.id, errors[index]]
    const problem = error && `${unit} has logged an error: ${error}`
    return resultOfProof({ name: `the log of ${unit}`, problem, hint: HINT }, originOf(program))
  })
}
