/** Reads one line of a program's log by its form: a head with times, ids and a level, and then a message. */
import { basename } from 'node:path/posix'
import { stripVTControlCharacters } from 'node:util'

type Level = 'error' | 'warning' | 'other'

export type LogLine = Readonly<{
  text: string
  /** The text after its head. */
  message: string
  level: Level
  process: string | undefined
}>

const LEVELS: readonly (readonly [Level, RegExp])[] = [
  ['error', /^(emerg(ency)?|alert|crit(ical)?|err(or)?|fatal|panic|severe)$/i],
  ['warning', /^warn(ing)?$/i],
  ['other', /^(notice|note|info|log|debug|trace)$/i],
]

/** `[error]`, `[core:error]`, `<error>`, `ERROR`, `error:` and `level=error` */
const LEVEL_FIELD = /^(?:\[(?:\w+:)?(\w+) *\]:?$|<(\w+)>$|([A-Z]+)\b|(\w+):$|(?:level|lvl|severity)="?(\w+))/

const levelOf = (word = ''): Level | undefined => LEVELS.find(([, names]) => names.test(word))?.[0]

const DATE_WORD = /^(Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec|UTC|[A-Z]{1,3}T),?$/

/** A log daemon's files have the lines of other programs, as in `sshd[7]: error: …`. */
const isOfHead = (field: string, program: string): boolean =>
  field.startsWith(program) ||
  DATE_WORD.test(field) ||
  /^(\[|(ts|time)=|[^\p{L}"']+$)/u.test(field) ||
  (/\d/.test(field) && !/^\/|["'[]/.test(field))

/** `[7]`, `[pid 7]`, `7#7`, `(7)` and `7:M` */
const PROCESS = /\[(?:pid )?(\d+)[\]:]|(\d+)#|\((\d+)\)|^(\d+):[A-Z]/

const captured = (pattern: RegExp, text: string): string | undefined => pattern.exec(text)?.slice(1).find(Boolean)

const ofJson = (text: string): Pick<LogLine, 'message' | 'level'> | undefined => {
  try {
    const { level, severity = level, msg, message = msg, error = '' } = JSON.parse(text)
    return { message: `${message} ${error}`, level: levelOf(String(severity)) ?? 'other' }
  } catch {
    return undefined
  }
}

/** `program`: the name with which it may begin its lines. `journal`: what that knows about the line. */
export const parseLogLine = (
  raw: string,
  program: string,
  journal: Readonly<{ priority?: number; process?: string }> = {},
): LogLine => {
  const text = stripVTControlCharacters(raw.split('\n', 1)[0] ?? '').slice(0, 2000)
  const json = text.startsWith('{') ? ofJson(text) : undefined
  if (json !== undefined) return { text, process: journal.process, ...json }
  let level: Level | undefined
  let end = 0
  for (const { 0: field, index } of text.matchAll(/\[[^\]]*\]\S*|(?:ts|time)="[^"]*"|\S+/g)) {
    level = levelOf(captured(LEVEL_FIELD, field))
    if (level === undefined && !isOfHead(field, program)) break
    end = index + field.length
    if (level !== undefined) break
  }
  // Source: syslog(3)
  const { priority = 6, process = captured(PROCESS, text.slice(0, end + 20)) } = journal
  level ??= priority <= 3 ? 'error' : priority === 4 ? 'warning' : 'other'
  return { text, message: text.slice(end), level, process }
}

/** Two lines have the same form if they differ only in their heads and numbers. */
export const formOf = ({ message }: LogLine): string => message.replaceAll(/\w*\d\w*/g, '#').trim()

const ADDRESS = String.raw`(?:\d{1,3}(?:\.\d{1,3}){3}|[\da-f]*(?::[\da-f]+)*::[\da-f:]*|(?:[\da-f]{1,4}:){7}[\da-f]{1,4})`

/** The marks of a line about a client, who may have chosen its words or caused its error. */
const OF_CLIENT = [
  // the rest of a longer message
  /^\s/,
  /HTTP\/\d|"(request|remote_?\w*)":|\[preauth\]|\b(rhost|ruser|user)=/,
  new RegExp(String.raw`^\[?${ADDRESS}|${ADDRESS} port \d|\b(client|from|by|rip|remote)\W{1,3}(@\w+ )?${ADDRESS}`),
  // a connection of nginx, and a session of PostgreSQL
  /\d: \*\d+ |\] \S+@\S+ \S+: |\bSTATEMENT: /,
]

export const isAboutClient = ({ text }: LogLine): boolean => OF_CLIENT.some((mark) => mark.test(text))

/** Whether it reports that another program does not answer. */
export const isAboutPeer = ({ message }: LogLine): boolean =>
  /connection (refused|timed out)|no server available|unreachable|no route to host/i.test(message)

/** PostgreSQL translates its log, and gives a rejected file the level of any other event. */
const ERROR_WORD =
  /(?<!\b(?:no|0|without) )\b(errors?|errore|errores|errori|erreurs?|Fehler|fel|błędy|hata)\b|ошибк|помилк|エラー|오류|错误|შეცდომ/iu

const FAILURE_WORD = /\b(invalid|cannot|could not|unable|failed|not (re)?loaded)\b/i

/** `FILE:3`, or a word and a number beside the file, such as `Zeile 3 in Konfigurationsdatei FILE` */
const POSITION = /FILE\W?:\d|FILE\W{0,3} (\p{L}+ ){1,2}\d+\b(?! \p{L})|\p{L} \d+ (\p{L}+ ){1,4}\W{0,2}FILE/u

/** The words by which a log may name these files. */
export const namesOfFiles = (files: readonly Readonly<{ path: string }>[]): ReadonlySet<string> =>
  new Set(files.flatMap(({ path }) => (basename(path).includes('.') ? [path, basename(path)] : path)))

/** Whether it names one of the files, with a line in it or a word for an error. */
export const blamesFile = ({ message, level }: LogLine, isFile: (word: string) => boolean): boolean => {
  if (level === 'warning' || /deprecated|obsolete/i.test(message) || new RegExp(ADDRESS).test(message)) return false
  const marked = message.replaceAll(/[\w@./+-]*[./][\w@/+-]+/g, (word) => (isFile(word) ? 'FILE' : 'PATH'))
  return marked.includes('FILE') && [ERROR_WORD, FAILURE_WORD, POSITION].some((form) => form.test(marked))
}
