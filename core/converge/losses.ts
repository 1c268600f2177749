import { asCaravanError, CaravanError } from '../errors.ts'
import type { Emit } from '../events/schema.ts'
import { words } from '../remote/shell.ts'
import { age, size } from '../text/layout.ts'
import { eachActive, type HostRun, type RunInput } from './host-run.ts'
import type { Plan } from './plan.ts'

export type Loss = Readonly<{
  /** Such as `/opt/consul` or `5 tables in CrateDB`. */
  what: string
  /** Absent if the data belongs to the whole cluster. */
  host?: string
  bytes?: number
  /** When it was last written, in milliseconds since the epoch. */
  written?: number
}>

/** Reports what would be lost, the largest first. */
export const reportLosses = (losses: readonly Loss[], emit: Emit, now = Date.now()): void => {
  for (const { what, host, bytes, written } of losses.toSorted((a, b) => (b.bytes ?? 0) - (a.bytes ?? 0))) {
    const details = [
      bytes === undefined ? [] : size(bytes),
      written === undefined ? [] : `last written ${age(Math.max(0, (now - written) / 1000))} ago`,
    ].flat()
    const message = [`this would be lost: ${what}`, ...details].join(', ')
    emit({ event: 'warning', message, ...(host !== undefined && { host }) })
  }
}

/** The steps before a command destroys data. */
export type Precautions = Readonly<{
  losses: readonly Loss[]
  /** Asks the user for confirmation, after the losses are shown. */
  agree: () => Promise<boolean>
  /** Steps that make recovery possible, such as a backup. */
  safety?: readonly (() => Promise<unknown>)[]
}>

/** Reports the losses, asks, then runs the safety steps. False: the user declined. @throws CaravanError */
export const beforeLoss = async ({ losses, agree, safety = [] }: Precautions, emit: Emit): Promise<boolean> => {
  reportLosses(losses, emit)
  if (!(await agree())) return false
  for (const step of safety)
    await step().catch((thrown) => {
      const { message, details } = asCaravanError(thrown)
      throw new CaravanError(`nothing was changed, because a safety step failed: ${message}`, details)
    })
  return true
}

/** Reports the directories that a plan deletes recursively. Runs before the approval prompt. */
export const reportPlannedLosses = async (hostRuns: readonly HostRun[], plan: Plan, input: RunInput): Promise<void> => {
  const pathsOf = ({ host }: HostRun): readonly string[] => [
    ...new Set(
      (plan.get(host.name)?.planned ?? []).flatMap(
        ({ resource: { type, id, want } }) => type.paths?.loses?.(id, want) ?? [],
      ),
    ),
  ]
  const losses: Loss[] = []
  await eachActive(
    hostRuns.filter((one) => pathsOf(one).length > 0),
    input,
    async (one) => {
      const { stdout } = await one.transport.run(measure(pathsOf(one)), { timeout: 60 })
      losses.push(...lossesIn(stdout.toString(), pathsOf(one)).map((loss) => ({ ...loss, host: one.host.name })))
    },
  )
  reportLosses(losses, input.emit)
}

/** Seconds for all paths of a host. A path that times out is reported without its size. */
const MEASURING = 30

// Source: find(1): %b blocks of 512 bytes, %T@ last change; timeout(1): 124
const measure = (paths: readonly string[]): string => `
index=0
for path in ${words(paths)}; do
  if [ -e "$path" ]; then
    { timeout ${Math.max(1, Math.floor(MEASURING / paths.length))} find "$path" -xdev -printf '%b %T@\\n'; [ $? -eq 124 ] || echo end; } 2>/dev/null |
      awk -v index_="$index" '/end/ { whole = 1; next } { blocks += $1; if ($2 > last) last = $2 }
        END { if (whole) printf "%d %.0f %.0f\\n", index_, blocks * 512, last * 1000; else print index_ }'
  fi
  index=$((index + 1))
done`

const lossesIn = (output: string, paths: readonly string[]): readonly Loss[] =>
  [...output.matchAll(/^(\d+)(?: (\d+) (\d+))?$/gm)].flatMap(([, index, bytes, written]) => {
    const what = paths[Number(index)]
    if (what === undefined) return []
    return bytes === undefined ? { what } : { what, bytes: Number(bytes), written: Number(written) }
  })
