/** Takes a host back to where its checks last passed, or says why it stays as it is. */
import type { CaravanError } from '../../errors.ts'
import { ApplyError, asCaravanError, ConnectError } from '../../errors.ts'
import type { InCluster } from '../cluster/rollout.ts'
import { forgetAll, isEmpty } from '../undo/journal.ts'
import { notUndone, type Outcome, outcomeOf, type Result, reloadedIn, resultOf, type Seen } from '../undo/outcome.ts'
import { restarting, undoingNow } from '../undo/script.ts'
import { isLockedOut } from './spare-shell.ts'
import { type Judgement, judgeTurn, type Turn } from './turn.ts'

/** Seconds that the checks get after an undo: until a program that has only reloaded restarts, and in all. */
const SECONDS = { reloaded: 6, undone: 30 }

const recheck = async (result: Result, turn: Turn): Promise<Seen> => {
  const { hostRun, checks, policy } = turn
  // a restart of Caravan's own programs can cost the quorum
  const restarted = policy.asksAll ? reloadedIn(result, hostRun) : []
  if (restarted.length > 0) {
    const reloaded = await judgeTurn(turn, { seconds: () => SECONDS.reloaded })
    if (reloaded.worse.length === 0) return reloaded
    await hostRun.transport.run(restarting(restarted.flatMap(({ scripts }) => scripts?.restart ?? [])), {
      timeout: 3600,
    })
  }
  const waits = checks.entries.flatMap(({ resource: { type, want } }) => type.waits?.seconds?.(want) ?? [])
  return { ...(await judgeTurn(turn, { seconds: () => Math.max(SECONDS.undone, ...waits) })), restarted }
}

/** Reports an undo that the host has tried. `seen`: the checks before it, if they were asked. */
export const afterUndo = async (result: Result, turn: Turn, seen?: Judgement): Promise<Outcome> => {
  const unchanged = async () => (result.refused.length > 0 && seen) || judgeTurn(turn, { seconds: () => 0 })
  const now = await (result.undone.length > 0 ? recheck(result, turn) : unchanged())
  return outcomeOf(result, turn.hostRun, now, turn.input)
}

export const goBack = async (turn: Turn, seen: Judgement | undefined, inCluster?: InCluster): Promise<Outcome> => {
  const { hostRun, input, spare } = turn
  const stays = (reason: string) => notUndone(reason, hostRun, seen ?? { found: [], worse: [] }, input)
  const refusal = await inCluster?.awaitTurn().then(() => undefined, asCaravanError)
  if (refusal !== undefined) return stays(refusal.message)
  const onlyWay = (await isLockedOut(hostRun, spare)) ? spare : undefined
  const result = await resultOf({ transport: onlyWay ?? hostRun.transport }, undoingNow(input.id))
  if (result === undefined) return stays('another run holds the host')
  // after a refusal, no check can be asked without sudo
  return afterUndo(result, turn, seen ?? (onlyWay && { found: [], worse: [], behind: [] }))
}

/** Adds the outcome to the error with which a host leaves the run. */
export const withOutcome = async (
  error: CaravanError,
  { hostRun, input }: Turn,
  outcome: Promise<Outcome | undefined>,
): Promise<CaravanError> => {
  try {
    const undo = await outcome
    return undo === undefined ? error : error.with({ undo })
  } catch (lost) {
    const message = `the end of the undo is unknown: ${asCaravanError(lost).message}`
    input.emit({
      event: 'warning',
      host: hostRun.host.name,
      message,
      hint: 'the host finishes an undo that has begun: run status',
    })
    forgetAll(hostRun)
    return error
  }
}

/** Throws the error again. If the change has taken sudo away, the host goes back first. */
export const undoIfLockedOut = async (error: unknown, turn: Turn | undefined): Promise<never> => {
  if (!(error instanceof ConnectError) || turn === undefined || isEmpty(turn.hostRun)) throw error
  if (!(await isLockedOut(turn.hostRun, turn.spare))) throw error
  const hint = 'this worked before the change, so correct that'
  throw await withOutcome(
    new ApplyError(`a new login fails: ${error.message}`, { hint }),
    turn,
    goBack(turn, undefined),
  )
}
