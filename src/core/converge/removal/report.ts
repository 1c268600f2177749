/** Tells the user once what stays on a host although no role declares it any more. */

import type { Remains } from '../../declare/remains.ts'
import { LISTED } from '../../declare/things.ts'
import { upwards } from '../../text/paths.ts'
import { active, type HostRun, type Removing, type RunInput } from '../host-run.ts'
import { lostPaths } from '../plan/losses.ts'
import type { Plan } from '../plan/plan.ts'
import { kindOf } from './dropped.ts'
import { isForeign, type Reason, type Staying } from './staying.ts'

export const WHY: Readonly<Record<Reason, string>> = {
  found: 'it was there before Caravan',
  edited: 'it was edited on the host',
  packaged: 'a package owns it now',
  relinked: 'a link on its path has changed since it was written',
  aliased: 'a role writes its file under another path',
  shared: 'another playbook or project declares it',
  data: 'it may hold data',
  full: 'it is not empty',
  asks: "its role is imported or reads a host's answer",
  server: 'the host is a server or a data node',
  unknown: 'its type has no removal',
}

/** The record keeps these, for `status --orphans`. */
export const isListed = ({ remains, reason }: Staying): boolean =>
  !(isForeign(reason) || reason === 'found' || reason === 'shared') &&
  (!remains.isImplied || reason === 'full' || reason === 'server')

export const nameOf = ({ kind, id }: Remains): string => (kind === LISTED ? id : `${kind} ${id}`)

/** What removes the thing. */
export const remedyOf = ({ remains, reason }: Staying, host: string, removing: Removing): string | undefined =>
  reason === 'server' ? `npx caravan remove ${host}` : kindOf(remains, removing).declaration?.(remains)

/** The most things that a warning names. */
const MOST = 10

const listOf = (texts: readonly string[]): string => {
  const distinct = [...new Set(texts)]
  const rest = distinct.length > MOST ? `, and ${distinct.length - MOST} more` : ''
  return distinct.slice(0, MOST).join(', ') + rest
}

/** Imported roles often drop finished tasks, so their found things get no warning. */
const isNews = ({ remains, reason }: Staying): boolean =>
  remains.left === undefined && !remains.isImplied && !(remains.nature === 'asks' && reason === 'found')

const warningOf = (group: readonly Staying[], host: string, removing: Removing) => {
  const [{ reason, remains }] = group as [Staying]
  const names = listOf(group.map((one) => nameOf(one.remains)))
  const remedies = listOf(group.flatMap((one) => remedyOf(one, host, removing) ?? []))
  const verb = reason === 'server' ? 'run' : 'declare'
  const hint = remedies && reason !== 'shared' && reason !== 'packaged' && `to remove it, ${verb} ${remedies}`
  const message = `${remains.role} no longer declares ${names}. It stays, because ${WHY[reason]}`
  return { host, message, ...(hint && { hint }) }
}

/** It follows the refusal of an older checkout, which lacks things that are still declared. */
export const reportStaying = (hostRuns: readonly HostRun[], plan: Plan, { recording, emit }: RunInput): void => {
  const removing = recording?.removing
  if (removing === undefined) return
  for (const { host, removal } of active(hostRuns)) {
    const lost = new Set(plan.get(host.name)?.planned.flatMap(lostPaths))
    const isLost = ({ remains: { path = '' } }: Staying) => upwards(path).some((one) => lost.has(one))
    const staying = removal.staying.filter((one) => isNews(one) && !isLost(one))
    const groups = Map.groupBy(staying, ({ remains, reason }) => `${reason} ${remains.role}`)
    for (const group of groups.values()) emit({ event: 'warning', ...warningOf(group, host.name, removing) })
  }
}
