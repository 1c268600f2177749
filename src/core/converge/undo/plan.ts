/** What the plan says about the undo. */
import { describe } from '../../declare/resource.ts'
import { cachedFor } from '../../local/cached.ts'
import { active, type HostRun, type RunInput } from '../host-run.ts'
import { undoRecordsOf } from '../observe/probe.ts'
import type { Planned } from '../plan/plan.ts'
import { REJECTED } from '../script/undos.ts'
import { effectOf, forbidsUndo, isWorking } from './effects.ts'
import { undoOf } from './journal.ts'
import { keyOfChange } from './keys.ts'
import { positionOf, readBy } from './readers.ts'
import { optOutOf } from './script.ts'

const isCertain = ({ changes, isRecheck }: Planned): boolean => changes.length > 0 && !isRecheck

/** The approved changes that forbid an undo. Of each play and effect, only the first certain one and the last can be named. */
const obstaclesIn = cachedFor((approved: HostRun['approved']) => {
  const all = [...approved.values()].filter((work) => forbidsUndo(effectOf(work)))
  const deciding = [...Map.groupBy(all, (work) => `${work.play} ${effectOf(work)}`).values()].flatMap((same) => [
    ...same.filter(isCertain).slice(0, 1),
    ...same.slice(-1),
  ])
  return { all, deciding }
})

/** Why a failure of this planned program would not be undone. Undefined: it would be, or it does not run. */
export const limitOf = (program: Planned, hostRun: HostRun, input: RunInput): string | undefined => {
  const { approved, haves } = hostRun
  if (program.resource.deadMan || !isWorking(program, haves)) return undefined
  const undo = undoOf(program, hostRun, input)
  if (undo === undefined) return `because ${optOutOf(program)}`
  const turn = input.plays[program.play]?.turn
  const isInTurn = ({ play }: Planned) => play === program.play || (turn && input.plays[play]?.turn === turn)
  const { all, deciding } = obstaclesIn(approved)
  const read = readBy(program, all, haves)
  const works = [...deciding.filter(isInTurn), ...read].sort(
    (one, other) => positionOf(one, all) - positionOf(other, all),
  )
  const { code = [], data = [] } = Object.groupBy(works, effectOf)
  const certain = [...code, ...read].find(isCertain)
  if (certain !== undefined) return `because ${describe(certain.resource)} changes too`
  const conditions = [
    ...data.slice(-1).map(({ resource }) => `the checks do not pass after ${describe(resource)}`),
    ...(undo.limit ? [undo.limit] : []),
  ]
  return conditions.length === 0 ? undefined : `if ${conditions.join(', or if ')}`
}

/** Warns for each host whose plan has all changes of its last undo again. */
export const warnOfUndone = (hostRuns: readonly HostRun[], { emit }: RunInput): void => {
  for (const { host, haves, approved } of active(hostRuns)) {
    const { undone } = undoRecordsOf(haves)
    if (undone[0] === undefined) continue
    const planned = new Set([...approved.values()].filter((work) => effectOf(work) === 'files').map(keyOfChange))
    if (!undone.every(({ key }) => planned.has(key))) continue
    const time = new Date(undone[0].time * 1000).toISOString().slice(0, 16).replace('T', ' ')
    emit({
      event: 'warning',
      host: host.name,
      message: `the same change failed or was interrupted here, and was undone at ${time} UTC`,
      hint: `correct it first, unless the cause was elsewhere. Its files are below ${REJECTED} on the host`,
    })
  }
}
