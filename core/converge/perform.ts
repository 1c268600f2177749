import type { Play } from '../declare/play.ts'
import { describe, type Resource } from '../declare/resource.ts'
import { CaravanError, ChangedSincePlanError } from '../errors.ts'
import { apply, type Progress, workOf } from './apply.ts'
import { assignOwners, failWithOwner } from './assign-owners.ts'
import { type Gate, gateKeeper } from './cluster/gate-keeper.ts'
import { playOrder } from './cluster/play-order.ts'
import { rollOut, waitAtGate } from './cluster/rollout.ts'
import type { Entry } from './compile.ts'
import { applyApis } from './controller.ts'
import { asApproved, withEarlyPackages } from './early-packages.ts'
import { active, eachActive, type HostRun, leaveRun, type RunInput } from './host-run.ts'
import { reportWait, stateOfWait } from './long-wait.ts'
import { lookAhead } from './look-ahead.ts'
import { lostPaths } from './losses.ts'
import { observeAgain } from './observe.ts'
import { makePlan, type Plan, type Planned } from './plan.ts'
import { startPrefetch } from './prefetch.ts'

/** Runs the plays in order. Skips and reports a play that needs a closed gate. */
export const runPlays = async (hostRuns: readonly HostRun[], plan: Plan, input: RunInput) => {
  const gates = gateKeeper()
  const { order, postponed } = playOrder(hostRuns, input)
  startPrefetch(hostRuns, plan, order, input)
  // Plays that were observed to need nothing since the last change.
  let right: ReadonlySet<number> | undefined
  const perform = async (index: number): Promise<Gate> => {
    right ??= await lookAhead(order.slice(order.indexOf(index)), hostRuns, plan, input)
    if (right?.has(index)) return waitAtGate(input.plays[index] as Play, hostRuns, input)
    right = undefined
    return runPlay(index, hostRuns, plan, input)
  }
  for (const index of order) {
    const { role, needs } = input.plays[index] as Play
    await gates.awaitElections(postponed.has(index) ? needs : undefined)
    const missing = needs.find(gates.isClosed)
    gates.record(role.name, missing === undefined && (await perform(index)))
    if (missing === undefined) continue
    const error = new CaravanError(`skipped: the gate of ${missing} is closed`, {
      role: role.name,
      hint: 'run again once it opens',
    })
    for (const hostRun of active(hostRuns))
      if (hostRun.entries.some((entry) => entry.play === index)) leaveRun(hostRun, error, input.emit)
  }
  await gates.awaitElections()
  return { isVerified: right?.size === input.selected.size }
}

/** Observes changed hosts again, then runs a play on all active hosts. */
const runPlay = async (play: number, hostRuns: readonly HostRun[], approved: Plan, input: RunInput): Promise<Gate> => {
  const observed = await assignOwnersAgain(play, hostRuns, input)
  const taking = active(hostRuns).filter(({ entries }) => entries.some((entry) => entry.play === play))
  if (taking.length === 0) return true
  const plans = new Map<HostRun, readonly Planned[]>()
  await eachActive(taking, input, async (hostRun) => {
    const isOutdated = hostRun.touched || hostRun.stale
    if (isOutdated && !observed.has(hostRun)) await observeAgain(hostRun, ofPlay(hostRun.entries, play), input, play)
    const fresh = isOutdated ? replan(hostRun, play) : approved.get(hostRun.host.name)?.planned
    plans.set(
      hostRun,
      (fresh ?? []).filter((planned) => planned.play === play),
    )
  })
  const approvedForOne = new Map(hostRuns.flatMap(({ approved }) => [...approved]))
  for (const hostRun of active(taking)) {
    const unapproved = (plans.get(hostRun) ?? []).filter(
      (planned) =>
        planned.kind !== 'wait' &&
        !covers((planned.resource.one ? approvedForOne : hostRun.approved).get(planned.identity), planned),
    )
    await holdToPlan(hostRun, unapproved, input)
  }
  const busy = active(taking).filter((hostRun) => (plans.get(hostRun) ?? []).length > 0)
  const own = input.plays[play] as Play
  if (busy.length > 0) input.emit({ event: 'play', play: own.role.name, hosts: busy.map(({ host }) => host.name) })
  const done = new Set<Resource>()
  const apply = (hostRun: HostRun) => applyPlay(hostRun, play, plans.get(hostRun) ?? [], input, done)
  const disrupts = (hostRun: HostRun) => (plans.get(hostRun) ?? []).some(isDisruptive)
  const gate = await (busy.length === 0
    ? waitAtGate(own, hostRuns, input)
    : rollOut(own, { busy, apply, disrupts }, hostRuns, input))
  for (const owner of taking.filter(({ failures }) => failures.length > 0)) {
    const planned = plans.get(owner)
    const due = planned === undefined ? ofPlay(owner.entries, play) : workOf(play, owner.entries, planned)
    failWithOwner(
      owner,
      due.filter(({ resource }) => !done.has(resource)),
      hostRuns,
      input,
    )
  }
  return gate
}

// A provisional change may turn out to be disruptive.
const isDisruptive = ({ kind, resource, changes }: Planned): boolean =>
  kind !== 'wait' && (kind === 'provisional' || !resource.type.restarts?.nonDisruptive?.(changes))

const ofPlay = (entries: readonly Entry[], play: number): readonly Entry[] =>
  entries.filter((entry) => entry.play === play)

/**
 * After a change or failure on any host, all candidate owners of cluster resources observe the play again. Returns
 * these hosts.
 */
const assignOwnersAgain = async (
  play: number,
  hostRuns: readonly HostRun[],
  input: RunInput,
): Promise<ReadonlySet<HostRun>> => {
  const candidates = active(hostRuns).filter(({ compiled }) =>
    ofPlay(compiled, play).some(({ resource }) => resource.one),
  )
  if (
    candidates.length === 0 ||
    !hostRuns.some(({ touched, stale, failures }) => touched || stale || failures.length > 0)
  )
    return new Set()
  await eachActive(candidates, input, (hostRun) => observeAgain(hostRun, ofPlay(hostRun.compiled, play), input, play))
  assignOwners(active(hostRuns))
  // The plan is based on older observations.
  for (const hostRun of candidates) hostRun.stale = true
  return new Set(candidates)
}

const replan = (hostRun: HostRun, play: number): readonly Planned[] => {
  const entries = ofPlay(hostRun.entries, play)
  const state = { host: hostRun.host.name, entries, haves: hostRun.haves }
  const own = makePlan([state], true).get(hostRun.host.name)
  const [problem] = own?.problems ?? []
  if (problem !== undefined) throw problem
  return (own?.planned ?? []).map((planned) => asApproved(planned, hostRun))
}

/** An approval covers one specific change, not every change to that resource. */
const covers = (approved: Planned | undefined, planned: Planned): boolean =>
  approved !== undefined && coversChanges(approved, planned) && coversLosses(approved, planned)

// Even a provisional change is no approval for a loss that the plan did not list.
const coversLosses = (approved: Planned, planned: Planned): boolean => {
  const listed = new Set(lostPaths(approved))
  return lostPaths(planned).every((path) => listed.has(path))
}

const coversChanges = (approved: Planned, { kind, changes, resource }: Planned): boolean =>
  approved.kind === 'provisional' ||
  kind === 'provisional' ||
  approved.mayAppear === true ||
  changes.every((change) =>
    approved.changes.some(
      ({ property, from, to }) =>
        property === change.property &&
        to === change.to &&
        (from === change.from || resource.type.restarts?.reasons?.includes(property)),
    ),
  )

// A change that was not approved is never applied.
const holdToPlan = async (hostRun: HostRun, unapproved: readonly Planned[], input: RunInput): Promise<void> => {
  if (unapproved.length === 0) return
  const names = unapproved.map(({ resource }) => describe(resource)).join(', ')
  input.emit({ event: 'warning', host: hostRun.host.name, message: `${names}: changed since the plan` })
  if (await input.approve('changed since the plan')) return
  const { role, resource, changes } = unapproved[0] as Planned
  const now = changes.map(({ property, from, to }) => `${property}: ${from} → ${to}`).join('; ')
  const details = { role, resource: names, at: resource.at, hint: 'run again: the next plan will show it' }
  const message = `changed after the plan: ${now.slice(0, 1000)}`
  leaveRun(hostRun, new ChangedSincePlanError(message, details), input.emit)
}

const applyPlay = async (
  hostRun: HostRun,
  play: number,
  planned: readonly Planned[],
  input: RunInput,
  done: Set<Resource>,
): Promise<void> => {
  const { emit, plays } = input
  const name = plays[play]?.role.name ?? ''
  const works = withEarlyPackages(workOf(play, hostRun.entries, planned), play, hostRun, input)
  const began = Date.now()
  const waitedBefore = hostRun.seconds.wait
  let endReports = () => {}
  try {
    hostRun.begun.add(play)
    hostRun.touched ||= works.some(({ kind }) => kind !== 'wait')
    const progress: Progress = (work, state, seconds) => {
      const kind = work.kind === 'wait' || state === 'unchanged' ? 'wait' : 'change'
      const place = { host: hostRun.host.name, play: name, role: work.role, resource: describe(work.resource) }
      endReports()
      if (state === 'begin' && kind === 'wait')
        endReports = reportWait(place, () => stateOfWait(hostRun, work.resource), emit)
      if (state === 'begin') return emit({ event: 'applying', ...place, kind })
      if (state !== 'failed') done.add(work.resource)
      if (kind === 'wait') hostRun.seconds.wait += seconds
      else if (state === 'done') hostRun.changed++
      if (state === 'unchanged') hostRun.unchanged++
      emit({ event: 'applied', ...place, kind, ok: state !== 'failed', seconds })
    }
    if (hostRun.api === undefined) await apply(input.id, works, hostRun.transport, progress)
    else await applyApis(works, hostRun.api, progress)
  } finally {
    endReports()
    hostRun.seconds.apply += (Date.now() - began) / 1000 - (hostRun.seconds.wait - waitedBefore)
  }
}
