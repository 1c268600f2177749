import type { PlannedEvent, RunEvent, RunLine } from '../../core/events/schema.ts'

/** `at`: milliseconds on any clock. */
export type TimedEvent = RunEvent & Readonly<{ at: number }>

export const timed = (lines: readonly RunLine[]): readonly TimedEvent[] =>
  lines.map((line) => ({ ...line, at: Date.parse(line.time) }))

/** A period of activity on a host. */
export type Span = Readonly<{
  /** Such as `docker › package docker.io`, or `probe`. */
  name: string
  /** Undefined for a phase of the run. */
  role: string | undefined
  kind: 'phase' | 'change' | 'wait'
  ok: boolean
  /** Seconds since the run began. */
  from: number
  seconds: number
}>

/** The spans of each host, in order. */
export const spansOf = (events: readonly TimedEvent[]): ReadonlyMap<string, readonly Span[]> => {
  const began = events[0]?.at ?? 0
  const spans = events.flatMap((event) => {
    if (event.event !== 'applied' && event.event !== 'phaseEnd') return []
    const { host, seconds } = event
    const from = Math.max(0, (event.at - began) / 1000 - seconds)
    const what =
      event.event === 'phaseEnd'
        ? { name: event.phase, role: undefined, kind: 'phase' as const, ok: true }
        : { name: `${event.role} › ${event.resource}`, role: event.role, kind: event.kind, ok: event.ok }
    return [{ host, ...what, from, seconds }]
  })
  return new Map([...Map.groupBy(spans, ({ host }) => host)])
}

/** The number of changes planned and made for one role on one host. With `check`, none are made. */
export type Outcome = Readonly<{ planned: number; made: number; failed: boolean; check: boolean }>

/** Indexed by host, then role. Omits roles with nothing to do. */
export const outcomesOf = (
  events: readonly TimedEvent[],
): Readonly<Record<string, Readonly<Record<string, Outcome>>>> => {
  const plan = events.findLast((event) => event.event === 'plan')
  const applied = events.filter((event) => event.event === 'applied')
  const check = events.some((event) => event.event === 'start' && event.check)
  const errors = events.flatMap((event) => (event.event === 'error' ? [event.error] : []))
  const outcome = (host: string, role: string, planned: readonly PlannedEvent[]): Outcome => ({
    planned: planned.filter(({ kind }) => kind !== 'wait').length,
    made: applied.filter((one) => one.host === host && one.role === role && one.kind === 'change' && one.ok).length,
    failed: errors.some((error) => error.host === host && error.role === role),
    check,
  })
  return Object.fromEntries(
    Object.entries(plan?.hosts ?? {}).map(([host, planned]) => [
      host,
      Object.fromEntries(
        [...Map.groupBy(planned, ({ role }) => role)].map(([role, own]) => [role, outcome(host, role, own)]),
      ),
    ]),
  )
}
