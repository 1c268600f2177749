import { USED_AFTER_LEAVING } from '../crate/index.ts'
import type { sitesOf } from '../haproxy/index.ts'
import type { Advise, ParsedGroup, ParsedJob } from './resource/inventory-job.ts'

type Sites = ReturnType<typeof sitesOf>
type Loss = readonly [name: string, cause: string, lines: string]

/** Warns where a release of a published job loses requests, and where a run will wait for a promotion. */
export const adviceFor =
  (id: string, file: string, sites: Sites, slots = Number.POSITIVE_INFINITY): Advise =>
  (job, willChange) => [
    ...(job.TaskGroups ?? []).flatMap((group) => {
      const names = servicesOf(group).map(({ Name }) => Name.replaceAll(/\$\{NOMAD_JOB_(NAME|ID)\}/g, job.ID))
      const own = sites.filter(({ service }) => service !== undefined && names.includes(service))
      return (own.length === 0 ? [] : lossesOf(job, group, own, slots)).map(([name, cause, lines]) => ({
        name: `${id}-${name}`,
        message: `job ${id}, published as ${own[0]?.key}: ${cause}`,
        hint: `in group "${group.Name}" of ${file}, ${lines}`,
      }))
    }),
    ...(willChange && job.TaskGroups?.some(waitsForPromotion) ? [promotion(id, job)] : []),
  ]

const servicesOf = (group: ParsedGroup) => [group, ...(group.Tasks ?? [])].flatMap(({ Services }) => Services ?? [])

const waitsForPromotion = ({ Update }: ParsedGroup): boolean => Boolean(Update?.Canary) && !Update?.AutoPromote

const promotion = (id: string, { ID, Namespace }: ParsedJob) => {
  const namespace = id.includes('/') ? id.split('/')[0] : Namespace
  return {
    message: `job ${id}: a run waits until you promote the canaries of a new release`,
    hint: `npx caravan nomad job promote${namespace === 'default' ? '' : ` -namespace ${namespace}`} ${ID}`,
  }
}

const lossesOf = ({ Type }: ParsedJob, group: ParsedGroup, sites: Sites, slots: number): readonly Loss[] => {
  const { Count, Update, ShutdownDelay, Tasks } = group
  const { Canary = 0, MaxParallel = 1 } = Update ?? {}
  // a group waits before it stops its tasks, and each task then waits too
  const delay = (ShutdownDelay ?? 0) + Math.max(0, ...(Tasks ?? []).map((task) => task.ShutdownDelay ?? 0))
  const restarts = (Tasks ?? [])
    .flatMap(({ Templates }) => Templates ?? [])
    .some(({ EmbeddedTmpl, ChangeMode }) => ChangeMode === 'restart' && /\bnomadVar\b/.test(EmbeddedTmpl))
  const when = (applies: boolean, ...loss: Loss) => (applies ? [loss] : [])
  return [
    ...when(
      Type === 'service' && Count > 0 && (MaxParallel === 0 || (!Canary && MaxParallel >= Count)),
      'outage',
      `a release loses requests, because ${Count === 1 ? 'its only instance stops' : 'all instances stop'} before a new one runs`,
      'add an update block with the lines max_parallel = 1, canary = 1 and auto_promote = true',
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
      restarts,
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
