import { writeSync } from 'node:fs'
import type { CaravanError } from '../errors.ts'
import { jsonLine } from '../events/json-line.ts'
import { createRunRecord } from '../events/record.ts'
import type { Emit } from '../events/schema.ts'
import { rememberWarnings } from '../events/warnings.ts'
import { columnsOn, hanging } from '../text/layout.ts'
import { surviveClosedPipe } from './closed-pipe.ts'
import { createDisplay } from './display.ts'
import { errorLines } from './error-view.ts'
import { createPerson, type Person } from './person.ts'
import type { PromptStreams } from './question.ts'
import { createStyle, type Style, wantsColours } from './style.ts'

export type UiOptions = Readonly<{
  /** stdout has events and nothing else, one a line; nobody is asked anything. */
  json: boolean
  /** Phases with their times, a table at the end in any case, the slowest resources. */
  verbose: boolean
  /** Unified diffs in the plan. */
  diff: boolean
  stdout?: NodeJS.WriteStream
  stderr?: NodeJS.WriteStream
  stdin?: NodeJS.ReadStream
  /** Whether a person looks at stdout. Default: what stdout says. */
  isTTY?: boolean
  /** Columns of the terminal. Default: what stdout says, else 100; 60 to 200 are used. */
  columns?: number
  env?: NodeJS.ProcessEnv
  /** Where records of runs are kept. Default: none are. */
  recordDir?: string
}>

/** The user interface of a run. */
export type Ui = Person &
  Readonly<{
    emit: Emit
    /** Whether somebody sits at the terminal, who can be shown what a question is about, and asked. */
    canAsk: boolean
    /** Whether the cursor can be moved on stdout. */
    canMove: boolean
    /** Columns of the terminal. */
    columns: () => number
    style: Style
    /** Prints lines for people, as they are. */
    print: (...lines: readonly string[]) => void
    /** Prints sentences and tables for people: a line that is too long for the terminal goes on below, set in. */
    printWrapped: (...lines: readonly string[]) => void
    /** Prints errors in full. */
    printErrors: (errors: readonly CaravanError[]) => void
    /** Runs what talks to the terminal itself, such as ssh that asks for a passphrase, with the display out of its way. */
    handOver: <T>(work: () => Promise<T>) => Promise<T>
    /** Gives the terminal back as it was, at once, with a last line: the program is about to be ended. */
    leave: (why: string) => void
    /** Ends the display; all output is written then. */
    close: () => Promise<void>
  }>

const errorText = (errors: readonly CaravanError[], style: Style, columns: number): readonly string[] =>
  errorLines(
    errors.map(({ message, details }) => ({ message, ...details })),
    style,
    { columns },
  )

/** The two ends of a run: events go to the screen or to stdout as they are, and into its record; questions to a person. */
export const createUi = (options: UiOptions): Ui => {
  const { json, verbose, diff, stdout = process.stdout, stderr = process.stderr, env = process.env } = options
  const { stdin = process.stdin, isTTY = stdout.isTTY === true, recordDir } = options
  const style = createStyle(wantsColours(isTTY, env))
  const columns = () => options.columns ?? columnsOn(stdout, 100)
  // what moves is drawn by columns
  const canMove = isTTY && env.TERM !== 'dumb' && stdout.columns !== 0
  // a log has all warnings, since nobody saw the run before it
  const isKnown = recordDir === undefined || !isTTY ? undefined : rememberWarnings(recordDir)
  const look = { stdout, stderr, verbose, diff, canMove, columns, style, isKnown }
  const display = json ? undefined : createDisplay(look)
  const show: Emit = display?.emit ?? ((event) => stdout.write(jsonLine(event)))
  const record = recordDir === undefined ? undefined : createRunRecord(recordDir, show)
  const settle = async () => display?.settle()
  surviveClosedPipe(stdout, stderr)
  const terminal = isTTY ? stdout : stderr.isTTY === true ? stderr : undefined
  const streams: PromptStreams = {
    stdin,
    terminal: json || stdin.isTTY !== true ? undefined : terminal,
    env,
  }
  const handOver: Ui['handOver'] = async (work) => {
    await settle()
    return work()
  }
  const print: Ui['print'] = (...lines) => void stdout.write(`${lines.join('\n')}\n`)
  return Object.freeze({
    emit: (event) => {
      show(event)
      record?.(event)
    },
    canAsk: stdin.isTTY === true && isTTY && !json,
    canMove,
    columns,
    style,
    print,
    printWrapped: (...lines) =>
      print(...lines.flatMap((line) => hanging(/^ */.exec(line)?.[0] ?? '', line.trimStart(), columns()))),
    printErrors: (errors) => print('', ...errorText(errors, style, columns()), ''),
    ...createPerson({ streams, columns, style, handOver }),
    handOver,
    // past the stream, whose lines the live display holds back. Source: xterm's control sequences, DECTCEM
    leave: (why) => void (isTTY && writeSync(process.stdout.fd, `\n${canMove ? '\x1b[?25h' : ''}${why}\n`)),
    close: settle,
  } satisfies Ui)
}
