import { setImmediate } from 'node:timers/promises'
import type { Facts, FactsOf, Host } from '../../declare/host.ts'
import { type Play, playsOfHost } from '../../declare/play.ts'
import { noProviders } from '../../declare/providers.ts'
import { thingOf } from '../../declare/resource.ts'
import { inputDirectoriesOf } from '../../declare/stamps.ts'
import { ProbeError } from '../../errors.ts'
import { openHosts } from '../../remote/open-hosts.ts'
import { controllerFacts, probeApis } from '../controller.ts'
import { active, eachActive, type HostRun, leaveRun, type RunInput, refuseStopped } from '../host-run.ts'
import { hasObserved } from './assign-owners.ts'
import { compileSite, type Entry, inputFor, NO_SITE } from './compile.ts'
import type { ObservedFacts } from './facts.ts'
import { sameFacts, watched } from './facts-cache.ts'
import { undeclaredLinks } from './input-links.ts'
import { type OtherFacts, otherFacts } from './other-facts.ts'
import { keepsFacts } from './outdated.ts'
import { isOverloaded } from './overload.ts'
import { privateIdsOf } from './private-files.ts'
import { type Haves, type Probe, probeAgain, undoRecordsOf } from './probe.ts'
import { probeWithAnswers } from './questions.ts'
import { cacheReplies, isInquiry, settleReplies } from './replies.ts'
import { tolerateErrors } from './unselected.ts'
import { warn } from './warnings.ts'

type Observing = RunInput &
  Readonly<{
    others: OtherFacts
    /** For each cluster resource identity, the host that probes it. */
    probers: Map<string, HostRun>
    /** The facts that each host reported. */
    facts: Map<HostRun, Facts>
    /** For each host, the errors of unselected roles in its last compilation. */
    leftOut: Map<HostRun, Map<string, string>>
  }>

export const observeAll = async (hostRuns: readonly HostRun[], given: RunInput): Promise<void> => {
  const input: Observing = {
    ...given,
    others: otherFacts(given),
    probers: new Map(),
    facts: new Map(),
    leftOut: new Map(),
  }
  const { fleet, forks, emit } = input
  const byHost = new Map(hostRuns.map((hostRun) => [hostRun.host, hostRun]))
  const runOf = (host: Host) => byHost.get(host) as HostRun
  const cached = new Map<Host, Facts | undefined>()
  const connect = async (host: Host): Promise<void> => {
    refuseStopped(input)
    if (runOf(host).api !== undefined) return
    await Promise.all([
      timePhase(runOf(host), 'connect', input, () => fleet.connect(host).then(() => undefined)),
      // Compile while ssh connects.
      setImmediate().then(() => cached.set(host, compileFromCache(runOf(host), input))),
    ])
  }
  const failed = (host: Host, error: unknown) => leaveRun(runOf(host), error, emit)
  const opening = { connect, ask: fleet.ask, forks, failed }
  const hosts = hostRuns.flatMap(({ api, host }) => (api === undefined ? [host] : []))
  await openHosts(hosts, opening, (host) => observeHost(runOf(host), cached.get(host), input))
  await confirmOtherFacts(hostRuns, input)
  await eachActive(hostRuns, input, (hostRun) => followLinks(hostRun, input))
  await observeUnanswered(hostRuns, input)
  // API resources may depend on the SSH connections, so the controller comes last.
  const controllers = hostRuns.flatMap(({ api, host }) => (api === undefined ? [] : [host]))
  await openHosts(controllers, opening, (host) => observeController(runOf(host), input))
  for (const message of new Set([...input.leftOut.values()].flatMap((errors) => [...errors.values()])))
    emit({ event: 'warning', message, hint: 'this run does not check it for conflicts with the selected roles' })
}

/** Runs one phase of a host, reports its start and end, and records its duration. */
const timePhase = async <T extends Partial<Probe> | undefined>(
  { host, seconds }: HostRun,
  phase: 'connect' | 'facts' | 'probe' | 'verify',
  { emit }: RunInput,
  work: () => Promise<T>,
  play?: string,
): Promise<T> => {
  emit({ event: 'phase', host: host.name, phase, ...(play === undefined ? {} : { play }) })
  const began = Date.now()
  const took = () => (Date.now() - began) / 1000
  try {
    const result = await work()
    emit({ event: 'phaseEnd', host: host.name, phase, seconds: took(), ...(result?.parts && { parts: result.parts }) })
    return result
  } finally {
    seconds[phase === 'connect' ? 'connect' : 'probe'] += took()
  }
}

/** Compiles and observes a host again if it has used missing or stale facts of another host. */
const confirmOtherFacts = async (hostRuns: readonly HostRun[], input: Observing): Promise<void> => {
  const unconfirmed = () => active(hostRuns).filter(input.others.isUnconfirmed)
  await eachActive(
    hostRuns.filter(({ compiled }) => compiled.some(isInquiry)),
    input,
    (hostRun) => confirmReplies(hostRun, input),
  )
  // each round settles at least one more host
  while (unconfirmed().length > 0) {
    await input.others.fetchFor(unconfirmed())
    await eachActive(unconfirmed(), input, async (hostRun) => {
      if (compileWithFacts(hostRun, input.facts.get(hostRun) as Facts, input))
        hostRun.haves = await observeEntries(hostRun, hostRun.compiled, 'probe', input)
      await confirmReplies(hostRun, input)
    })
  }
}

const confirmReplies = async (hostRun: HostRun, input: Observing): Promise<void> => {
  hostRun.parts.declareAgain = () => void compileWithFacts(hostRun, input.facts.get(hostRun) as Facts, input)
  await settleReplies(hostRun, (entries) => observeEntries(hostRun, entries, 'probe', input))
  cacheReplies(hostRun, input)
  // once the plan stands, no other host is queried any more
  hostRun.parts.declareAgain = () => {
    if (!compileWithFacts(hostRun, input.facts.get(hostRun) as Facts, input) || input.others.isUnconfirmed(hostRun))
      throw new ProbeError('the roles now need the facts of another host', { hint: 'run again' })
  }
}

/** A role that writes the target of an undeclared link gets a step, as if the link were declared. */
const followLinks = async (hostRun: HostRun, input: Observing): Promise<void> => {
  const readers = hostRun.compiled
    .map(({ resource }) => resource)
    .filter((resource) => inputDirectoriesOf(resource).length > 0)
  const links = undeclaredLinks(readers, hostRun.haves, hostRun.site.placed)
  if (links.size === 0) return
  hostRun.compiledLinks = links
  compileWithFacts(hostRun, input.facts.get(hostRun) as Facts, input)
  const things = new Set(readers.map(thingOf))
  const steps = hostRun.compiled.filter(({ resource }) => things.has(thingOf(resource)))
  await observeEntries(hostRun, steps, 'probe', input)
}

const observeController = async (hostRun: HostRun, input: Observing): Promise<void> => {
  while (!compileWithFacts(hostRun, controllerFacts(), input) || input.others.isUnconfirmed(hostRun)) {
    await input.others.fetchFor([hostRun])
    refuseStopped(input)
  }
  await observeEntries(hostRun, hostRun.compiled, 'probe', input)
}

/** Compiles a host from its cached facts. Hosts come in inventory order, so the first candidate is the prober. */
const compileFromCache = (hostRun: HostRun, input: Observing): Facts | undefined => {
  const cached = input.cache.get(hostRun.host)
  if (cached === undefined) return undefined
  hostRun.parts.replies = new Map(input.cache.replies?.get(hostRun.host, input.playbook))
  try {
    if (!compileWithFacts(hostRun, cached, input)) return undefined
  } catch {
    // The cached facts may be the cause. If not, the fresh ones bring the error back.
    hostRun.parts.replies.clear()
    return undefined
  }
  for (const { identity, resource } of hostRun.compiled)
    if (resource.one && !input.probers.has(identity)) input.probers.set(identity, hostRun)
  return cached
}

/** Observes a host's facts and selected resources: one round trip if the cached facts are current, else two. */
const observeHost = async (hostRun: HostRun, cached: Facts | undefined, input: Observing): Promise<void> => {
  const seen = await probeWithFacts(hostRun, cached === undefined ? 'facts' : 'probe', input)
  if (cached !== undefined && sameFacts(seen.observed.facts, cached)) return storeObservation(hostRun, seen, input)
  if (!compileWithFacts(hostRun, seen.observed.facts, input)) return storeObservation(hostRun, seen, input)
  storeObservation(hostRun, await probeWithFacts(hostRun, 'probe', input), input)
}

/** The other candidates probe a cluster resource only if its prober got no answer or left the run. */
const observeUnanswered = (hostRuns: readonly HostRun[], input: Observing): Promise<void> => {
  const unanswered = ({ compiled, haves }: HostRun) =>
    compiled.filter(({ identity }) => {
      const prober = input.probers.get(identity)
      return prober && !haves.has(identity) && (prober.failures.length > 0 || !hasObserved(prober, identity))
    })
  const candidates = hostRuns.filter((hostRun) => unanswered(hostRun).length > 0)
  return eachActive(candidates, input, (hostRun) => observeEntries(hostRun, unanswered(hostRun), 'probe', input))
}

/** It serves only once, because the next probe checks whether something has changed since. */
const takeFinalLook = (hostRun: HostRun) => {
  const haves = hostRun.finalLook
  hostRun.finalLook = undefined
  return haves && { haves }
}

/** Observes the facts too. Of the resources that the checks after the run's last change have seen, only programs are observed again. */
const probeFinally = async (hostRun: HostRun, entries: readonly Entry[], input: RunInput) => {
  const checked = takeFinalLook(hostRun)?.haves
  const due = entries.filter(({ resource, identity }) => resource.type.program || !checked?.has(identity))
  const resources = due.map(({ resource }) => resource)
  const seen = await probeWithAnswers(hostRun.host, hostRun.transport, resources, input)
  hostRun.latestFacts = seen.observed.facts
  input.cache.put(hostRun.host, seen.observed.facts)
  return { ...seen, haves: new Map([...(checked ?? []), ...seen.haves]) }
}

/** Adds to a host's observations, and returns the new ones. `play`: the play that is about to be applied. */
export const observeEntries = async (
  hostRun: HostRun,
  entries: readonly Entry[],
  phase: 'probe' | 'verify',
  input: RunInput,
  play?: number,
): Promise<Haves> => {
  const { api, host, transport } = hostRun
  const resources = entries.map(({ resource }) => resource)
  const name = play === undefined ? undefined : input.plays[play]?.role.name
  const work = async () => {
    if (api) return { haves: await probeApis(resources, api) }
    if (phase === 'probe') return probeAgain(host, transport, resources)
    if (keepsFacts(hostRun, input)) return takeFinalLook(hostRun) ?? probeAgain(host, transport, resources)
    return probeFinally(hostRun, entries, input)
  }
  const { haves } = await timePhase(hostRun, phase, input, work, name)
  hostRun.haves = new Map([...hostRun.haves, ...haves])
  input.conceal?.(privateIdsOf(hostRun))
  if (phase === 'verify') cacheReplies(hostRun, input)
  return haves
}

/** False: it failed with facts of other hosts that are not confirmed yet, so the host has no resources for now. */
const compileWithFacts = (hostRun: HostRun, facts: Facts, input: Observing): boolean => {
  const read = input.others.readerFor(hostRun)
  const own = watched(facts)
  const used = new Map([[hostRun.host.name, own]])
  const factsOf: FactsOf = (other) => used.set(other.name, read(other)).get(other.name) as Facts
  const host = { ...hostRun.host, facts: own, factsOf }
  hostRun.usedFacts = used
  const leftOut = new Map<string, string>()
  input.leftOut.set(hostRun, leftOut)
  const plays = input.plays.map((play, index) => (input.selected.has(index) ? play : tolerateErrors(play, leftOut)))
  try {
    const made = compileSite(
      plays,
      input.selected,
      host,
      input.inventory,
      input.providers,
      hostRun.parts.replies,
      hostRun.compiledLinks,
    )
    hostRun.site = made.site
    hostRun.compiled = hostRun.removal.addTo(made.entries)
  } catch (error) {
    hostRun.site = NO_SITE
    hostRun.compiled = []
    if (input.others.isUnconfirmed(hostRun)) return false
    throw error
  } finally {
    hostRun.entries = hostRun.compiled
  }
  input.conceal?.(hostRun.compiled.map(({ resource }) => resource.want))
  return true
}

/** Leaves out the cluster resources that another host probes. */
const probeWithFacts = async (hostRun: HostRun, phase: 'facts' | 'probe', input: Observing): Promise<Probe> => {
  const resources = hostRun.compiled
    .filter(({ identity, resource }) => !resource.one || (input.probers.get(identity) ?? hostRun) === hostRun)
    .map(({ resource }) => resource)
  const work = () => probeWithAnswers(hostRun.host, hostRun.transport, resources, input)
  const seen = await timePhase(hostRun, phase, input, work)
  input.others.report(hostRun.host, seen.observed.facts)
  return seen
}

const storeObservation = (
  hostRun: HostRun,
  { observed, records, vitals, strain, haves }: Probe,
  input: Observing,
): void => {
  verifyInventory(hostRun.host, observed)
  input.facts.set(hostRun, observed.facts)
  hostRun.haves = haves
  input.conceal?.(privateIdsOf(hostRun))
  if (isOverloaded(strain)) hostRun.overload = strain
  hostRun.applied = observed.applied
  hostRun.isManaged = observed.isManaged
  hostRun.records = records
  hostRun.undo.left = undoRecordsOf(haves).left
  hostRun.linkedInputs = observed.linkedInputs
  hostRun.connection = observed.connection
  const host = { ...hostRun.host, facts: observed.facts }
  const hostPlays = playsOfHost(input.plays, host, input.inventory)
  for (const index of input.selected) {
    const play = input.plays[index] as Play
    if (!hostPlays.includes(play)) continue
    const roleInput = inputFor(input.plays, play, host, input.inventory, true, input.providers ?? noProviders)
    for (const finding of play.role.preflight({ ...roleInput, vitals })) {
      if (finding.level === 'error') throw new ProbeError(finding.message, { role: play.role.name, hint: finding.hint })
      warn(finding, host.name, input)
    }
  }
}

// Other hosts are configured with this address, so it must be true.
const verifyInventory = (host: Host, { facts, addresses }: ObservedFacts): void => {
  if (host.privateIp === '' || facts.privateInterface !== undefined) return
  const found = addresses.filter(([name]) => name !== 'lo').map(([name, address]) => `${name} ${address}`)
  throw new ProbeError(`no interface has the private address ${host.privateIp} that the inventory gives this host`, {
    hint: `found: ${found.slice(0, 8).join(', ') || 'none'}; correct or remove privateIp, or attach the machine to the private network`,
  })
}
