import { Unknown, type Warning } from '../declare/resource.ts'
import type { Entry } from './compile.ts'
import type { HostRun, RunInput } from './host-run.ts'
import type { Haves } from './probe.ts'

/** The advice of a resource's type about what was observed. */
export const warningsOf = ({ identity, resource: { type, want } }: Entry, haves: Haves): readonly Warning[] =>
  haves.has(identity) && !Unknown.is(haves.get(identity)) ? (type.warnings?.(want, haves.get(identity)) ?? []) : []

export const reportWarnings = (hostRuns: readonly HostRun[], { inventory, emit }: RunInput): void => {
  for (const { host, entries, haves } of hostRuns)
    for (const entry of entries)
      for (const { message, hint, name } of warningsOf(entry, haves)) {
        if (name !== undefined && inventory.cluster.acceptWarnings?.includes(name)) continue
        const accept = name === undefined ? '' : `; to accept it: cluster: { acceptWarnings: [${name}] }`
        emit({ event: 'warning', ...(!entry.resource.one && { host: host.name }), message, hint: `${hint}${accept}` })
      }
}
