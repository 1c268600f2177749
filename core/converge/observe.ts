import type { Facts, Host } from '../declare/host.ts'
import { type Play, playsOfHost } from '../declare/play.ts'
import { noProviders } from '../declare/providers.ts'
import { ProbeError } from '../errors.ts'
import { openHosts } from '../remote/open-hosts.ts'
import { keptSecrets } from './cluster/server-health.ts'
import { compile, type Entry, inputFor } from './compile.ts'
import { controllerFacts, probeApis } from './controller.ts'
import type { ObservedFacts } from './facts.ts'
import { sameFacts } from './facts-cache.ts'
import { type HostRun, leaveRun, type RunInput, refuseStopped } from './host-run.ts'
import { type Haves, type Probe, probe } from './probe.ts'

export const observeAll = async (hostRuns: readonly HostRun[], input: RunInput): Promise<void> => {
  const { fleet, forks, emit } = input
  const byHost = new Map(hostRuns.map((hostRun) => [hostRun.host, hostRun]))
  const runOf = (host: Host) => byHost.get(host) as HostRun
  const connect = async (host: Host): Promise<void> => {
    refuseStopped(input)
    if (runOf(host).api === undefined) await timed(runOf(host), 'connect', input, () => fleet.connect(host))
  }
  const failed = (host: Host, error: unknown) => leaveRun(runOf(host), error, emit)
  const opening = { connect, ask: fleet.ask, forks, failed }
  const hosts = hostRuns.flatMap(({ api, host }) => (api === undefined ? [host] : []))
  await openHosts(hosts, opening, (host) => observe(runOf(host), input))
  // what is behind an API may be about how we reach the hosts
  const controllers = hostRuns.flatMap(({ api, host }) => (api === undefined ? [] : [host]))
  await openHosts(controllers, opening, (host) => observeController(runOf(host), input))
  // before anything is planned: a plan made with other secrets is about another cluster
  const kept = hostRuns.map(({ host, haves }) => [host.name, keptSecrets(haves)] as const)
  await input.secretsFile?.refuseStale(new Map(kept.filter((one): one is [string, string] => one[1] !== undefined)))
}

/** A phase of one host, reported as it begins and ends, on the clock of its kind. */
const timed = async <T>(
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
    emit({ event: 'phaseEnd', host: host.name, phase, seconds: took() })
    return result
  } finally {
    seconds[phase === 'connect' ? 'connect' : 'probe'] += took()
  }
}

const observeController = async (hostRun: HostRun, input: RunInput): Promise<void> => {
  const host = { ...hostRun.host, facts: controllerFacts() }
  hostRun.compiled = compile(input.plays, input.selected, host, input.inventory, input.providers)
  hostRun.entries = hostRun.compiled
  hostRun.haves = await probeMember(hostRun, hostRun.compiled, 'probe', input)
}

/** Facts and all selected resources of a host: one round trip when the cached facts still hold, else two. */
const observe = async (hostRun: HostRun, input: RunInput): Promise<void> => {
  const cached = input.cache.get(hostRun.host)
  if (cached !== undefined) {
    const seen = await probeAs(hostRun, cached, input)
    if (sameFacts(seen.observed.facts, cached)) return settle(hostRun, seen, input)
    return settle(hostRun, await probeAs(hostRun, seen.observed.facts, input), input)
  }
  const { observed } = await timedProbe(hostRun, [], 'facts', input)
  const seen = await probeAs(hostRun, observed.facts, input)
  settle(hostRun, seen, input)
}

/** Observes these resources of a host once more. `play`: before it is applied; without: for the last time. */
export const observeAgain = async (
  hostRun: HostRun,
  entries: readonly Entry[],
  input: RunInput,
  play?: number,
): Promise<void> => {
  const name = play === undefined ? undefined : input.plays[play]?.role.name
  const haves = await probeMember(hostRun, entries, play === undefined ? 'verify' : 'probe', input, name)
  hostRun.haves = new Map([...hostRun.haves, ...haves])
}

const probeAs = async (hostRun: HostRun, facts: Facts, input: RunInput): Promise<Probe> => {
  hostRun.compiled = compile(input.plays, input.selected, { ...hostRun.host, facts }, input.inventory, input.providers)
  hostRun.entries = hostRun.compiled
  return timedProbe(hostRun, hostRun.compiled, 'probe', input)
}

const probeMember = async (
  hostRun: HostRun,
  entries: readonly Entry[],
  phase: 'probe' | 'verify',
  input: RunInput,
  play?: string,
): Promise<Haves> => {
  const { api } = hostRun
  if (api === undefined) return (await timedProbe(hostRun, entries, phase, input, play)).haves
  const resources = entries.map(({ resource }) => resource)
  return timed(hostRun, phase, input, () => probeApis(resources, api), play)
}

const timedProbe = (
  hostRun: HostRun,
  entries: readonly Entry[],
  phase: 'facts' | 'probe' | 'verify',
  input: RunInput,
  play?: string,
): Promise<Probe> => {
  const resources = entries.map(({ resource }) => resource)
  return timed(hostRun, phase, input, () => probe(hostRun.host, hostRun.transport, resources), play)
}

const settle = (hostRun: HostRun, { observed, vitals, haves }: Probe, input: RunInput): void => {
  verifyInventory(hostRun.host, observed)
  input.cache.put(hostRun.host, observed.facts)
  hostRun.haves = haves
  hostRun.applied = observed.applied
  hostRun.connection = observed.connection
  const host = { ...hostRun.host, facts: observed.facts }
  const own = playsOfHost(input.plays, host, input.inventory)
  for (const index of input.selected) {
    const play = input.plays[index] as Play
    if (!own.includes(play)) continue
    const { acceptWarnings: accepted = [] } = input.inventory.cluster
    for (const { level, message, hint, name } of play.role.preflight({
      ...inputFor(input.plays, play, host, input.inventory, true, input.providers ?? noProviders),
      vitals,
    })) {
      if (level === 'error') throw new ProbeError(message, { role: play.role.name, hint })
      if (name !== undefined && accepted.includes(name)) continue
      const accept = name === undefined ? '' : `; to accept it: cluster: { acceptWarnings: [${name}] }`
      input.emit({ event: 'warning', host: hostRun.host.name, message, hint: `${hint}${accept}` })
    }
  }
}

// Other hosts are configured with this address, so it must be true.
const verifyInventory = (host: Host, { facts, addresses }: ObservedFacts): void => {
  if (facts.privateInterface !== undefined) return
  const found = addresses.filter(([name]) => name !== 'lo').map(([name, address]) => `${name} ${address}`)
  throw new ProbeError(`no interface has the private address ${host.privateIp} that the inventory gives this host`, {
    hint: `found: ${found.slice(0, 8).join(', ') || 'none'}; correct privateIp, or attach the machine to the private network`,
  })
}
