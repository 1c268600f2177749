import { amended } from '../../declare/amended.ts'
import { factory } from '../../declare/mistakes.ts'
import { checkOptions } from '../../declare/options.ts'
import {
  type ApplyInput,
  type Change,
  creates,
  declare,
  describe,
  identityOf,
  isOfFiles,
  type PlanSoFar,
  type Resource,
  type ResourceType,
  Unknown,
} from '../../declare/resource.ts'
import { followsType } from '../../declare/search-keys.ts'
import { isDirectoryInput } from '../../declare/stamps.ts'
import { DeclarationError, ProbeError } from '../../errors.ts'
import { cachedFor } from '../../local/cached.ts'
import { sequence } from '../../local/host-script.ts'
import { callSite } from '../../text/call-site.ts'
import { checkInputs, declarationError, nameOf } from '../common/declared.ts'
import { need } from '../common/need.ts'
import { checkSeconds } from '../common/seconds.ts'
import { inProjectShell } from '../common/validation.ts'
import { afterEarlierSteps, handsStartOn, inheritedStart, isPlannedEarlier, unreadInputs } from './earlier-steps.ts'
import { isRunning, mayBeInactive, serviceHealth, stoppedParts } from './health.ts'
import { imageServiceType } from './in-image.ts'
import { installationOf, mayLink } from './install-section.ts'
import type { Inputs, Verb } from './marker.ts'
import { DISABLED_AFTER_MASK, isMasked, isUnmaskedEarlier, masking, startingOptionOf } from './mask.ts'
import { allPaths, type ServiceHave as Have, parseServices, probeServices, watchedOf } from './observe.ts'
import { SERVICE_OPTIONS, type ServiceOptions, type ServiceWant as Want } from './options.ts'
import { serviceProgram } from './program.ts'
import { declaringUnits, rehearsal, serviceScript } from './script.ts'
import { mergeServices, serviceSteps } from './steps.ts'
import { serviceThings } from './things.ts'

export type { ServiceOptions }

type Applying = Omit<ApplyInput<Want, Have>, 'upload'>

const applyService = ({ id, want, have, changes, isImported, untilNext }: Applying): string =>
  serviceScript({
    unit: id,
    want,
    changes: new Set(changes.map(({ property }) => property)),
    watched: watchedOf(want),
    observed: Unknown.is(have) ? undefined : have,
    parts: Unknown.is(have) ? [] : stoppedParts(want, have.states).map((part) => part.id),
    // Ansible leaves the former links
    formerLinks: Unknown.is(have) || isImported ? [] : have.links,
    mayFail: handsStartOn(want, changes),
    isFollowed: untilNext?.().every(isOfFiles) ?? false,
    noBlock: want.noBlock ?? false,
    reloadFirst: want.reloadBeforeRestart,
    validate: want.validate,
    within: withinOf(id, want),
  })

/** Restarts are state, not events: a marker records the files that the running invocation started with. */
export const serviceType: ResourceType<Want, Have> = {
  name: 'service',
  effect: 'none',
  probe: probeServices,
  parse: parseServices,
  diff: (want, observed, plan) => {
    const have = afterEarlierSteps(observed, plan)
    if (want.running !== false && !want.masked) refuseOverrides(want, have, plan)
    const mask = masking(want, have, plan)
    const changes = [
      ...daemonReload(have),
      ...(want.masked ? [] : mask),
      ...enablement(want, have, plan),
      ...(want.running === false ? stop(have) : want.running || isActive(have) ? run(want, have, plan) : []),
      ...startParts(want, have),
      ...afterCommand(want, have, plan),
      ...(want.masked ? mask : []),
    ].filter((change) => !isPlannedEarlier(change, plan))
    if (changes.some(({ property }) => ['enabled', 'running'].includes(property))) refuseUnloadable(want, have, plan)
    const [only, ...others] = changes
    const recurs = only?.was === 'stopped' && others.length === 0 && mayBeInactive(want, have.states)
    return [...inheritedStart(plan), ...(recurs ? [{ ...only, to: 'started', was: 'recurring' as const }] : changes)]
  },
  apply: applyService,
  health: serviceHealth,
  things: serviceThings,
  inImage: (resource) => [amended(resource, { type: imageServiceType }) as Resource],
  batches: { shared: ({ declared }) => (declared === undefined ? '' : declaringUnits(declared)) },
  program: serviceProgram((id, want, have, property) =>
    sequence(
      // an undo has scripts of its own, and goes back to the parts that were observed
      declaringUnits(new Set(have.states.parts.flatMap((part) => (want.declared?.has(part.id) ? part.id : [])))),
      applyService({ id, want, have, changes: [{ property, from: '', to: '' }] }),
    ),
  ),
  faults: ({ enabled, lacksInstall }, { unitFile, states }) =>
    enabled && (lacksInstall ?? unitFile === 'static') && !states.isStartedByOthers
      ? [
          {
            message: 'it would not start at boot, because it has no [Install] section',
            hint: 'add [Install] with WantedBy=multi-user.target to its file, or leave out enabled',
            mayEndWith: (change) => mayLink(states.own.id, change, lacksInstall),
          },
        ]
      : [],
  paths: {
    among: ({ id, want }, resources) => ({
      ...want,
      declared: unitsIn(resources),
      ...(want.enabled && installationOf(id, resources)),
    }),
  },
  owners: {
    merge: mergeServices,
    steps: serviceSteps,
    foreign: (_, { overrides }) => overrides.map(({ path, does }) => ({ property: path, from: '(absent)', to: does })),
  },
  guards: {
    rehearse: ({ want: { validate, running, restartOn = [], reloadOn = [] }, changes }, earlier) => {
      const starts = changes.some(
        ({ property }) => ['restart', 'reload'].includes(property) || (property === 'running' && running !== false),
      )
      if (validate === undefined || !starts) return undefined
      const inputs = new Set([...restartOn, ...reloadOn].map(identityOf))
      // the validator may need what another change makes
      const isBlind = earlier.others.some(
        ({ resource, kind, changes: theirs }) =>
          kind === 'provisional' ||
          inputs.has(identityOf(resource)) ||
          theirs.some(creates) ||
          !(resource.type === serviceType || resource.type.restarts?.nonDisruptive?.(theirs)),
      )
      return isBlind ? undefined : rehearsal(earlier.staged, validate)
    },
  },
  restarts: {
    reasons: ['definition', 'running', 'parts', 'restart', 'reload'],
    // a unit that did not exist cannot have been running
    nonDisruptive: (changes) =>
      changes.every(({ property, was }) => was === 'uninstalled' || !['running', 'restart'].includes(property)),
  },
  order: {
    // a link in a directory may lead to any file of the role
    rechecks: (want) => inputDirectories(want).length > 0,
    directories: (want) => inputDirectories(want),
    ifInstalled: (want, have) => [
      ...(want.enabled === false ? [{ property: 'enabled', from: '(a package may enable it)', to: 'no' }] : []),
      ...(want.running === false ? [{ property: 'running', from: '(a package may start it)', to: 'stopped' }] : []),
      ...ifStarted(want, have, 'a package'),
    ],
  },
}

/**
 * A systemd unit: `service('docker', { enabled: true, running: true, restartOn: [config] })`.
 * A name without a suffix means `.service`. @throws DeclarationError. Source: systemctl(1), systemd.unit(5).
 */
export const service = factory((name: string, options: ServiceOptions): Resource<ServiceOptions> => {
  checkOptions(`service ${name}`, options, SERVICE_OPTIONS)
  if (!/^[A-Za-z0-9:_.\\@-]{1,200}$/.test(name))
    throw new DeclarationError(`service ${JSON.stringify(name)}: not a unit name`, { at: callSite() })
  checkInputs(`service ${name}`, [...(options.restartOn ?? []), ...(options.reloadOn ?? [])])
  const starting = options.masked && startingOptionOf(options)
  if (starting) throw declarationError(`service ${name}`, `a masked unit cannot have ${starting}`)
  withinOf(name, options)
  if (options.reloadBeforeRestart !== undefined) withinOf(name, options.reloadBeforeRestart)
  const unit = /\.(service|socket|timer|path|mount|automount|swap|target)$/.test(name) ? name : `${name}.service`
  const { validate } = options
  return declare(serviceType, unit, {
    ...options,
    ...(validate !== undefined && { validate: inProjectShell(`service ${name}`, validate) }),
  })
})

const unitsIn = cachedFor(
  (resources: readonly Resource[]): ReadonlySet<string> =>
    new Set(resources.flatMap(({ type, id }) => (type === serviceType ? id : []))),
)

const inputDirectories = cachedFor((want: Want): readonly string[] =>
  want.running === false ? [] : allPaths([{ want }]).filter(isDirectoryInput),
)

/** Seconds. @throws DeclarationError */
const withinOf = (name: string, { within = '600s' }: Pick<ServiceOptions, 'within'>): number =>
  checkSeconds(`service ${name}`, 'within', within)

/** @throws ProbeError if foreign settings change behaviour that the unit's role relies on. */
const refuseOverrides = ({ keep }: ServiceOptions, { overrides }: Have, plan: PlanSoFar): void => {
  const refused = overrides
    .filter(({ path, matters }) => matters && !keep?.includes(nameOf(path)) && !keep?.includes('*'))
    .filter(({ path, isMask }) => !(isMask && isUnmaskedEarlier(nameOf(path), plan)))
  if (refused.length === 0) return
  const masked = refused.filter(({ isMask }) => isMask).map(({ path }) => nameOf(path))
  if (masked.length === refused.length) {
    const names = [...new Set(masked)].join(' ')
    throw new ProbeError(`it needs ${names}, which is masked`, { hint: `systemctl unmask ${names} on the host` })
  }
  const names = refused.map(({ path }) => nameOf(path)).join(', ')
  const kept = keep && `; or keep it with a var of the role: keep: [${names}]`
  throw new ProbeError(
    `foreign settings change how it runs: ${refused.map(({ path, does }) => `${path} ${does}`).join('; ')}`,
    {
      hint: `remove it and run systemctl daemon-reload${kept ?? ''}`,
    },
  )
}

// Source: systemctl(1), "LOAD"; org.freedesktop.systemd1(5), LoadState
const refuseUnloadable = (want: Want, have: Have, plan: PlanSoFar): void => {
  const { enabled, running, keepsMask } = want
  const { loaded } = have
  if (runsUnloaded(have)) return
  need(plan, loaded !== 'not-found', 'there is no such unit')
  need(plan, loaded !== 'bad-setting' && loaded !== 'error', `systemd cannot load the unit (${loaded})`)
  // systemd stops a masked unit, and a command may unmask it
  const isBlocked = (enabled ? keepsMask : running) && !losesMask(want, have, plan)
  if (loaded === 'masked' && isBlocked && !followsType(['command'], plan.follows))
    throw new ProbeError('the unit is masked', { hint: 'systemctl unmask it on the host, unless the mask is intended' })
}

const losesMask = ({ masked }: Want, have: Have, plan: PlanSoFar): boolean =>
  isMasked(have) && (masked === false || isUnmaskedEarlier(have.states.own.id, plan))

const isActive = ({ active }: Have): boolean => isRunning(active)

/** Its file was missing at the last reload of systemd, and is back. */
const runsUnloaded = (have: Have): boolean => have.loaded === 'error' && isActive(have)

const daemonReload = (have: Have): readonly Change[] =>
  have.needReload || runsUnloaded(have)
    ? [{ property: 'definition', from: 'older than its unit file', to: 'loaded again' }]
    : []

const enablement = (want: Want, have: Have, plan: PlanSoFar): readonly Change[] => {
  const { enabled, declared } = want
  const { unitFile, loaded, unlinked } = have
  // Ansible masks first, and then takes the unit for disabled
  if (enabled === undefined || (want.masked && want.keepsMask)) return []
  if (!enabled && losesMask(want, have, plan)) return [DISABLED_AFTER_MASK]
  // systemctl enables and disables an `indirect` unit through the units of its `Also=`
  const also = (state: string) =>
    have.states.also.flatMap(({ id, unitFile }) => (unitFile === state && !declared?.has(id) ? [id] : []))
  if (!enabled) {
    const isOn = ['enabled', 'enabled-runtime'].includes(unitFile) || also('enabled').length > 0
    return isOn ? [{ property: 'enabled', from: 'yes', to: 'no' }] : []
  }
  if (unitFile === 'masked' || loaded === 'masked') return [{ property: 'enabled', from: 'masked', to: 'yes' }]
  // a unit without an [Install] section, or one that is an alias, has nothing to enable
  if (['static', 'alias', 'generated'].includes(unitFile)) return []
  if (!['enabled', 'indirect'].includes(unitFile)) return [{ property: 'enabled', from: 'no', to: 'yes' }]
  const missing = [...unlinked, ...also('disabled')]
  return missing.length === 0 ? [] : [{ property: 'enabled', from: `not for ${missing.join(', ')}`, to: 'yes' }]
}

const startParts = (want: Want, have: Have): readonly Change[] => {
  const parts = want.running && isActive(have) ? stoppedParts(want, have.states) : []
  if (parts.length === 0) return []
  const from = parts.map(({ id, active }) => `${id} is ${active}`).join(', ')
  const was = parts.some(({ active }) => active === 'failed') ? 'failed' : 'stopped'
  return [{ property: 'parts', from, to: 'active', was }]
}

const stop = (have: Have): readonly Change[] =>
  isActive(have) ? [{ property: 'running', from: have.active, to: 'stopped' }] : []

const start = ({ loaded, active }: Have): Change =>
  loaded === 'not-found'
    ? { property: 'running', from: 'no unit', to: 'active', was: 'uninstalled' }
    : { property: 'running', from: active, to: 'active', was: active === 'failed' ? 'failed' : 'stopped' }

const run = (want: ServiceOptions, have: Have, plan: PlanSoFar): readonly Change[] => {
  if (!isActive(have)) return [start(have)]
  if (have.isQueued) return []
  const restart = because('restart', want, plan) ?? stale(have, have.restart)
  if (restart !== undefined) return [{ property: 'restart', from: restart, to: 'restarted' }]
  const reload = because('reload', want, plan) ?? (wasReloaded(have) ? undefined : stale(have, have.reload))
  if (reload === undefined) return []
  // systemd does not reload a unit that is not ready yet, such as one that waits for its peers
  if (have.active === 'activating') return [{ property: 'restart', from: reload, to: 'restarted' }]
  return [{ property: 'reload', from: reload, to: 'reloaded' }]
}

/** A unit that an earlier change starts has not read the files that are written after that change. */
const ifStarted = (want: ServiceOptions, have: Have, starter: string): readonly Change[] => {
  if (want.running !== undefined || isActive(have)) return []
  const from = `(${starter} may start it)`
  if (want.restartOn?.length) return [{ property: 'restart', from, to: 'restarted' }]
  return want.reloadOn?.length ? [{ property: 'reload', from, to: 'reloaded' }] : []
}

// A vendor's install script starts a unit as a package does.
const afterCommand = (want: ServiceOptions, have: Have, plan: PlanSoFar): readonly Change[] => {
  const restartOn = want.restartOn?.filter(plan.triggersRestart) ?? []
  const reloadOn = want.reloadOn?.filter(plan.triggersRestart) ?? []
  const changes = ifStarted({ ...want, restartOn, reloadOn }, have, 'a command')
  return changes.length > 0 && followsType(['command'], plan.follows) ? changes : []
}

const because = (verb: Verb, want: ServiceOptions, plan: PlanSoFar): string | undefined => {
  const changed = unreadInputs(verb, want[`${verb}On`] ?? [], plan)
  return changed.length === 0 ? undefined : `${changed.map(describe).join(', ')} changes`
}

/** Why the running invocation is older than its files, or undefined. */
const stale = ({ marker, invocation }: Have, { isStale, newest }: Inputs): string | undefined => {
  if (!isStale) return undefined
  return marker?.invocation === invocation ? 'runs with older files' : `was started before ${newest?.path} was changed`
}

/** Whether somebody else has reloaded the unit since its files changed. */
const wasReloaded = ({ marker, invocation, reloadedAt = 0, reload: { newest, isWhole } }: Have): boolean => {
  if (newest === undefined || !isWhole || reloadedAt <= newest.ctime) return false
  // a change that left no time, such as a link to an older file, shows only in the marker
  return marker?.invocation !== invocation || newest.ctime > (marker.writtenAt ?? Number.POSITIVE_INFINITY)
}
