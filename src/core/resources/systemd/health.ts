/** Whether a declared unit works: it runs, so do its parts, and the last job that it started has succeeded. */
import type { ResourceCheck } from '../../declare/health.ts'
import { quote } from '../../local/quote.ts'
import { crashGap, RECOVERY } from '../common/liveness.ts'
import { whyFrozen, whyNoRestart } from './faults.ts'
import type { ServiceHave } from './observe.ts'
import type { States, UnitState } from './states.ts'

type Want = Readonly<{
  running?: boolean
  masked?: boolean
  ownHealth?: boolean
  mayEnd?: true
  /** The host's declared units. Their own declarations decide about them. */
  declared?: ReadonlySet<string>
}>

/** Seconds in which a program with a bad setting usually ends. */
const EARLY = 2
/** Seconds after a run's restart of a unit. */
const JUST_RESTARTED = 120

export const isRunning = (state: string): boolean => ['active', 'activating', 'reloading', 'refreshing'].includes(state)

export const mayBeInactive = ({ mayEnd }: Want, { own }: States): boolean => mayEnd === true && own.cannotStay

const undeclared = (units: readonly UnitState[], { declared }: Want): readonly UnitState[] =>
  units.filter(({ id }) => !declared?.has(id))

/** The parts that should run and do not. */
export const stoppedParts = (want: Want, { parts }: States): readonly UnitState[] =>
  undeclared(parts, want).filter(
    ({ active, staysActive }) => active === 'failed' || (staysActive && !isRunning(active)),
  )

export const serviceHealth = (id: string, want: Want, have: ServiceHave): readonly ResourceCheck[] => {
  if (want.running === false || want.masked) return []
  const { loaded, states, marker } = have
  const { own, now } = states
  const masked = want.running && whyMasked(id, want, states)
  if (masked) return [masked]
  const parts = isRunning(own.active) ? undeclared(states.parts, want) : []
  const mustRun = want.running === true && !mayBeInactive(want, states)
  const findings = [
    ...(want.running || loaded !== 'not-found' ? [runs({ ...own, id }, mustRun, now, loaded)] : []),
    ...parts.map((part) => runs(part, want.running === true && part.staysActive, now)),
    ...[own, ...parts].flatMap(startsAgain),
  ]
  // without `running`, a run answers only for a unit that it has just restarted
  const isAwaited = want.running || now - (marker?.writtenAt ?? 0) < JUST_RESTARTED
  return [
    ...findings.map(({ failsRunAfter, ...finding }) =>
      isAwaited && failsRunAfter !== undefined ? { ...finding, failsRunAfter } : finding,
    ),
    ...(want.ownHealth ? [] : jobsOf(id, want, states).map((job) => whyNoNextRun(job, states) ?? lastRun(job))),
  ]
}

/** A socket with `Accept=yes` starts an instance for each connection, which any visitor can make fail. */
const jobsOf = (id: string, want: Want, { jobs }: States): readonly UnitState[] =>
  id.endsWith('.timer') ? jobs : undeclared(jobs, want).filter((job) => !/@\d+-/.test(job.id))

/** A site run unmasks only declared units, so it cannot start such a socket. */
const whyMasked = (id: string, want: Want, { own, jobs }: States): ResourceCheck | undefined => {
  const job = undeclared(jobs, want).find(({ loaded }) => loaded === 'masked')
  if (job === undefined || !id.endsWith('.socket') || isRunning(own.active)) return undefined
  const unmask = job.unitFile === 'masked-runtime' ? 'unmask --runtime' : 'unmask'
  return {
    name: `${id} runs`,
    well: false,
    answer: `${id} cannot start, because ${job.id} is masked`,
    remedy: `systemctl ${unmask} ${quote(job.id)} && systemctl restart ${quote(id)}`,
    failsRunAfter: 0,
  }
}

const runs = (unit: UnitState, mustRun: boolean, now: number, loaded = 'loaded'): ResourceCheck => {
  const name = shortName(unit)
  const check = { name: `${name} runs`, hint: logOf(unit) }
  const frozen = whyFrozen(name, unit)
  if (frozen) return { ...check, well: false, ...frozen }
  const gap = isRunning(unit.active) ? crashGap(unit.failures, now) : undefined
  if (unit.awaitsRestart || gap !== undefined || hasFailedToStart(unit)) {
    const problem = unit.failures.length > 1 ? 'keeps crashing' : 'has crashed, and waits for its restart'
    return { ...check, well: false, answer: because(`${name} ${problem}`, unit), failsRunAfter: RECOVERY + (gap ?? 0) }
  }
  // a worker may do that on purpose
  if (unit.endsAtOnce) {
    const answer = `${name} ends at once after its start`
    return { ...check, well: false, warns: true, answer, ifChanged: answer }
  }
  if (unit.active === 'failed' && !(mustRun && unit.wasStopped))
    return { ...check, well: false, answer: because(`${name} has failed`, unit), failsRunAfter: 0 }
  if (mustRun && !isRunning(unit.active)) {
    const answer = loaded === 'not-found' ? `${name} does not run (no unit)` : `${name} is stopped`
    return { ...check, well: false, answer, failsRunAfter: 0 }
  }
  // an init script that only sets something up looks the same
  if (mustRun && unit.forks && unit.remains) {
    const answer = `${name} counts as active, but its process has ended`
    return {
      ...check,
      well: false,
      warns: true,
      answer,
      ifChanged: answer,
      remedy: `systemctl restart ${quote(unit.id)}`,
    }
  }
  const ended = `${name} ran before, and has ended`
  if (unit.forks && unit.remains) return { ...check, well: true, answer: unit.active, ifChanged: ended }
  if (!isRunning(unit.active))
    return { ...check, well: true, answer: unit.active, isMoot: true, ...(unit.isDaemon && { ifChanged: ended }) }
  const isEarly = unit.active === 'active' && unit.unprovedFor !== undefined && unit.unprovedFor < EARLY
  return { ...check, well: true, answer: unit.active, ...(isEarly && { failsRunAfter: EARLY }) }
}

/** A start can take minutes to time out, so the time between the failures does not count. */
const hasFailedToStart = ({ active, failures }: UnitState): boolean => active === 'activating' && failures.length > 1

const startsAgain = (unit: UnitState): readonly ResourceCheck[] => {
  const problem = unit.active === 'active' ? whyNoRestart(shortName(unit), unit) : undefined
  return problem ? [{ name: `${shortName(unit)} can start again`, well: false, hint: logOf(unit), ...problem }] : []
}

const lastRun = (job: UnitState): ResourceCheck => {
  const name = shortName(job)
  const frozen = whyFrozen(name, job)
  if (frozen) return { name: `last run of ${name}`, well: false, hint: logOf(job), ...frozen }
  const [since] = job.faults.overdue ?? []
  if (since !== undefined) {
    const answer = `${name} has been running since ${since}, so its timer has missed at least five starts. If it hangs, stop it. A timer's within sets a limit`
    return { name: `last run of ${name}`, well: false, answer, hint: logOf(job) }
  }
  const hasFailed = job.active === 'failed' || job.awaitsRestart || (!job.hasResult && job.failures.length > 0)
  return {
    name: `last run of ${name}`,
    well: !hasFailed,
    answer: hasFailed ? because(`the last run of ${name} failed`, job) : 'no failure',
    hint: logOf(job),
    repair: `systemctl start ${quote(job.id)}`,
  }
}

// Source: systemd.timer(5), "Description" and OnUnitActiveSec=
const whyNoNextRun = (job: UnitState, { repeats, awaitsFirstRun }: States): ResourceCheck | undefined => {
  const never = (why: string, verb: string): ResourceCheck => ({
    name: `next run of ${shortName(job)}`,
    well: false,
    answer: `${shortName(job)} is never started${why}`,
    repair: `systemctl ${verb} ${quote(job.id)}`,
  })
  if (repeats && job.remains) return never(' again, because it stays active: remove its RemainAfterExit=', 'stop')
  if (awaitsFirstRun && !isRunning(job.active))
    return never(', because its timer counts from its last run: add OnBootSec= or OnActiveSec=', 'start')
  return undefined
}

const logOf = ({ id }: UnitState): string => `journalctl -n 50 -u ${quote(id)}`

const shortName = ({ id }: UnitState): string => id.replace(/\.service$/, '')

const because = (problem: string, { lastError }: UnitState): string =>
  lastError ? `${problem}: ${lastError}` : problem
