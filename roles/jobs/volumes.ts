/** Whether a job stays with the data in its volumes. */
import {
  type Advice,
  isPinned,
  type ParsedGroup,
  type ParsedJob,
  type Situation,
  type WritableVolume,
  writableVolumesOf,
} from './resource/inventory-job.ts'
import type { Surroundings } from './surroundings.ts'

export const volumeAdvice = (
  id: string,
  file: string,
  job: ParsedJob,
  { hosts = {}, running, willChange }: Situation,
  { clients }: Surroundings,
): readonly Advice[] =>
  // a system job runs on every host, each with its own data
  (job.Type.startsWith('sys') ? [] : (job.TaskGroups ?? [])).flatMap((group) => {
    const volumes = writableVolumesOf(group)
    const place = `in group "${group.Name}" of ${file}`
    const spread = isPinned(job, group) ? undefined : volumes.find((volume) => hostsWith(volume, clients) > 1)
    const when = running !== undefined && willChange ? 'this release' : 'a release or a failure'
    const leaves = spread && {
      name: `${id}-volume`,
      message: `job ${id} may not stay with its data: ${when} can start it on another host, where ${spread.source} is another directory`,
      hint: `${place}, ${wayToStay(group, hosts[group.Name] ?? [])}`,
    }
    const hasCanary = job.Type === 'service' && Boolean(group.Update?.Canary)
    const doubles = hasCanary &&
      volumes[0] && {
        name: `${id}-volume-canary`,
        message: `job ${id}: a canary ${spread ? 'prefers another host, which does not have the data of' : 'runs beside the old instance, and both write to'} ${(spread ?? volumes[0]).source}`,
        hint: `${place}, remove canary and auto_promote`,
      }
    return [...(leaves ? [leaves] : []), ...(doubles ? [doubles] : [])]
  })

/** A volume of a slot has one host, and a CSI volume follows its job. */
const hostsWith = ({ type, source, perAlloc }: WritableVolume, clients: Surroundings['clients']): number => {
  if (type === 'docker') return clients.length
  const name = perAlloc ? `${source}[0]` : source
  return type === 'host' ? clients.filter(({ volumes }) => volumes.includes(name)).length : 1
}

const wayToStay = ({ Count }: ParsedGroup, runsOn: readonly string[]): string => {
  const [host] = runsOn
  if (host === undefined || runsOn.length > 1 || Count > 1)
    return `request a volume of the role storage with per_alloc = true${host === undefined ? '' : `, and move the data there from ${runsOn.join(', ')}`}: docs/roles/jobs.md#data`
  return `keep it on ${host}, where it runs: add a constraint block with the lines attribute = "\${node.unique.name}" and value = "${host}"`
}
