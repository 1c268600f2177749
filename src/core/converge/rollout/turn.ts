/** One host's change: its checks before, and after until `decide` has an answer. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type CheckResult, hasWorked } from '../health/check-result.ts'
import { active, type HostRun, refuseStopped } from '../host-run.ts'
import { keepsFacts, outdatedAmong } from '../observe/outdated.ts'
import { isChange } from '../plan/plan.ts'
import type { LeftUndo } from '../script/undos.ts'
import { keyOf } from '../undo/keys.ts'
import { type Checked, type Checks, checksOf, lastSeen, look } from './checks.ts'
import { type Decision, decide, type Look } from './decide.ts'
import { awaitReloads, checkLogin, checkLogs, hadLogin } from './proofs.ts'
import type { Proving } from './workload.ts'

export type Turn = Checked &
  Readonly<{
    checks: Checks
    before: readonly CheckResult[]
    /** The keys of the checks that worked at the host's last good point. */
    passed: ReadonlySet<string>
    /** The number of changes of data that the run had made on all hosts by then. */
    dataChanges: number
    /** The host's jobs, as they were just before its change. */
    jobs?: Proving | undefined
  }>

export const countDataChanges = (hostRuns: readonly HostRun[]): number =>
  hostRuns.reduce((sum, { undo }) => sum + undo.dataChanges, 0)

/** The changes that earlier runs have left unconfirmed on the host, of the turn's roles. */
export const unconfirmedIn = ({ hostRun, plays, input }: Omit<Checked, 'works'>): readonly LeftUndo[] =>
  hostRun.undo.left.filter(({ roles }) => plays.some((index) => roles.includes(keyOf(input.plays[index]?.role.name))))

/** @throws CaravanError if the checks cannot run */
export const beginTurn = async (checked: Checked): Promise<Turn> => {
  const { hostRun, hostRuns, works, plays, policy } = checked
  const { undo, api } = hostRun
  const checks = checksOf(checked)
  const dataChanges = countDataChanges(hostRuns)
  // only the resources of the first play were observed since the last change
  const isOutdated =
    checks.entries.some(({ play }) => !checked.input.selected.has(play)) ||
    (hostRuns.some(({ made }) => made.length > 0) &&
      (checks.entries.some(({ play }) => play !== plays[0]) || (policy.checksWholeHost && dataChanges > 0)))
  const needsLogin = policy.checksLogin && !api && works.some(isChange)
  const [before] = await Promise.all([(isOutdated ? look : lastSeen)(checks, checked), needsLogin && hadLogin(hostRun)])
  const passed = new Set([...before.filter(hasWorked).map(({ key }) => key), ...undo.owed])
  return { ...checked, checks, before, passed, dataChanges }
}

const hasWorkLeft = ({ approved, parts }: HostRun): boolean =>
  [...approved.keys()].some((one) => !parts.passed.has(one))

/** After the run's last change, a short final probe travels with the checks. A whole one is too slow to repeat with them. */
const finalProbeOf = ({ hostRun, hostRuns, input }: Turn) => {
  // hosts end in their order
  if (active(hostRuns).findLast(hasWorkLeft)) return undefined
  return keepsFacts(hostRun, input) ? outdatedAmong(hostRun.entries, hostRun) : []
}

/** Seconds that the checks get after a restart which no wait follows. */
const startSecondsOf = ({ hostRun: { entries }, works, checks, plays }: Turn): number => {
  const restart = works.findLast(({ changes }) => changes.some(({ property }) => property === 'restart'))
  if (restart === undefined || checks.questions.length === 0) return 0
  const later = entries.slice(entries.findIndex(({ identity }) => identity === restart.identity))
  return later.some(({ play, resource }) => plays.includes(play) && resource.type.waits) ? 0 : 12
}

export type Demands = Readonly<{
  waiting?: readonly Turn[]
  /** The later play that may fix a failed check. Default: none does. */
  laterPlay?: (result: CheckResult) => number | undefined
  nextPlay?: number | undefined
  /** Seconds for which a check must keep failing, in place of its own. */
  graceSeconds?: number
  watch?: number
  /** True: the host has gone back, so the logs of its change do not count. */
  isUndone?: boolean
  skipsLogin?: boolean
}>

/** `results` has all checks of the last look. */
export type Checking = Decision & Readonly<{ results: readonly CheckResult[] }>

/** Runs the checks after a change until they decide, then a new login, and then the host's jobs. */
export const runChecks = async (turn: Turn, demands: Demands): Promise<Checking> => {
  const { waiting = [], laterPlay, nextPlay, watch = 0, isUndone } = demands
  // an imported role declares more as it goes, and may end with a stopped service
  const checks = turn.endsTurn ? checksOf(turn) : turn.checks
  const left = isUndone ? [] : unconfirmedIn(turn)
  const decideAfter = (after: readonly Look[], results: readonly CheckResult[]): Checking => {
    const plays = results.flatMap((result) => {
      const play = result.state === 'passed' ? undefined : laterPlay?.(result)
      return play === undefined ? [] : [[result.key, play] as const]
    })
    // an older Caravan has not stored which checks passed
    const unconfirmed = new Set(left.flatMap(({ checks }) => checks ?? results.map(({ key }) => key)))
    const others = { waitingHosts: waiting.map(({ passed }) => passed), laterPlays: new Map(plays) }
    return { ...decide({ ...turn, ...others, after, unconfirmed, nextPlay, watch }, turn.policy), results }
  }
  await awaitReloads(turn)
  const began = Date.now()
  const after: Look[] = []
  for (;;) {
    const seconds = (Date.now() - began) / 1000
    const [own, logs] = await Promise.all([look(checks, turn, finalProbeOf(turn)), isUndone ? [] : checkLogs(turn)])
    const graceOf = ({ graceSeconds }: CheckResult) =>
      demands.graceSeconds ?? Math.max(graceSeconds, startSecondsOf(turn))
    const results = [...logs, ...own.map((result) => ({ ...result, graceSeconds: graceOf(result) }))]
    const checking = decideAfter([...after, { seconds, results }], results)
    if (checking.action !== 'retry') {
      const jobs = checking.action === 'undo' ? [] : ((await turn.jobs?.prove()) ?? [])
      const all = [...jobs, ...results, ...(demands.skipsLogin ? [] : await checkLogin(turn))]
      return decideAfter([...after, { seconds, results: all }], all)
    }
    after.push({ seconds, results })
    if (watch > 0 && checking.failed.length === 0) refuseStopped(turn.input)
    await sleep(1000)
  }
}
