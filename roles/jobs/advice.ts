import { USED_AFTER_LEAVING } from '../crate/index.ts'
import {
  type Advice,
  type Advise,
  constraintsOf,
  isPinned,
  type ParsedGroup,
  type ParsedJob,
  writableVolumesOf,
} from './resource/inventory-job.ts'
import { groupServes, serviceAdvice } from './services.ts'
import type { Site, Surroundings } from './surroundings.ts'
import { volumeAdvice } from './volumes.ts'

type Loss = readonly [name: string, cause: string, lines: string]

/** Warns where a job loses data or requests, or opens ports, and where a run will wait for a promotion. */
export const adviceFor =
  (id: string, file: string, surroundings: Surroundings): Advise =>
  (job, situation) => [
    ...serviceAdvice(id, file, job, situation, surroundings),
    ...volumeAdvice(id, file, job, situation, surroundings),
    ...(job.TaskGroups ?? []).flatMap((group) => {
      const sites = surroundings.sites.filter((site) => groupServes(job, group, site))
      const losses = sites.length === 0 ? [] : lossesOf(job, group, sites, surroundings)
      return [
        ...losses.map(([name, cause, lines]) => ({
          name: `${id}-${name}`,
          message: `job ${id}, published as ${sites[0]?.key}: ${cause}`,
          hint: `in group "${group.Name}" of ${file}, ${lines}`,
        })),
        ...publicPorts(id, file, group, surroundings),
      ]
    }),
    ...(situation.willChange && job.TaskGroups?.some(waitsForPromotion) ? [promotion(id, job)] : []),
  ]

/** Without a network of its own, a program chooses the addresses on which it listens. */
const publicPorts = (id: string, file: string, group: ParsedGroup, { clients }: Surroundings): readonly Advice[] => {
  const { Mode = '', ReservedPorts, DynamicPorts } = group.Networks?.[0] ?? {}
  const hasHostPorts = ['', 'host'].includes(Mode) && Boolean(ReservedPorts?.length || DynamicPorts?.length)
  const task = group.Tasks?.find(({ Driver, Config }) =>
    Driver === 'docker' ? Config?.network_mode === 'host' : hasHostPorts,
  )
  if (task === undefined || clients.every(({ closesPublicPorts }) => closesPublicPorts)) return []
  const remove = task.Driver === 'docker' ? 'remove network_mode, and ' : ''
  return [
    {
      name: `${id}-host-network`,
      message: `job ${id}: task "${task.Name}" uses the host's network, so it can listen on the public address, where no firewall of the host stops visitors`,
      hint: `in group "${group.Name}" of ${file}, ${remove}set mode = "bridge" in a network block; or set vars: { firewall: { public: true } }`,
    },
  ]
}

const waitsForPromotion = ({ Update }: ParsedGroup): boolean => Boolean(Update?.Canary) && !Update?.AutoPromote

const promotion = (id: string, { ID, Namespace }: ParsedJob) => ({
  message: `job ${id}: a run waits until you promote the canaries of a new release`,
  hint: `npx caravan nomad job promote${Namespace === 'default' ? '' : ` -namespace ${Namespace}`} ${ID}`,
})

/** The change that keeps an instance up during a release. A canary requires room, and must not need the data. */
const againstOutage = (job: ParsedJob, group: ParsedGroup, { clients }: Surroundings): string => {
  const takesHost =
    group.Networks?.some(({ ReservedPorts }) => ReservedPorts?.length) ||
    constraintsOf(job, group).some(({ Operand, RTarget }) => Operand === 'distinct_hosts' && RTarget !== 'false')
  const hasRoom = !takesHost || (!isPinned(job, group) && clients.length > group.Count)
  const hasData = writableVolumesOf(group).length > 0
  if (hasRoom && !hasData)
    return 'add an update block with the lines max_parallel = 1, canary = 1 and auto_promote = true'
  if (group.Count > 1) return 'add an update block with the line max_parallel = 1'
  return `nothing avoids that, because a second instance ${hasData ? 'cannot share its volume' : 'finds no free host'}: release at a quiet time`
}

const restartsOnSecret = ({ Tasks }: ParsedGroup): boolean =>
  (Tasks ?? [])
    .flatMap(({ Templates }) => Templates ?? [])
    .some(({ EmbeddedTmpl, ChangeMode }) => ChangeMode === 'restart' && /\bnomadVar\b/.test(EmbeddedTmpl))

const lossesOf = (
  job: ParsedJob,
  group: ParsedGroup,
  sites: readonly Site[],
  surroundings: Surroundings,
): readonly Loss[] => {
  const { slots } = surroundings
  const { Count, Update, ShutdownDelay, Tasks } = group
  const { Canary = 0, MaxParallel = 1 } = Update ?? {}
  // a group waits before it stops its tasks, and each task then waits too
  const delay = (ShutdownDelay ?? 0) + Math.max(0, ...(Tasks ?? []).map((task) => task.ShutdownDelay ?? 0))
  const when = (applies: boolean, ...loss: Loss) => (applies ? [loss] : [])
  return [
    ...when(
      job.Type === 'service' && (MaxParallel === 0 || (!Canary && MaxParallel >= Count)),
      'outage',
      `a release loses requests, because ${Count === 1 ? 'its only instance stops' : 'all instances stop'} before a new one runs`,
      againstOutage(job, group, surroundings),
    ),
    ...when(
      delay <= USED_AFTER_LEAVING * 1e9,
      'shutdown-delay',
      `a release loses requests, because HAProxy uses an instance for up to ${USED_AFTER_LEAVING} s after it left Consul`,
      'add shutdown_delay = "15s"',
    ),
    ...when(
      Count + Canary > slots,
      'slots',
      `HAProxy uses only ${slots} of its ${Count + Canary} instances and canaries`,
      `lower count, or raise haproxy.slots to ${Count + Canary}`,
    ),
    ...when(
      restartsOnSecret(group),
      'restart',
      'a new secret loses requests, because it restarts all instances at once',
      'add change_mode = "noop" to the template that reads nomadVar',
    ),
    ...when(
      waitsForPromotion(group) && sites.some(({ tag }) => tag === undefined),
      'canary',
      'a canary gets visitors before it is promoted',
      'add tags = ["live"] and canary_tags = ["canary"] to the service, and then tag: live to the site',
    ),
  ]
}
