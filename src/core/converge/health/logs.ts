/** Finds the error that a unit has logged after a reload or restart. logs.sh describes the marks. */
import { hostFunctions, sequence } from '../../local/host-script.ts'
import { LOG_MARKS } from '../script/undos.ts'
import { blamesFile, formOf, isAboutClient, isAboutPeer, type LogLine, parseLogLine } from './log-line.ts'

const sh = hostFunctions('converge/health/logs.sh')

export type Reading = Readonly<{
  unit: string
  /** Whether a word names one of its changed files. */
  isFile: (word: string) => boolean
  /** Lines with one of these texts do not count. */
  ignored: readonly string[]
  /** Returns a line without what may be secret. */
  redact: (text: string) => string
  /** True: the run has first started it, so the programs that it needs may not run yet. */
  isNew: boolean
}>

const programOf = (unit: string): string => /^[a-z]+/i.exec(unit)?.[0] ?? unit

const sectionOf = (output: string, kind: string): readonly string[] =>
  output.split('\n').flatMap((line) => (line.startsWith(`${kind} `) ? line.slice(kind.length + 1) : []))

/** systemd's own lines are about the unit's state, which has its own check. */
const ofJournal = (json: string, program: string): readonly LogLine[] => {
  try {
    const { MESSAGE, PRIORITY = 6, _PID } = JSON.parse(json)
    // journalctl prints a message with colours or invalid UTF-8 as a list of bytes
    const text = Buffer.from(MESSAGE).toString()
    return _PID === '1' ? [] : [parseLogLine(text, program, { priority: Number(PRIORITY), process: _PID })]
  } catch {
    // the host has cut the output off
    return []
  }
}

/** The lines of `print_new_logs`, without those of former processes that have ended, and those about clients. */
export const newLinesIn = (output: string, unit: string): readonly LogLine[] => {
  const [former = [], present = []] = (sectionOf(output, 'processes')[0] ?? '').split(' ').map((ids) => ids.split(','))
  const lines = [
    ...sectionOf(output, 'journal').flatMap((json) => ofJournal(json, programOf(unit))),
    ...sectionOf(output, 'file').map((text) => parseLogLine(text, programOf(unit))),
  ]
  // a process for one connection, such as that of sshd, names its client only in some lines
  const others = new Set([...former, ...lines.filter(isAboutClient).map(({ process }) => process)])
  const hasEnded = ({ process }: LogLine) => process !== undefined && others.has(process) && !present.includes(process)
  return lines.filter((line) => !isAboutClient(line) && !hasEnded(line))
}

export const isError = (line: LogLine, { isFile, ignored, isNew }: Reading): boolean =>
  (line.level === 'error' || blamesFile(line, isFile)) &&
  !(isNew && isAboutPeer(line)) &&
  !ignored.some((text) => line.text.includes(text))

/** The forms of the lines of `print_former_logs`, without those of changes that were never confirmed. */
export const knownFormsIn = (output: string, unit: string): ReadonlySet<string> => {
  const marks = sectionOf(output, 'mark').map((line) => {
    const [state, time, processes = '', ...ends] = line.split(' ')
    const positions = new Map([['journal', time], ...ends.map((end) => end.split(':') as [string, string])])
    return { state, processes: processes.split(','), positions }
  })
  const formsAt = (source = '', position = '', line: LogLine): readonly string[] => {
    const mark = marks.findLast(({ positions }) => Number(positions.get(source) ?? 0) <= Number(position))
    // a process from before an undo may still have the bad files
    const isRecovered = mark?.state === 'undone' && line.process !== undefined && !mark.processes.includes(line.process)
    return mark === undefined || mark.state === 'known' || isRecovered ? [formOf(line)] : []
  }
  const ofJournal = sectionOf(output, 'journal').flatMap((line) => {
    const [, time, process = '', text = ''] = /^(\S+) \S+ [^[:]*(?:\[(\d+)\])?: (.*)/.exec(line) ?? []
    return formsAt('journal', time, parseLogLine(text, programOf(unit), { process }))
  })
  const ofFiles = sectionOf(output, 'file').flatMap((line) => {
    const [, inode, offset, text = ''] = /^(\d+) (\d+):(.*)/.exec(line) ?? []
    return formsAt(inode, offset, parseLogLine(text, programOf(unit)))
  })
  return new Set([...ofJournal, ...ofFiles])
}

const longestWordOf = (line: LogLine): string =>
  (formOf(line).match(/[a-z]+/gi) ?? []).sort((one, other) => other.length - one.length)[0] ?? ''

/** The error's line, after up to two lines of its process, because a summary follows its cause. */
const quoted = (error: LogLine, lines: readonly LogLine[], { redact }: Reading): string => {
  const own = lines.slice(0, lines.indexOf(error)).filter(({ process }) => process === error.process)
  const shown = [...(error.level === 'error' ? [] : own.slice(-2)), error]
  return shown.map(({ text }) => redact(text).slice(0, 300)).join('; ')
}

/** Before a change of the unit. */
export const markingLogs = (run: string, unit: string): string => sh.call('mark_logs', LOG_MARKS, run, unit)

/**
 * For each unit, the first error since the change of one of these runs that it had not logged before. One round trip,
 * and a second if there is any error.
 */
export const loggedErrors = async (
  readings: readonly Reading[],
  runs: readonly string[],
  run: (script: string) => Promise<string>,
): Promise<readonly (string | undefined)[]> => {
  const outputsOf = async (scripts: readonly string[]) =>
    scripts.join('') === '' ? [] : (await run(sequence(...scripts.flatMap((one) => [one, 'echo end'])))).split(/^end$/m)
  const recent = await outputsOf(readings.map(({ unit }) => sh.call('print_new_logs', LOG_MARKS, unit, runs.join(' '))))
  const logs = readings.map((reading, index) => {
    const lines = newLinesIn(recent[index] ?? '', reading.unit)
    return { reading, unit: reading.unit, lines, errors: lines.filter((line) => isError(line, reading)) }
  })
  const former = await outputsOf(
    logs.map(({ unit, errors }) =>
      errors.length === 0 ? '' : sh.call('print_former_logs', LOG_MARKS, unit, errors.map(longestWordOf).join('\n')),
    ),
  )
  return logs.map(({ reading, unit, lines, errors }, index) => {
    const known = knownFormsIn(former[index] ?? '', unit)
    const error = errors.find((line) => !known.has(formOf(line)))
    return error && quoted(error, lines, reading)
  })
}
