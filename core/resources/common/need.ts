import type { PlanSoFar } from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'

/** Refuses a change that lacks something, where nothing before it in this run could bring that. @throws ProbeError */
export const need = ({ nothingBefore }: PlanSoFar, there: boolean, missing: string): void => {
  if (there || !nothingBefore) return
  throw new ProbeError(`${missing}, and nothing before it in this run provides it`, {
    hint: 'also select the role that provides it (leave out --roles), or check the host',
  })
}
