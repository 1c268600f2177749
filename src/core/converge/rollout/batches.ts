/** Which hosts of a play are changed together. */
import { isBuiltIn } from '../../declare/built-in.ts'
import { hostsOfPlay, type Play } from '../../declare/play.ts'
import { inBatches, type Serial } from '../../declare/serial.ts'
import type { PlayWork } from '../apply/approval.ts'
import type { HostRun } from '../host-run.ts'
import type { Entry } from '../observe/compile.ts'
import { isChange, type Planned } from '../plan/plan.ts'
import { isAmong, isRunning, ranAtStart } from '../undo/effects.ts'
import type { Rollout } from './policy.ts'

const DEFAULT: Serial = [1, '25%']

/** Whether the change may stop a program. A provisional one may turn out to. */
export const isDisruptive = ({ kind, resource, changes }: Planned): boolean =>
  kind !== 'wait' && (kind === 'provisional' || !resource.type.restarts?.nonDisruptive?.(changes))

export const startsNewUnit = ({ changes }: Planned): boolean => changes.some(({ was }) => was === 'uninstalled')

/** Whether the work sets up the programs of one of Caravan's roles. Those with `serial: true` can cut a host off. */
export const isFirstBoot = ({ entries, haves, isManaged }: HostRun, play: Play, works: readonly Planned[]): boolean => {
  if (works.length === 0) return false
  // a new machine runs its resolver already
  if (!isManaged && isBuiltIn(play.role) && play.serial !== true) return true
  const installed = works.filter(startsNewUnit)
  const runs = (entry: Entry) => entry.play === works[0]?.play && isRunning(entry, haves) && !isAmong(installed, entry)
  return (!isManaged || installed.length > 0) && !entries.some(runs)
}

/** A new unit of Caravan's roles may need all hosts, as the first request for a certificate does. */
const isSetUpTogether = (hostRun: HostRun, play: Play, works: readonly Planned[]): boolean =>
  play.serial === true
    ? isFirstBoot(hostRun, play, works) && !works.some(isDisruptive)
    : isFirstBoot(hostRun, play, works) || works.some(startsNewUnit)

/** Ansible takes all hosts through a task before the next. A task for one host, or a wait for another, may rely on that. */
const needsAllHosts = (work: PlayWork): boolean => {
  const namesOf = ({ host }: HostRun) => [host.name, host.address, host.privateIp].map((name) => ({ name, host }))
  const named = Map.groupBy([...work.keys()].flatMap(namesOf), ({ name }) => name)
  return [...work].some(([{ host }, works]) => {
    const waitsForOther = ({ resource: { type, want } }: Planned) =>
      type.waits !== undefined &&
      JSON.stringify(want)
        .match(/[\w.-]+/g)
        ?.some((word) => named.get(word)?.some((other) => other.host !== host))
    return works.some((planned) => planned.resource.one || waitsForOther(planned))
  })
}

/**
 * First the hosts that nothing depends on yet, then the others in batches. Only a host with an unconfirmed change goes
 * before both. `hosts` are in their order.
 */
export const batchesOf = (
  hosts: readonly HostRun[],
  work: PlayWork,
  rollout: Rollout,
): readonly (readonly HostRun[])[] => {
  const { play, plays, input } = rollout
  const hasDefault = input.undoes === true && !(play.role.isImported && needsAllHosts(work))
  const serial = play.serial ?? (hasDefault && DEFAULT)
  if (!serial || play.cluster !== undefined) return [hosts]
  const takesTurns = (hostRun: HostRun) => {
    const works = work.get(hostRun) ?? []
    if (!works.some(isChange) || (isBuiltIn(play.role) && isSetUpTogether(hostRun, play, works))) return false
    const serves = (entry: Entry) => plays.includes(entry.play) && ranAtStart(entry, hostRun)
    return play.serial !== undefined || hostRun.entries.some(serves) || works.some(({ resource }) => resource.removes)
  }
  const selected = new Set(input.hosts.map(({ name }) => name))
  const total = hostsOfPlay(play, input.inventory).filter(({ name }) => selected.has(name))
  const [first = [], ...rest] = inBatches(hosts.filter(takesTurns), serial, total.length)
  const together = hosts.filter((hostRun) => !takesTurns(hostRun))
  return first[0]?.undo.left.length ? [first, together, ...rest] : [together, first, ...rest]
}
