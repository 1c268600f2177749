/** Finds the causes of failures in what `status` has seen. */

import { type Health, isUnanswered, problemOf } from '../../core/converge/health/examine.ts'
import type { HealthCheck } from '../../core/declare/health.ts'
import { wasDown } from '../../core/declare/resource.ts'
import type { ErrorEvent, PlannedEvent } from '../../core/events/schema.ts'
import { stoppedRollout } from './status-rollout.ts'

/** The input for an overview. */
export type Seen = Readonly<{
  hosts: readonly string[]
  /** In play order. `builtOn` lists the roles that a role requires. */
  roles: readonly Readonly<{ name: string; builtOn: readonly string[]; hosts: readonly string[] }>[]
  found: readonly Health[]
  /** The planned changes per host. */
  planned: Readonly<Record<string, readonly PlannedEvent[]>>
  errors: readonly ErrorEvent[]
  /** Hosts that did not answer. */
  silent: readonly string[]
  /** Hosts whose resources were not checked, such as after an error in a role. Default: none. */
  unprobed?: readonly string[]
  commands: Commands
}>

/** Builds the commands that fix problems, for the current inventory. */
export type Commands = Readonly<{
  site: string
  /** A playbook with its arguments. */
  playbook: (name: string, words: readonly string[]) => string
  /** Turns a machine on. Undefined if Caravan cannot. */
  turnOn: (host: string) => string | undefined
  /** Gives a host's place to a new machine. Undefined if the host is in no cluster. */
  replace?: (host: string) => string | undefined
  /** Shows all checks of a role on a host. Undefined if they are shown already. */
  details: (host: string, role: string) => string | undefined
}>

/** A cause on one host. `reach`: the scope of failures that it can explain. */
export type Found = Readonly<{
  host: string
  role: string | undefined
  problem: string
  isOff?: true
  ifLost?: string | undefined
  reach: 'all' | 'host' | 'role' | 'none'
  command?: string | undefined
  /** Replaces `command`. `HOSTS` stands for all hosts with the same cause. */
  remedy?: HealthCheck['remedy']
  hint?: string | undefined
}>

/** The causes that need no comparison of roles. A root cause replaces what else its role or its host shows. */
export const firstCauses = (seen: Seen): readonly Found[] => {
  const roots = seen.hosts.flatMap((host) => rootCauses(seen, host))
  const isReplaced = ({ host, role }: Found) =>
    roots.some((root) => root.host === host && (root.reach === 'all' || root.role === role))
  // requests to a broken agent make every probe slow
  const isSlowness = ({ reach, host }: Found) =>
    reach === 'none' && (roots.length > 0 || hasOnlyKnownFaults(seen, host))
  // a guard that asks a broken cluster looks like drift
  const isEffect = ({ host, role = '' }: Found) =>
    explaining(roots, host, needsOf(seen, role)) !== undefined ||
    (roots.length > 0 && failedChecks(seen, host, role).every(({ check }) => check.ofOthers))
  const halfway = seen.roles
    .flatMap(({ name }) => stoppedRollout(seen, name).map((cause): Found => ({ ...cause, reach: 'role' })))
    .filter((cause) => !isEffect(cause))
  const isOfRollout = ({ host, role = '' }: Found) => explaining(halfway, host, needsOf(seen, role)) !== undefined
  return [
    ...seen.silent.map((host) => causeOfSilentHost(seen, host)),
    ...roots,
    ...[...seen.hosts.flatMap((host) => refusals(seen, host)), ...stopped(seen)].filter(
      (one) => !isReplaced(one) && !isSlowness(one),
    ),
    ...halfway,
    ...drifted(seen).filter((one) => !isEffect(one) && !isOfRollout(one)),
  ]
}

/** Whether each failed check of a host has a definite answer and a remedy, so that its load has hidden nothing. */
const hasOnlyKnownFaults = ({ found }: Seen, host: string): boolean => {
  const failed = found.filter((one) => one.host === host && !one.well)
  return failed.length > 0 && failed.every((one) => remedyOf(one) !== undefined && !one.check.ofOthers)
}

const rootCauses = (seen: Seen, host: string): readonly Found[] => {
  const failed = seen.found.filter((one) => one.host === host && !one.well && !isUnanswered(one))
  const isolated = failed.find(({ check }) => check.isolates)
  if (isolated !== undefined) return [{ ...complaint(seen, isolated), reach: 'all' }]
  return failed.filter(({ check }) => check.rootCause).map((one) => complaint(seen, one))
}

export const isOverloaded = (seen: Pick<Seen, 'errors'>, host: string): boolean =>
  errorsOf(seen, host).some(({ overloaded }) => overloaded)

export const failedChecks = ({ found }: Seen, host: string, role: string): readonly Health[] =>
  found.filter((one) => one.host === host && one.role === role && !one.well)

export const driftOf = ({ planned }: Seen, host: string, role: string): readonly PlannedEvent[] =>
  (planned[host] ?? []).filter((one) => one.role === role && one.kind === 'firm')

/** Roles with both failed checks and drift. Stopped services are a separate cause. */
const drifted = (seen: Seen): readonly Found[] =>
  seen.hosts.flatMap((host) =>
    seen.roles.flatMap(({ name: role }) => {
      // the run that would fix the drift is refused
      if (errorsOf(seen, host).some((error) => error.role === role && error.type === 'precondition')) return []
      const drift = driftOf(seen, host, role)
      const isStopped = drift.some(startsService)
      const [first, ...more] = drift
      if (first === undefined || isStopped || failedChecks(seen, host, role).length === 0) return []
      const problem = `${inWords(first)}${more.length === 0 ? '' : `, and ${more.length} more`}`
      return [{ host, role, problem, reach: 'role', command: seen.commands.site }]
    }),
  )

const errorsOf = ({ errors }: Pick<Seen, 'errors'>, name: string): readonly ErrorEvent[] =>
  errors.filter(({ host }) => host === name)

const causeOfSilentHost = (seen: Seen, host: string): Found => {
  const [error] = errorsOf(seen, host)
  const cause = { host, role: undefined, reach: 'all' } as const
  if (error === undefined) return { ...cause, problem: 'does not answer', isOff: true }
  if (error.unanswered === undefined) return { ...cause, problem: error.message, hint: error.hint }
  const problem = `does not answer (${error.unanswered.address}, port ${error.unanswered.port})`
  return {
    ...cause,
    problem,
    isOff: true,
    command: seen.commands.turnOn(host),
    hint: 'turn it on',
    ifLost: seen.commands.replace?.(host),
  }
}

/** Problems that block a site run on the host, such as a full disk. */
const refusals = (seen: Seen, host: string): readonly Found[] => {
  if (seen.silent.includes(host)) return []
  const own = seen.found.filter((one) => one.host === host)
  return errorsOf(seen, host).flatMap((error): readonly Found[] => {
    const { role, resource, type, hint } = error
    if (error.overloaded) return [{ host, role, problem: error.message, reach: 'none', hint }]
    if (resource !== undefined && type !== 'precondition' && !seen.unprobed?.includes(host)) return []
    // a check may word the same problem, such as a full disk. A missing leader is only its effect
    const check = own.find((one) => one.role === role && !one.well && !one.check.same && remedyOf(one) !== undefined)
    const problem = check === undefined ? aboutResource(error) : problemOf(check)
    return [{ host, role, problem, reach: 'host', remedy: check?.check.remedy, hint }]
  })
}

const aboutResource = ({ resource, type, message }: ErrorEvent): string =>
  resource === undefined || type === 'precondition' || message.includes(resource) ? message : `${resource}: ${message}`

/** Changes that a run would refuse. They only warn, because the host works. */
export const refusedChanges = ({ errors }: Seen): readonly Found[] =>
  errors.flatMap(({ host, role, hint, ...error }) =>
    host === undefined
      ? []
      : [{ host, role, problem: `a run would fail: ${aboutResource(error)}`, reach: 'none', hint }],
  )

/** The wording for the first of a resource's changes whose `was` is in the table. */
const wordingOf = ({ changes }: PlannedEvent, wordings: Readonly<Record<string, string>>): string | undefined =>
  changes.flatMap(({ was = '' }) => wordings[was] ?? [])[0]

const startsService = ({ changes }: PlannedEvent): boolean => changes.some(wasDown)

/** Stopped and crashing services. A service is omitted if a role that it depends on is also stopped. */
const stopped = (seen: Seen): readonly Found[] =>
  seen.hosts.flatMap((host) => {
    const { roles, found, planned, errors, commands } = seen
    const down = found.filter(
      (health) => health.host === host && !health.well && health.resource !== undefined && !health.check.ofOthers,
    )
    const services = down.map((health): Found => {
      const { role, resource, answer, hint = '', check } = health
      if (check.remedy !== undefined || check.visit !== undefined) return complaint(seen, health)
      // an overloaded host has no plan
      const isPlanned = isOverloaded({ errors }, host) || planned[host]?.some((change) => change.resource === resource)
      const command = isPlanned ? commands.site : commands.playbook('exec', ['--limit', host, hint])
      return { host, role, problem: answer, reach: 'role', command }
    })
    const stops = new Set(services.map(({ role }) => role))
    return services.filter(
      ({ role }) => !roles.some(({ name, builtOn }) => name === role && builtOn.some((needed) => stops.has(needed))),
    )
  })

/** A role and its transitive dependencies. */
export const needsOf = ({ roles }: Seen, role: string): ReadonlySet<string> => {
  const needs = new Set([role])
  // a loop over a set also visits the members that it adds
  for (const known of needs)
    for (const next of roles.findLast(({ name }) => name === known)?.builtOn ?? []) needs.add(next)
  return needs
}

/** Finds the cause of a role's failure on a host. Prefers a cause on the same host. */
export const explaining = (causes: readonly Found[], host: string, needs: ReadonlySet<string>): Found | undefined => {
  const explains = ({ reach, host: where, role: what = '' }: Found): boolean =>
    reach === 'all' || (reach === 'host' && where === host) || (reach === 'role' && needs.has(what))
  return causes.find((one) => one.host === host && explains(one)) ?? causes.find(explains)
}

/** `certificate /etc/x.pem has expired`, `file /etc/hosts is missing`, `sysctl vm.max_map_count is not as declared` */
const inWords = (planned: PlannedEvent): string => {
  const state = wordingOf(planned, { expired: 'has expired', expiring: 'expires soon', absent: 'is missing' })
  return `${planned.resource} ${state ?? 'is not as declared'}`
}

/** A definite answer outranks a timeout. */
export const complaints = (seen: Seen, bad: readonly Health[]): readonly Found[] => {
  const first = bad.find((health) => !isUnanswered(health) && !health.check.standsAlone && !health.check.ofOthers)
  const main = bad[0] && isUnanswered(bad[0]) ? (first ?? bad[0]) : bad[0]
  return bad.filter((health) => health === main || health.check.standsAlone).map((health) => complaint(seen, health))
}

/** Reports a failed check that has no other known cause. */
export const complaint = (seen: Seen, first: Health): Found => {
  const { host, role, check } = first
  const reach = check.ofOthers ? 'none' : 'role'
  return {
    host,
    role,
    problem: problemOf(first),
    reach,
    remedy: remedyOf(first),
    ...nextStep(seen, first),
  }
}

/** Without a remedy: the check's own advice, the role's checks in full, and from there the log of its program. */
const nextStep = ({ commands, found }: Seen, health: Health): Pick<Found, 'command' | 'hint'> => {
  const { host, role, check } = health
  if (check.hint !== undefined && !isUnanswered(health)) return { hint: check.hint }
  const onHost = (command: string) => commands.playbook('exec', ['--limit', host, command])
  if (health.hint) return { command: onHost(health.hint) }
  const details = commands.details(host, role)
  if (details !== undefined) return { command: details }
  const ofRole = found.filter((one) => one.host === host && one.role === role && one.hint)
  const log = (ofRole.find(({ resource }) => resource === `service ${role}.service`) ?? ofRole[0])?.hint
  return log === undefined || check.warns ? { hint: `the check expects ${check.expect}` } : { command: onHost(log) }
}

const remedyOf = (health: Health): HealthCheck['remedy'] => (isUnanswered(health) ? undefined : health.check.remedy)
