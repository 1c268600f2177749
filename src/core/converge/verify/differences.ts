import { amended } from '../../declare/amended.ts'
import { describe, type Resource, thingOf, Unknown, writtenBy } from '../../declare/resource.ts'
import type { CaravanError } from '../../errors.ts'
import { upwards } from '../../text/paths.ts'
import { type HostRun, leaveRun, type RunInput } from '../host-run.ts'
import type { Entry } from '../observe/compile.ts'
import { undeclaredLinks } from '../observe/input-links.ts'
import { Denied } from '../paths/root-alone.ts'
import { type Planned, planHost } from '../plan/plan.ts'
import { driftOf, overruledIn } from '../plan/recurring.ts'
import { notConverged } from '../plan-event.ts'
import { notWorking } from './working.ts'

const isOpaque = ({ resource }: Entry): boolean => resource.sequence?.isOpaque === true

const mayBeUndone = ({ resource }: Entry): boolean => resource.sequence?.onDifference === 'warn'

/** The steps up to the last script that has run. It may have undone them, and need not meet its own guard. */
const leftToCommands = (entries: readonly Entry[], { made }: HostRun): ReadonlySet<Entry> => {
  const last = made.findLast(isOpaque)
  const before = entries.slice(0, entries.findIndex(({ identity }) => identity === last?.identity) + 1)
  // a service that has crashed still fails the run
  return new Set(before.filter((entry) => mayBeUndone(entry) && !entry.resource.want.running))
}

const pathsOf = (resource: Resource): readonly string[] => writtenBy(resource).map(({ path }) => path)

/** A step may undo an earlier one at its path or below it, or the guard of an earlier script. */
const leftToTasks = ({ entries, made }: HostRun): readonly Entry[] => {
  const identities = new Set(made.map(({ identity }) => identity))
  const followed = new Set(made.flatMap(({ resource }) => resource.sequence?.reobserveAfter ?? []))
  const last = entries.findIndex(({ identity }) => identity === made.at(-1)?.identity)
  const changedLater = new Set<string>()
  const belowChanges = new Set<Entry>()
  for (const entry of entries.filter(mayBeUndone).toReversed()) {
    const paths = pathsOf(entry.resource)
    if (paths.flatMap(upwards).some((path) => changedLater.has(path))) belowChanges.add(entry)
    if (identities.has(entry.identity)) for (const path of paths) changedLater.add(path)
  }
  return entries.filter(
    (entry, index) =>
      belowChanges.has(entry) || followed.has(thingOf(entry.resource)) || (index < last && isOpaque(entry)),
  )
}

const differencesIn = (
  entries: readonly Entry[],
  { host, haves, approved, made }: HostRun,
): readonly CaravanError[] => {
  const state = { host: host.name, entries, haves }
  const { problems, planned } = driftOf(state, planHost(state))
  const wasPlanned = (identity: string) => approved.has(identity) || made.some((work) => work.identity === identity)
  // a resource that is only checked again is as declared
  const errorOf = (work: Planned) =>
    notWorking(work, haves) ?? (work.isRecheck ? [] : notConverged(work, wasPlanned(work.identity)))
  return [...problems, ...planned.flatMap(errorOf)]
}

/** The script of an imported task with `ignore_errors` always succeeds, so only its state shows a failure. */
const warnOfFailedAttempts = (hostRun: HostRun, { emit }: RunInput): void => {
  const made = new Set(hostRun.made.map(({ identity }) => identity))
  // the strict type has the identity of the thing's first state, which the resource may supersede
  const tried = hostRun.entries.flatMap(({ resource, ...entry }) =>
    resource.strictType && made.has(entry.identity)
      ? { ...entry, resource: amended(resource, { type: resource.strictType, sequence: {} }) }
      : [],
  )
  for (const { details } of tried.flatMap((entry) => differencesIn([entry], hostRun)))
    emit({
      event: 'warning',
      host: hostRun.host.name,
      message: `${details.resource} still differs, and its task ignores errors`,
      hint: 'to see the error, remove attempt() around it',
    })
}

const warnOfUndone = (entries: readonly Entry[], by: string, advice: string, hostRun: HostRun, { emit }: RunInput) => {
  for (const { details } of entries.flatMap((entry) => differencesIn([entry], hostRun)))
    emit({
      event: 'warning',
      host: hostRun.host.name,
      message: `${details.resource} is not as declared after ${by} of this run`,
      hint: `${advice}, or the next run repeats the change`,
    })
}

/** The plan did not know these links of its input directories, for example because a package has just brought them. */
const newLinkTargets = ({ resource }: Entry, { haves, site, compiledLinks }: HostRun): readonly string[] =>
  [...undeclaredLinks([resource], haves, site.placed).keys()].filter((target) => !compiledLinks?.has(target))

/** A second run would repeat the scripts of a sequence. */
const isLeftToRepeat = (entry: Entry, hostRun: HostRun, { repeat }: RunInput): boolean => {
  const { haves, entries, made } = hostRun
  const have = haves.get(entry.identity)
  const { followsLaterChange } = entry.resource.type.order ?? {}
  if (repeat === undefined || have === undefined || Unknown.is(have)) return false
  const newTargets = newLinkTargets(entry, hostRun)
  if (followsLaterChange === undefined && newTargets.length === 0) return false
  const later = made
    .slice(made.findIndex(({ identity }) => identity === entry.identity) + 1)
    .map(({ resource }) => resource)
  const isOutdated =
    followsLaterChange?.(have, later) || later.flatMap(writtenBy).some(({ path }) => newTargets.includes(path))
  return isOutdated && !entries.some(mayBeUndone) && differencesIn([entry], hostRun).length > 0
}

/** Fails a host for each resource that differs in its last probe. */
export const reportDifferences = (hostRun: HostRun, input: RunInput): void => {
  const overruled = overruledIn(hostRun.entries)
  const entries = hostRun.entries.filter(({ identity }) => !overruled.has(identity))
  const ofCommands = leftToCommands(entries, hostRun)
  const ofTasks = leftToTasks(hostRun).filter((entry) => !ofCommands.has(entry) && !overruled.has(entry.identity))
  const excused = new Set([...ofCommands, ...ofTasks])
  warnOfFailedAttempts(hostRun, input)
  // root reads such a file in the next run, which knows that it is private
  const readable = ofTasks.filter(({ identity }) => !(hostRun.haves.get(identity) instanceof Denied))
  warnOfUndone(readable, 'the later tasks', 'declare only the last state', hostRun, input)
  warnOfUndone([...ofCommands], 'the commands', 'declare the state that the commands leave', hostRun, input)
  const { stepwise = [], others = [] } = Object.groupBy(
    entries.filter((entry) => !excused.has(entry)),
    ({ resource }) => (resource.type.order?.mayDifferAgain ? 'stepwise' : 'others'),
  )
  for (const { details } of differencesIn(stepwise, hostRun))
    input.emit({ event: 'warning', host: hostRun.host.name, message: `the next run changes ${details.resource} again` })
  const repeated = others.filter((entry) => isLeftToRepeat(entry, hostRun, input))
  for (const { resource } of repeated) {
    const message = `another run is needed, because a later change has outdated ${describe(resource)}`
    input.emit({ event: 'warning', host: hostRun.host.name, message, hint: 'it starts now' })
    input.repeat?.()
  }
  const rest = others.filter((entry) => !repeated.includes(entry))
  for (const error of differencesIn(rest, hostRun)) leaveRun(hostRun, error, input.emit)
}
