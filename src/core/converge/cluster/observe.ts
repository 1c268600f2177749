import type { ClusterRole } from '../../declare/cluster.ts'
import type { Host } from '../../declare/host.ts'
import { hostsOfPlay, type Play } from '../../declare/play.ts'
import { noProviders } from '../../declare/providers.ts'
import { Unknown } from '../../declare/resource.ts'
import { ConnectError, WaitError } from '../../errors.ts'
import { showWait } from '../../events/waits.ts'
import { poll } from '../../local/poll.ts'
import { orSlow, stretched } from '../../local/slow.ts'
import type { HostRun, RunInput } from '../host-run.ts'
import { probeAgain } from '../observe/probe.ts'
import { healthIdentity, isEstablished, type ObservedServer, serverHealth } from '../observe/server-health.ts'
import { type ClusterHealth, clusterHealth } from './quorum.ts'

/** A cluster in a run: the play that forms it, and the run's hosts. */
export type ClusterRun = Readonly<{
  cluster: ClusterRole
  play: Play
  hostRuns: readonly HostRun[]
  input: RunInput
}>

/** The input for querying a cluster, also outside a run. */
export type ClusterQuery = Omit<ClusterRun, 'input'> &
  Readonly<{ input: Pick<RunInput, 'inventory' | 'fleet' | 'providers'> }>

export const clusterRunOf = (play: Play, hostRuns: readonly HostRun[], input: RunInput): ClusterRun | undefined =>
  play.cluster === undefined ? undefined : { cluster: play.cluster, play, hostRuns, input }

/** Polls all servers until the answer is true, or cannot become true. The wait is shown for `host`. @throws WaitError */
export const waitUntil = async (
  run: ClusterRun,
  host: string | undefined,
  condition: (health: ClusterHealth) => true | string,
  hint?: string,
): Promise<ClusterHealth> => {
  const { within } = run.cluster
  const details = { role: run.play.role.name, hint }
  let result: true | string = true
  const check = async (onWait: (reason: string) => void) => {
    const { health } = await observeCluster(run)
    result = condition(health)
    if (result === true) return health
    if (condition(atBest(health, unreachableIn(run))) !== true) throw new WaitError(result, details)
    onWait(result)
    return undefined
  }
  const wait = (onWait: (reason: string) => void) => poll(Date.now() + within * 1000, () => check(onWait))
  const place = { play: details.role, role: details.role, resource: `servers of ${run.cluster.name}` }
  const found = await (host === undefined
    ? wait(() => {})
    : showWait({ host, ...place }, run.input.emit, wait, Boolean))
  if (found === undefined)
    throw new WaitError(`${result} (waited ${stretched(within)} s)`, { ...details, hint: orSlow(hint) })
  return found
}

/** The best case: every reachable server is a healthy voter. */
const atBest = (health: ClusterHealth, unreachable: ReadonlySet<string>): ClusterHealth => ({
  ...health,
  servers: new Map([...health.servers.keys()].map((name) => [name, unreachable.has(name) ? undefined : BEST])),
  doubts: new Map(),
})

const BEST = { healthy: true, leader: true, voter: true } as const

/** Hosts that this run could not reach. They are not queried again. */
const unreachableIn = ({ hostRuns }: Pick<ClusterRun, 'hostRuns'>): ReadonlySet<string> =>
  new Set(
    hostRuns
      .filter(({ failures }) => failures.some((error) => error instanceof ConnectError))
      .map(({ host }) => host.name),
  )

/** Queries every server in the inventory, regardless of `--limit`. */
export const observeCluster = async (run: ClusterQuery) => {
  const unreachable = unreachableIn(run)
  const hosts = hostsOfPlay(run.play, run.input.inventory)
  const observations = await Promise.all(
    hosts.map(async (host) => {
      const observed = unreachable.has(host.name) ? undefined : await queryServer(host, run).catch(() => undefined)
      if (!unreachable.has(host.name)) remember(host, run, observed)
      return [host.name, observed] as const
    }),
  )
  return {
    health: clusterHealth(hosts, new Map(observations.map(([name, observed]) => [name, observed?.health]))),
    /** Whether any server has the mark or is the leader. */
    established: observations.some(([, observed]) => observed !== undefined && isEstablished(observed)),
  }
}

// The final cluster report uses the latest observation, also for servers that the run did not change.
const remember = (host: Host, { cluster, hostRuns }: ClusterQuery, observed: ObservedServer | undefined): void => {
  const hostRun = hostRuns.find((candidate) => candidate.host.name === host.name)
  if (hostRun !== undefined) hostRun.haves = new Map([...hostRun.haves, [healthIdentity(cluster), observed]])
}

const queryServer = async (host: Host, { cluster, play, input }: ClusterQuery): Promise<ObservedServer | undefined> => {
  const { fleet, providers = noProviders } = input
  const resource = serverHealth(cluster, host, providers.secrets(play.role, true))
  const { haves } = await probeAgain(host, fleet.transport(host), [resource])
  const have = haves.get(healthIdentity(cluster))
  return Unknown.is(have) ? undefined : (have as ObservedServer | undefined)
}

/** Leaves out each host that failed before its probe, such as for a wrong var, because it may well be healthy. */
export const withoutUnprobed = (run: ClusterRun): ClusterRun => {
  const unreachable = unreachableIn(run)
  const isProbed = ({ host, haves, failures }: HostRun) =>
    failures.length === 0 || haves.has(healthIdentity(run.cluster)) || unreachable.has(host.name)
  return { ...run, hostRuns: run.hostRuns.filter(isProbed) }
}

/** The cluster's health from the last probes. Undefined: some servers were not probed. */
export const lastSeen = ({ cluster, play, hostRuns, input }: ClusterRun): ClusterHealth | undefined => {
  const hosts = hostsOfPlay(play, input.inventory)
  const servers = hosts.flatMap((host) => {
    const hostRun = hostRuns.find((candidate) => candidate.host === host)
    const have = hostRun?.haves.get(healthIdentity(cluster)) as ObservedServer | undefined
    return hostRun === undefined ? [] : [[host.name, have?.health] as const]
  })
  return servers.length === hosts.length ? clusterHealth(hosts, new Map(servers)) : undefined
}
