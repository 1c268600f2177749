import { type Live, startLive } from './live.ts'
import type { Progress } from './progress.ts'
import { createStatusLine, statusText } from './status-line.ts'
import type { Style } from './style.ts'

export type ScreenOptions = Readonly<{
  stdout: NodeJS.WriteStream
  stderr: NodeJS.WriteStream
  /** Whether the terminal can move its cursor. If not, only plain lines are printed. */
  canMove: boolean
  columns: () => number
  style: Style
}>

/** Printed lines, with at most one live element below them. Lines are buffered while the live display is shown. */
export type Screen = Readonly<{
  print: (lines: readonly string[], stream?: 'stdout' | 'stderr') => void
  /** Shows a status line if observing takes long. */
  observing: () => void
  /** Starts the live display for an apply. */
  working: () => void
  /** Redraws the live display after an event. */
  refresh: () => void
  /** Removes the live element and writes the buffered lines. */
  settle: () => Promise<void>
}>

export const createScreen = (progress: Progress, options: ScreenOptions): Screen => {
  const { canMove, columns, style } = options
  const held: (() => void)[] = []
  let live: Live | undefined
  const status = createStatusLine(
    (text) => options.stdout.write(text),
    (seconds) => statusText(progress, seconds, columns(), style),
  )
  const flush = (): void => {
    for (const write of held.splice(0)) write()
  }
  const stop = async (): Promise<void> => {
    await live?.stop()
    live = undefined
    flush()
  }
  let settling: Promise<void> | undefined
  return Object.freeze({
    print: (lines, stream = 'stdout') => {
      if (lines.length === 0) return
      status.clear()
      held.push(() => options[stream].write(`${lines.join('\n')}\n`))
      if (live === undefined) flush()
    },
    observing: () => {
      if (canMove && live === undefined) status.start()
    },
    working: () => {
      status.stop()
      if (canMove) live ??= startLive(progress, options)
    },
    refresh: () => live?.refresh(),
    settle: () => {
      status.stop()
      settling ??= stop().finally(() => {
        settling = undefined
      })
      return settling
    },
  } satisfies Screen)
}
