import type { Resource } from '../../core/declare/resource.ts'
import { observe } from './law.ts'

/** The messages that a plan prints about this resource on this computer. */
export const warningsFor = async (resource: Resource): Promise<readonly string[]> =>
  (resource.type.warnings?.(resource.want, (await observe([resource]))[0]) ?? []).map(
    ({ message, hint }) => `${message}: ${hint}`,
  )
