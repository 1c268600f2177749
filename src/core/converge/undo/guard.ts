/** Adds the undo to the work of one script. */
import { isBuiltIn } from '../../declare/built-in.ts'
import { markingLogs } from '../health/logs.ts'
import type { HostRun, RunInput } from '../host-run.ts'
import type { Entry } from '../observe/compile.ts'
import { isChange, type Planned } from '../plan/plan.ts'
import { isSameSwitch } from '../script/dead-man.ts'
import { awaitedBy, hasLog, isWorking, sharesCopy } from './effects.ts'
import type { Guarded } from './guarded.ts'
import { isEmpty, note } from './journal.ts'
import {
  changedToo,
  notingChange,
  notingPass,
  notingProgram,
  notingStart,
  opening,
  quietly,
  refusing,
  undoing,
} from './script.ts'

export type Guarding = Readonly<{
  /** All works of the play, of which a script may have only some. */
  all: readonly Planned[]
  /** The keys of the checks that the change must pass, also in a later run. */
  passed: readonly string[]
  goesBackAlone: boolean
  readsLogs: boolean
  /** Whether this wait passed before the turn. */
  hasPassed: (wait: Entry) => boolean
  /** Whether a failure of this wait shows that the change is bad. */
  blames: (wait: Entry) => boolean
  /** A change of data that another host makes at the same time. No check of this host has seen it. */
  beside: Planned | undefined
}>

/** At a first boot, the cluster's programs may crash until their peers are up. */
const givingUp = (wait: Planned, works: readonly Planned[], { haves }: HostRun): string | undefined => {
  if (!wait.resource.type.waits) return undefined
  const scripts = awaitedBy(wait, works)
    .filter((work) => !isBuiltIn(wait.resource.want) || isWorking(work, haves))
    .flatMap(({ resource: { type, id, want }, changes }) => type.program?.hasCrashed?.(id, want, changes) ?? [])
  return scripts.map((script) => `(\n${script}\n)`).join(' || ') || undefined
}

/** Caravan's own roles wait for a proof of each reload. */
const withProofs = (work: Planned, hostRun: HostRun, { all, hasPassed }: Guarding, run: string): Guarded => {
  const givesUp = givingUp(work, all, hostRun)
  const isOwn = !isBuiltIn(work.resource.want)
  return {
    ...work,
    ...(givesUp && { givesUp }),
    ...(isOwn &&
      work.resource.type.waits && {
        around: { before: '', after: notingPass(run, work, hasPassed(work)), failed: '' },
      }),
  }
}

/** The host undoes by itself when a program or a wait fails. For any other failure, the controller asks the checks first. */
export const withUndo = (
  works: readonly Planned[],
  hostRun: HostRun,
  guarding: Guarding,
  input: RunInput,
): readonly Guarded[] => {
  const { blames, beside, readsLogs } = guarding
  const guarded = works.map((work) => withProofs(work, hostRun, guarding, input.id))
  const stored = new Set<string>()
  const variables = new Map<string, string>()
  let isOpen = false
  return guarded.map((work, index) => {
    isOpen &&= isSameSwitch(works[index - 1] as Planned, work)
    if (!isOpen) variables.clear()
    if (work.resource.deadMan) return work
    const shares = { before: sharesCopy(works[index - 1], work), after: sharesCopy(work, works[index + 1]) }
    const { change, programs } = note(work, shares.before, hostRun, input)
    const own = hostRun.undo.programs.get(work.identity)
    const isBlamed = work.resource.type.waits ? blames(work) : own?.hasWorked
    const undoes = isBlamed && !isEmpty(hostRun)
    if (!isChange(work) && !undoes) return work
    const { before = '', after = '' } = change === undefined ? {} : notingChange(input.id, change, shares)
    const first = isOpen
      ? []
      : [opening(work.role, guarding, input), beside ? refusing(input.id, 'beside', changedToo(beside)) : '']
    const noting = programs
      .filter(({ name }) => !stored.has(name))
      .map((program) => notingProgram(input.id, program, variables))
    isOpen = true
    Object.assign(hostRun.undo, { state: 'open', isGuarded: guarding.goesBackAlone })
    const marking = readsLogs && hasLog(work) ? quietly(markingLogs(input.id, work.resource.id)) : ''
    for (const { name } of programs) stored.add(name)
    const around = {
      before: [...first, ...noting, own ? notingStart(input.id, own) : '', before, marking].join('\n'),
      after: [after, work.around?.after ?? ''].join('\n'),
      failed: undoes ? undoing(input.id) : '',
    }
    return { ...work, around }
  })
}
