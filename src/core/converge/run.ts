/**
 * A run, phase by phase. Each phase works on every host (host-run.ts) and stores its result in the `HostRun`.
 * The files of a phase are in the folder of its name, and the leases are in apply/.
 *
 * 1. observe: observe.ts connects, compile.ts collects the roles' resources, probe.ts reads them in one round trip.
 *             removal/ adds the removal of what the host's record has, and no role declares any more.
 * 2. plan:    plan.ts compares, paths/ rejects paths that cannot be written safely, and faults.ts what has no effect.
 *             record/ refuses a checkout or a secrets.age that is older than what a host has got.
 *             validate.ts and rehearse.ts validate content, losses.ts and plan-event.ts report.
 * 3. approve: a person sees the plan and confirms it. `--check` ends here.
 * 4. lease:   leases.ts keeps other runs away.
 * 5. apply:   rollout/perform.ts runs play by play. cluster/quorum.ts and script/dead-man.ts keep clusters and connections
 *             alive. early-packages.ts saves a run of apt, and prefetch.ts downloads for later plays.
 *             rollout/ runs the checks of health/ after each batch, and confirms its change or lets undo/ take it back.
 * 6. verify:  all that the changes may have affected is observed again, and must not differ. working.ts waits for
 *             services that crash or have only just started. outdated-facts.ts reports if another run is needed.
 */

import { ForeignError } from '../errors.ts'
import type { HostSummary } from '../events/schema.ts'
import { EVENTS_VERSION } from '../events/version.ts'
import { redactor } from '../secrets/redact.ts'
import { takeLeases } from './apply/leases.ts'
import { awaitElection, closedGates, clustersOf, unmarkedServers } from './cluster/gates.ts'
import { reportCluster } from './cluster/report.ts'
import { waitAtGate } from './cluster/rollout.ts'
import { findingsOf } from './health/findings.ts'
import { active, eachActive, type HostRun, leaveRun, newHostRun, type RunInput } from './host-run.ts'
import { assignOwners } from './observe/assign-owners.ts'
import { originOf } from './observe/compile.ts'
import { observeAll, observeEntries } from './observe/observe.ts'
import { outdatedAmong } from './observe/outdated.ts'
import { overloadError } from './observe/overload.ts'
import { reportWarnings } from './observe/warnings.ts'
import { faultReporter } from './plan/faults.ts'
import { reportPlannedLosses } from './plan/losses.ts'
import { hasChanges, makePlan, type Plan, type Planned } from './plan/plan.ts'
import { findRecurringWork } from './plan/recurring.ts'
import { validatePlan } from './plan/validate.ts'
import { emitPlan } from './plan-event.ts'
import { refuseStaleSecrets } from './record/generations.ts'
import { recheckRecords } from './record/leased.ts'
import { refuseUnseen, reportDamage } from './record/refusal.ts'
import { endRecords } from './record/write.ts'
import { refuseEndangering } from './removal/endangered.ts'
import { findRemovals } from './removal/find.ts'
import { reportStaying } from './removal/report.ts'
import { runPlays } from './rollout/perform.ts'
import { startLogins } from './rollout/proofs.ts'
import { checkLeftChanges, finishLeftUndos, isCovered, settleJournals } from './rollout/unconfirmed.ts'
import { stoppedPrograms } from './undo/effects.ts'
import { warnOfUndone } from './undo/plan.ts'
import { reportDifferences } from './verify/differences.ts'
import { reportOutdatedFacts } from './verify/outdated-facts.ts'
import { awaitWorking, listHealthWaits } from './verify/working.ts'

/** 0 converged, 1 failed, 2 drift under `--check`. */
export type Exit = 0 | 1 | 2

/** Never throws for a host's failure: events and the exit status report it. */
export const run = async (given: RunInput): Promise<Exit> => {
  const began = Date.now()
  // Time spent at a prompt does not count.
  let promptMs = 0
  const approve: RunInput['approve'] = async (prompt, laterChanges) => {
    const since = Date.now()
    return given.approve(prompt, redact(laterChanges)).finally(() => {
      promptMs += Date.now() - since
    })
  }
  const hostRuns: readonly HostRun[] = given.hosts.map((host) => newHostRun(host, given.fleet, () => hostRuns))
  const unseen: unknown[] = []
  const conceal = (value: unknown) => {
    unseen.push(value)
    given.fleet.conceal?.(value)
  }
  const redact = redactor(() => unseen.splice(0))
  const input: RunInput = {
    ...given,
    approve,
    conceal,
    redact,
    emit: (event) => given.emit(redact(event)),
    onFindings: given.onFindings && ((host, findings) => given.onFindings?.(host, redact(findings))),
  }
  input.emit({
    event: 'start',
    version: EVENTS_VERSION,
    run: input.id,
    playbook: input.playbook,
    check: input.check,
    hosts: input.hosts.map(({ name }) => name),
    roles: [...input.selected].map((index) => input.plays[index]?.role.name ?? ''),
  })
  let exit: Exit = 1
  try {
    exit = await runPhases(hostRuns, input)
    for (const cluster of clustersOf(hostRuns, input)) reportCluster(cluster)
  } finally {
    input.emit({
      event: 'summary',
      hosts: Object.fromEntries(hostRuns.map((hostRun) => [hostRun.host.name, summaryOf(hostRun)])),
      exit,
      seconds: (Date.now() - began - promptMs) / 1000,
    })
  }
  return exit
}

const runPhases = async (hostRuns: readonly HostRun[], input: RunInput): Promise<Exit> => {
  await observeAll(hostRuns, input)
  await finishLeftUndos(hostRuns, input)
  return planAndApply(hostRuns, await findRemovals(hostRuns, input))
}

const planAndApply = async (hostRuns: readonly HostRun[], input: RunInput): Promise<Exit> => {
  assignOwners(active(hostRuns))
  reportFindings(hostRuns, input)
  const plan = planWithoutOverloaded(hostRuns, input)
  for (const hostRun of active(hostRuns)) storePlan(hostRun, plan)
  startLogins(hostRuns, input)
  await refuseUnseen(hostRuns, input)
  await refuseStaleSecrets(hostRuns, input)
  if (input.recording) reportDamage(hostRuns, input)
  for (const hostRun of active(hostRuns))
    for (const problem of plan.get(hostRun.host.name)?.problems ?? []) leaveRun(hostRun, problem, input.emit)
  refuseEndangering(hostRuns, plan, input)
  const reportFaults = faultReporter(hostRuns, input)
  reportFaults('before the apply')
  if (!hasChanges(plan)) await Promise.all(clustersOf(active(hostRuns), input).map(awaitElection))
  // Shown with the plan, before the approval prompt.
  reportWarnings(hostRuns, input)
  reportStaying(hostRuns, plan, input)
  warnOfUndone(hostRuns, input)
  await reportPlannedLosses(hostRuns, plan, input)
  await validatePlan(hostRuns, plan, input)
  const recurring = findRecurringWork(hostRuns, plan)
  emitPlan(plan, recurring, hostRuns, input)
  const failed = () => active(hostRuns).length < hostRuns.length
  const drift = hasDrift(plan, recurring, hostRuns, input)
  if (input.check) return failed() ? 1 : drift || hasUnconfirmed(hostRuns, input) ? 2 : 0
  // The user must resolve a foreign set-up before any host is changed.
  if (hostRuns.some(({ failures }) => failures.some((error) => error instanceof ForeignError))) return 1
  if (input.together && failed()) return 1
  if (
    !drift &&
    recurring.size === 0 &&
    clustersOf(hostRuns, input).every((cluster) => unmarkedServers(cluster).length === 0)
  ) {
    await checkLeftChanges(hostRuns, input)
    await endRecords(hostRuns, true, input)
    return failed() ? 1 : 0
  }
  if (hasChanges(plan) && !(await input.approve('plan'))) return 1
  await applyPlan(hostRuns, plan, () => reportFaults('after the apply'), input)
  return failed() ? 1 : 0
}

const applyPlan = async (hostRuns: readonly HostRun[], plan: Plan, reportFaults: () => void, input: RunInput) => {
  const leases = hasChanges(plan) ? await takeLeases(hostRuns, input) : undefined
  let isFinished = false
  try {
    if (leases !== undefined) {
      await recheckRecords(leases.hosts, hostRuns, input)
      await Promise.all(hostRuns.map(({ undo }) => undo.hadLogin))
      await input.beforeApply?.()
    }
    const { isVerified } = await runPlays(hostRuns, plan, input)
    if (!isVerified) await verify(hostRuns, input)
    reportFaults()
    await awaitWorking(hostRuns, input)
    if (active(hostRuns).length === hostRuns.length) await awaitClusters(hostRuns, input)
    await checkLeftChanges(hostRuns, input)
    await reportOutdatedFacts(hostRuns, input)
    isFinished = true
  } finally {
    await settleJournals(hostRuns, input)
    await endRecords(hostRuns, isFinished, input)
    await leases?.release()
  }
}

const reportFindings = (hostRuns: readonly HostRun[], input: RunInput): void => {
  for (const { host, entries, haves } of active(hostRuns))
    input.onFindings?.(
      host,
      findingsOf(entries, haves).map(({ entry, ...finding }) => ({ ...finding, ...originOf(entry) })),
    )
}

const hasUnconfirmed = (hostRuns: readonly HostRun[], { undoes, emit, ...input }: RunInput): boolean => {
  const hosts = hostRuns.filter(({ undo }) => undoes && undo.left.some((left) => isCovered(left, input)))
  const message = 'it has an unconfirmed change, which the next run checks first'
  for (const { host } of hosts) emit({ event: 'warning', host: host.name, message })
  return hosts.length > 0
}

const hasDrift = (
  plan: Plan,
  recurring: ReadonlySet<Planned>,
  hostRuns: readonly HostRun[],
  input: RunInput,
): boolean =>
  [...plan.values()].some(({ planned }) => planned.some((work) => !recurring.has(work))) ||
  closedGates(hostRuns, input).length > 0 ||
  active(hostRuns).some((hostRun) => listHealthWaits(hostRun).length > 0)

/**
 * Checks the gates again at the end: a cluster may have changed since its play, or an unchanged server may be
 * unhealthy.
 */
const awaitClusters = async (hostRuns: readonly HostRun[], input: RunInput): Promise<void> => {
  for (const { play } of clustersOf(hostRuns, input)) await waitAtGate(play, hostRuns, input)
}

const planHosts = (hostRuns: readonly HostRun[]): Plan =>
  makePlan(hostRuns.map(({ host, entries, haves }) => ({ host: host.name, entries, haves })))

/** Such a refusal keeps all hosts from being changed. A precondition's script may have failed only because of the load. */
const isDefiniteRefusal = (problem: Error): boolean =>
  problem instanceof ForeignError && problem.details.type !== 'precondition'

/** Plans without the overloaded hosts on which anything failed. The others can still get a change that relieves them. */
const planWithoutOverloaded = (hostRuns: readonly HostRun[], input: RunInput): Plan => {
  const plan = planHosts(active(hostRuns))
  const hasFailed = ({ host }: HostRun) => {
    const { problems = [], planned = [] } = plan.get(host.name) ?? {}
    const onlyWaits = planned.length > 0 && planned.every(({ kind }) => kind === 'wait')
    return problems.length > 0 || (input.check && onlyWaits) || input.failedBeside?.(host) === true
  }
  const slow = active(hostRuns).filter((hostRun) => hostRun.overload !== undefined && hasFailed(hostRun))
  const strains = slow.flatMap(({ overload }) => overload ?? [])
  for (const hostRun of slow) {
    const refusals = plan.get(hostRun.host.name)?.problems.filter(isDefiniteRefusal) ?? []
    for (const error of [overloadError(strains), ...refusals]) leaveRun(hostRun, error, input.emit)
  }
  return slow.length === 0 ? plan : planHosts(active(hostRuns))
}

const storePlan = (hostRun: HostRun, plan: Plan): void => {
  const hostPlan = plan.get(hostRun.host.name)
  hostRun.unchanged = hostPlan?.unchanged ?? 0
  const changes = hostPlan?.planned.filter(({ kind }) => kind !== 'wait') ?? []
  const unconfirmed = (hostPlan?.unconfirmed ?? []).map((entry) => ({
    ...entry,
    kind: 'provisional' as const,
    changes: [],
    have: null,
  }))
  hostRun.approved = new Map([...changes, ...unconfirmed].map((planned) => [planned.identity, planned]))
  hostRun.undo.stoppedAtStart = stoppedPrograms(hostRun)
}

/** Observes all that the changes may have affected again. Nothing may differ. */
const verify = (hostRuns: readonly HostRun[], input: RunInput): Promise<void> =>
  eachActive(
    hostRuns.filter(({ touched }) => touched),
    input,
    async (hostRun) => {
      await observeEntries(hostRun, outdatedAmong(hostRun.entries, hostRun), 'verify', input)
      reportDifferences(hostRun, input)
    },
  )

export const summaryOf = (hostRun: HostRun): HostSummary => ({
  changed: hostRun.changed,
  unchanged: hostRun.unchanged,
  failed: hostRun.failures.length,
  roundTrips: hostRun.transport.roundTrips(),
  ...(hostRun.api === undefined ? {} : { apiRequests: hostRun.api.requests() }),
  seconds: hostRun.seconds,
})
