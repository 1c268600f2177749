import { aligned, count } from '../../core/text/layout.ts'
import { safeLine } from '../../core/text/safe.ts'
import type { Draft } from './write/draft.ts'

/** The part of `--json` for a role or playbook. Includes and blocks count as tasks only if they need an edit. */
export const summaryOf = ({ name, isRole, outcomes }: Draft) => {
  const all = [...outcomes.values()]
  const needsOf = (isForDebian: boolean) =>
    all.flatMap(({ at, need, ...outcome }) =>
      need !== undefined && outcome.isForDebian === isForDebian ? { at, reason: need } : [],
    )
  return {
    name,
    kind: isRole ? 'role' : 'playbook',
    tasks: all.filter(({ isForDebian }) => isForDebian).length,
    needs: needsOf(true),
    needsElsewhere: needsOf(false),
    notes: all.flatMap(({ at, notes }) => notes.map((note) => ({ at, note }))),
  }
}

type Summary = ReturnType<typeof summaryOf>

const detailsOf = ({ needs, needsElsewhere, notes }: Summary, verbose: boolean): readonly string[] => [
  ...needs.map(({ at, reason }) => `    ${at}: ${reason}`),
  ...needsElsewhere.map(({ at, reason }) => `    ${at}: not on Debian 12 or 13: ${reason}`),
  ...(verbose ? notes : []).map(({ at, note }) => `    ${at}: note: ${note}`),
]

const verdictOf = ({ tasks, needs }: Summary): string =>
  needs.length === 0 ? `whole, ${count(tasks, 'task')}` : `${needs.length} of ${count(tasks, 'task')} to edit`

export const reportOf = (given: readonly Summary[], verbose: boolean): string => {
  const summaries = given.toSorted((first, second) => first.needs.length - second.needs.length)
  const titles = aligned(
    summaries.map((own) => [own.kind === 'role' ? own.name : `${own.name} (playbook)`, verdictOf(own)]),
  )
  const roles = summaries.filter(({ kind }) => kind === 'role')
  const tasks = summaries.reduce((sum, summary) => sum + summary.tasks, 0)
  const done = tasks - summaries.flatMap(({ needs }) => needs).length
  const notes = summaries.flatMap((summary) => summary.notes).length
  return [
    ...summaries.flatMap((summary, index) => [titles[index] ?? '', ...detailsOf(summary, verbose)]),
    '',
    `Whole: ${roles.filter(({ needs }) => needs.length === 0).length} of ${count(roles.length, 'role')}.`,
    `Without an edit: ${done} of ${count(tasks, 'task')} for Debian${tasks === 0 ? '' : ` (${Math.floor((100 * done) / tasks)} %)`}.`,
    ...(notes === 0 || verbose ? [] : [`--verbose shows ${count(notes, 'note')} on what is left out or differs.`]),
  ]
    .map((line) => `${safeLine(line)}\n`)
    .join('')
}
