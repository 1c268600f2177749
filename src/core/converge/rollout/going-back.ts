/** Takes a host back to where its checks last passed, or reports why it stays as it is. */
import { setTimeout as sleep } from 'node:timers/promises'
import { ApplyError, asCaravanError, type CaravanError, ConnectError, UnfinishedError } from '../../errors.ts'
import { stretched } from '../../local/slow.ts'
import { leaseSeconds } from '../../remote/lease.ts'
import type { InCluster } from '../cluster/rollout.ts'
import type { HostRun, RunInput } from '../host-run.ts'
import { UNDOS } from '../script/undos.ts'
import { forbidsUndo, isAmong } from '../undo/effects.ts'
import { canGoBack, madeChanges } from '../undo/journal.ts'
import { type Outcome, outcomeOf, type Result, reloadedIn, resultOf, type Seen } from '../undo/outcome.ts'
import { changedToo, keepingUnconfirmed, restarting, undoingNow } from '../undo/script.ts'
import { LOGIN } from './proofs.ts'
import { runChecks, type Turn } from './turn.ts'

/** Seconds that the checks get after an undo: until a program that has only reloaded restarts, and in all. */
const SECONDS = { reloaded: 6, undone: 30 }

const recheck = async (result: Result, turn: Turn): Promise<Seen> => {
  const { hostRun, checks, policy } = turn
  const restarted = policy.restartsInUndo ? reloadedIn(result, hostRun) : []
  if (restarted.length > 0) {
    const reloaded = await runChecks(turn, { graceSeconds: SECONDS.reloaded, isUndone: true })
    if (reloaded.action === 'pass') return reloaded
    const script = restarting(restarted.flatMap(({ scripts }) => scripts?.restart ?? []))
    await hostRun.transport.run(script, { timeout: 3600 })
  }
  const waits = checks.entries.flatMap(({ resource: { type, want } }) => type.waits?.seconds?.(want) ?? [])
  return { ...(await runChecks(turn, { graceSeconds: Math.max(SECONDS.undone, ...waits), isUndone: true })), restarted }
}

/** Reports what the host has done. `seen`: the checks before that, if they have run. */
export const afterUndo = async (result: Result | undefined, turn: Turn, seen?: Seen): Promise<Outcome | undefined> => {
  if (result === undefined) return warnOfUnknownEnd(turn.hostRun, turn.input)
  turn.hostRun.undo.state = 'closed'
  const unchanged = async () => (result.refused.length > 0 && seen) || runChecks(turn, { graceSeconds: 1 })
  return outcomeOf(
    result,
    turn.hostRun,
    await (result.undone.length > 0 ? recheck(result, turn) : unchanged()),
    turn.input,
  )
}

/** The change stays unconfirmed, so the next run requires the checks that fail now. */
export const stay = async (reason: string, turn: Turn, seen: Seen): Promise<Outcome | undefined> => {
  const keys = seen.failed.map(({ key }) => key)
  return afterUndo(await resultOf(turn.hostRun, keepingUnconfirmed(turn.input.id, reason, keys)), turn, seen)
}

export const goBack = async (
  turn: Turn,
  seen: Seen | undefined,
  inCluster?: InCluster,
): Promise<Outcome | undefined> => {
  const refusal = await inCluster?.awaitTurn().then(() => undefined, asCaravanError)
  if (refusal !== undefined) return stay(refusal.message, turn, seen ?? { results: [], failed: [] })
  return afterUndo(await resultOf(turn.hostRun, undoingNow(turn.input.id)), turn, seen)
}

/** The host has not reported its undo. The run knows the end all the same, if it has made a change that forbids one. */
export const warnOfUnknownEnd = (hostRun: HostRun, { emit }: RunInput, cause?: unknown): undefined => {
  const { host, undo, made } = hostRun
  undo.state = 'closed'
  const lasting = madeChanges(hostRun).find(({ effect, work }) => forbidsUndo(effect) && isAmong(made, work))
  const why = cause === undefined ? 'the host does not answer' : asCaravanError(cause).message
  const warning = lasting
    ? {
        message: `not undone, because ${changedToo(lasting.work)}, and ${why}`,
        hint: `repair the host by hand. The former files are below ${UNDOS}, if there were any`,
      }
    : {
        message: `the end of the undo is unknown: ${why}`,
        hint: `run again${undo.isGuarded ? '. The host goes back by itself, unless that could cost data' : ''}`,
      }
  emit({ event: 'warning', host: host.name, ...warning })
}

/** Seconds between two tries, because many failed logins can get this computer banned. */
const PAUSE = 15

/** A host that is cut off goes back once its lease is not renewed. Undefined: it has not come back, or has no result. */
export const undoWhenReachable = async (hostRun: HostRun, input: RunInput): Promise<Result | undefined> => {
  const { undo, transport } = hostRun
  const seconds = undo.isGuarded && canGoBack(hostRun) ? leaseSeconds(input.inventory.hosts.length) + 4 * PAUSE : 0
  const deadline = Date.now() + stretched(seconds) * 1000
  undo.state = 'cut off'
  const isReachable = () => transport.run(':', { isTrial: true, timeout: 10 }).then(Boolean, () => false)
  while (!(await isReachable())) {
    if (Date.now() > deadline || input.stop.aborted) return undefined
    await sleep(PAUSE * 1000)
  }
  return resultOf(hostRun, undoingNow(input.id))
}

/** Adds the outcome to the error with which a host leaves the run. `outcome` needs the connection, which may be lost. */
export const withOutcome = async (
  error: CaravanError,
  turn: Turn,
  outcome: () => Promise<Outcome | undefined>,
): Promise<CaravanError> => {
  const { hostRun, input } = turn
  const afterLoss = async (lost: unknown) => {
    if (!(lost instanceof ConnectError) || hostRun.undo.state !== 'open' || !hostRun.undo.isGuarded) throw lost
    return afterUndo(await undoWhenReachable(hostRun, input), turn)
  }
  const undo = await outcome()
    .catch(afterLoss)
    .catch((cause) => warnOfUnknownEnd(hostRun, input, cause))
  return undo === undefined ? error : error.with({ undo })
}

/** The error for a host that could not be reached after its change. */
export const cutOff = (error: ConnectError, turn: Turn): Promise<CaravanError> | CaravanError => {
  const { undo } = turn.hostRun
  if (undo.state !== 'open' || !undo.isGuarded) return error
  const hint = 'this worked before the change, so correct that. If the network or the host has failed, run again'
  const details = { ...error.details, hint }
  const named =
    error instanceof UnfinishedError ? error.with(details) : new ApplyError(`${LOGIN} fails: ${error.message}`, details)
  return withOutcome(named, turn, () => Promise.reject(error))
}
