/**
 * A host notes each thing just before it creates it, because only the host knows whether a package of the same run has
 * brought the file, and because the controller may die.
 */
import { creates, Unknown } from '../../declare/resource.ts'
import type { Thing } from '../../declare/thing.ts'
import { compose, sequence } from '../../local/host-script.ts'
import type { Planned } from '../plan/plan.ts'
import { CREATED } from '../script/records.ts'
import { keysOf } from './declared.ts'

const conditionOf = ({ isMissing }: Thing, { changes, have }: Planned): string | undefined =>
  isMissing?.(have as never) ?? (changes.some(creates) || Unknown.is(have) ? 'true' : undefined)

/** The lines before the fragment of these works. A full disk must not stop the change that would free it. */
export const noteCreatedScript = (works: readonly Planned[]): string => {
  const things = works.flatMap((work) =>
    (work.newThings ?? []).map((thing) => ({ thing, work, note: keysOf(thing).join(' '), want: work.resource.want })),
  )
  const notes = [...Map.groupBy(things, ({ thing }) => thing.printMissing)].flatMap(([printMissing, own]) => {
    if (printMissing !== undefined) return [...Map.groupBy(own, ({ thing }) => thing.path).values()].map(printMissing)
    return own.flatMap(({ thing, work, note }) => {
      const condition = conditionOf(thing, work)
      return condition === undefined ? [] : compose`if { ${condition}\n} >/dev/null; then echo ${note}; fi`
    })
  })
  return notes.length === 0 ? '' : compose`{\n${sequence(...new Set(notes))}\n} 2>/dev/null >>${CREATED} || :`
}
