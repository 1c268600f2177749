/** Selects the checks of a host's turn, and runs them once. */
import { isBuiltIn } from '../../declare/built-in.ts'
import { declaredIn, type Play } from '../../declare/play.ts'
import { noProviders } from '../../declare/providers.ts'
import { describe } from '../../declare/resource.ts'
import { asCaravanError, CaravanError } from '../../errors.ts'
import { settledAfterPart } from '../apply/parts.ts'
import { type CheckResult, resultOfFinding, resultOfHealth } from '../health/check-result.ts'
import { examine, examining, type Health, type Question } from '../health/examine.ts'
import { type Found, findingsOf } from '../health/findings.ts'
import { questionsFor } from '../health/questions.ts'
import { unselectedEntries, unselectedPlays, unselectedQuestions } from '../health/unselected.ts'
import { verdictsOf } from '../health/verdicts.ts'
import { type HostRun, selectedPlays } from '../host-run.ts'
import type { Entry } from '../observe/compile.ts'
import { type Haves, probeAgain } from '../observe/probe.ts'
import type { Planned } from '../plan/plan.ts'
import { overruledIn } from '../plan/recurring.ts'
import { ENVIRONMENT } from '../script/frames.ts'
import { isWorking } from '../undo/effects.ts'
import { isDisruptive, isFirstBoot, startsNewUnit } from './batches.ts'
import { lastPlayOf, type Rollout } from './policy.ts'

/** `works`: the host's planned work in all plays of the turn. */
export type Checked = Rollout & Readonly<{ hostRun: HostRun; works: readonly Planned[] }>

/** `questions`: the health checks of roles. `entries`: the resources with checks of their own. */
export type Checks = Readonly<{ questions: readonly Question[]; entries: readonly Entry[] }>

export const hasOwnBatches = ({ serial, cluster }: Play): boolean => Boolean(serial) || cluster !== undefined

/** A check that another host can fail, or that only warns, says nothing about this change. @throws CaravanError */
const questionsOf = (indices: readonly number[], { hostRun, input }: Checked): readonly Question[] => {
  const { plays, inventory, providers = noProviders } = input
  // Caravan's roles without batches have checks that a right change fails for a time, as that of a backup
  const isSilent = (play: Play) => isBuiltIn(play.role) && !(hasOwnBatches(play) && hostRun.isManaged)
  const roles = indices.map((index) => plays[index] as Play).flatMap((play) => (isSilent(play) ? [] : play.role.name))
  const ofPlay = (play: Play) => {
    try {
      return questionsFor([play], inventory, hostRun.host, providers, declaredIn(plays, inventory))
    } catch (error) {
      const { message, details } = asCaravanError(error)
      const hint = details.hint ?? 'correct the health of that role'
      throw new CaravanError(`not changed, because its checks cannot run: ${message}`, { role: play.role.name, hint })
    }
  }
  const all = plays.flatMap((play, index) => {
    if (!roles.includes(play.role.name)) return []
    return input.selected.has(index) ? ofPlay(play) : unselectedQuestions(play, hostRun, input)
  })
  input.conceal?.(all.map(({ check }) => check.ask))
  return all.filter(({ check }) => !check.deep && !check.ofOthers && !check.warns && !check.lags)
}

/**
 * Without `checksWholeHost`, those are the checks of the project's roles, and the role's own once its programs run.
 * @throws CaravanError
 */
export const checksOf = (checked: Checked): Checks => {
  const { hostRun, works, play, plays, policy, endsTurn, watch, input } = checked
  const { entries, haves, isManaged, api } = hostRun
  if (api !== undefined) return { questions: [], entries: [] }
  const isOwnChecked = policy.checksWholeHost || !isFirstBoot(hostRun, play, works)
  const isAtRisk =
    policy.checksWholeHost || hasOwnBatches(play) || watch > 0 || works.some((work) => isWorking(work, haves))
  const others = [...selectedPlays(input), ...unselectedPlays(hostRun, input)].filter(
    (index) => !plays.includes(index) && (policy.checksWholeHost || !isBuiltIn((input.plays[index] as Play).role)),
  )
  const overruled = overruledIn(entries)
  const settledIn = (some: readonly number[]) =>
    entries.filter((entry) => some.includes(entry.play) && !overruled.has(entry.identity))
  const own = endsTurn ? settledIn(plays) : settledAfterPart(hostRun, plays[0] as number, works)
  // on a new machine, the checks of later plays would only run into their timeouts
  const isSetUp = (entry: Entry) =>
    isManaged || entry.play < lastPlayOf(checked) || findingsOf([entry], haves).some(({ well }) => well)
  const ofOthers = [...settledIn(others).filter(isSetUp), ...unselectedEntries(others, hostRun)]
  const all = [...(isOwnChecked && isAtRisk ? own : []), ...ofOthers]
  return {
    questions: questionsOf([...(isOwnChecked ? plays : []), ...others], checked),
    entries: all.filter(({ resource }) => resource.type.health),
  }
}

const ofHealth = async (answers: readonly Health[], { plays: turn, input }: Checked) => {
  const { inventory, plays, cache } = input
  const verdicts = await verdictsOf(answers, { inventory, plays, factsOf: cache.get, silent: [] })
  return verdicts.map((health): CheckResult => {
    const isOfRole = (play?: Play) => play?.role.name === health.role
    const result = resultOfHealth(
      health,
      plays.some((play) => isOfRole(play) && isBuiltIn(play.role)),
    )
    const isOfTurn = turn.some((index) => isOfRole(plays[index]))
    return { ...result, source: { ...result.source, isOfTurn, change: isOfTurn ? 'renewed' : undefined } }
  })
}

/** `made`: the changes of its resource in this turn. */
const ofFinding = (finding: Found, made: readonly Planned[], { works, plays }: Checked): CheckResult => {
  const { play, resource } = finding.entry
  const result = resultOfFinding(finding)
  const isOfTurn = plays.includes(play)
  const change = made.length === 0 ? undefined : made.some(startsNewUnit) ? 'installed' : 'renewed'
  const { waits } = resource.type
  // no script has waited for the check of another role
  const ofWait = waits && !isOfTurn && works.some(isDisruptive) ? (waits.seconds?.(resource.want) ?? 0) : 0
  return {
    ...result,
    source: { ...result.source, isOfTurn, change },
    graceSeconds: Math.max(result.graceSeconds, ofWait),
  }
}

const resultsOf = async (answers: readonly Health[], haves: Haves, { entries }: Checks, checked: Checked) => {
  const ofTurn = checked.hostRun.made.filter(({ play }) => checked.plays.includes(play))
  const made = Map.groupBy(ofTurn, ({ resource }) => describe(resource))
  return [
    ...(await ofHealth(answers, checked)),
    ...findingsOf(entries, haves).map((one) => ofFinding(one, made.get(describe(one.entry.resource)) ?? [], checked)),
  ]
}

/** Takes the resources as they were last observed, so only health checks cost a round trip. */
export const lastSeen = async (checks: Checks, checked: Checked): Promise<readonly CheckResult[]> => {
  const { host, transport, haves } = checked.hostRun
  const answers =
    checks.questions.length === 0 ? [] : await examine(host.name, transport, checks.questions, ENVIRONMENT)
  return resultsOf(answers, haves, checks, checked)
}

/** One round trip, unless there is nothing to check. `final`: the resources of the run's final probe, which shares it. */
export const look = async (
  checks: Checks,
  checked: Checked,
  final?: readonly Entry[],
): Promise<readonly CheckResult[]> => {
  const { questions, entries } = checks
  if (questions.length + entries.length === 0) return []
  const { hostRun } = checked
  const { host, transport } = hostRun
  const answers: Health[] = []
  const asking =
    questions.length === 0 ? transport : examining(host.name, transport, questions, (all) => answers.push(...all))
  const resources = new Map([...entries, ...(final ?? [])].map(({ identity, resource }) => [identity, resource]))
  const { haves } = await probeAgain(host, asking, [...resources.values()])
  const results = await resultsOf(answers, haves, checks, checked)
  hostRun.finalLook = final !== undefined && results.every(({ state }) => state !== 'failed') ? haves : undefined
  return results
}
