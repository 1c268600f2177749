import {
  type ApplyInput,
  type Change,
  creation,
  declare,
  type PlanSoFar,
  pathIdentity,
  type Resource,
  type ResourceType,
  stamped,
  Unknown,
} from '../../declare/resource.ts'
import type { Thing } from '../../declare/thing.ts'
import { type ThingKind, type ThingState, traceOf, wholeIdentity } from '../../declare/things.ts'
import { consecutive } from '../../local/consecutive.ts'
import { hostFunctions, sequence } from '../../local/host-script.ts'
import { hidden, isSecret, revealed, type Secret } from '../../secrets/secret.ts'
import { eachProbe, groupProbe } from '../common/each.ts'
import { need } from '../common/need.ts'
import { unexpectedOutput } from '../common/observe.ts'
import { isPublic } from '../files/old-content.ts'
import { removalChanges, type Traced } from '../files/removal.ts'

const sh = hostFunctions('resources/cron/cron.sh')

export type CronWant = Readonly<{
  kind: 'job' | 'variable'
  name: string
  /** Where a new variable goes, such as `after PATH`. */
  place?: string
  user: string
  /** Undefined: the user's crontab. */
  file: string | undefined
  /** Undefined: absent. */
  line: string | Secret | undefined
}>

/** The lines that `probe_table` prints about the whole table, and about this entry. */
export type CronHave = Readonly<{ table: readonly string[]; entry: readonly string[] }>

type Entries = readonly Resource<CronWant>[]

/** Separates the table from the entry in an id. */
export const AFTER_TABLE = ' // '

const tableOf = ({ file, user }: CronWant): string => file ?? user

/** The lines for table.awk. */
const entryOf = ({ kind, name, place, line }: CronWant): string =>
  [`${kind} ${name}`, place || [], line === undefined ? [] : `line ${revealed(line)}`].flat().join('\n')

const TABLE_LINE = /^(uninstalled|unended|nobody \S+|file \d+ \d{4}|entry|differs|old .*|)$/s

const tableProbe = eachProbe<Entries, readonly CronHave[]>(
  'cron',
  (table, entries) => {
    const users = new Set(entries.map(({ want }) => want.user))
    return sh.call('probe_table', table, [...users].join(' '), entries.map(({ want }) => entryOf(want)).join('\n'))
  },
  (output, { want }) => {
    const [table = [], ...entries] = `\n${output}`.split(/\nentry(?=\n)/).map((part) => part.split('\n'))
    if (entries.length !== want.length || !output.split('\n').every((line) => TABLE_LINE.test(line)))
      unexpectedOutput('cron', 'a line of another form')
    return entries.map((entry) => ({ table, entry }))
  },
)

/** A private table may hold passwords, so only the schedule of its old line is shown. */
const masked = (line: string): string => `${/^\s*#?(@\w+\s+|[\d*](\S*\s+){5})/.exec(line)?.[0] ?? ''}(${hidden(line)})`

const diff = ({ kind, user, line }: CronWant, { table, entry }: CronHave, plan: PlanSoFar): readonly Change[] => {
  const [, uid = '0', mode = '0600'] = table.find((fact) => fact.startsWith('file '))?.split(' ') ?? []
  const isShown = isPublic(mode, plan) && !isSecret(line)
  const old = entry.flatMap((text) => (text.startsWith('old ') ? text.slice('old '.length) : []))
  const from = (isShown ? old : old.map(masked)).join(' ⏎ ')
  const differs = entry.includes('differs')
  if (line === undefined) return differs ? [{ property: kind, from: from || 'only its name', to: 'absent' }] : []
  need(plan, !table.includes('uninstalled'), 'the package cron is not installed')
  need(plan, !table.includes(`nobody ${user}`), `there is no user ${user}`)
  const to = isSecret(line) ? hidden(line.reveal()) : line
  const safeMode = (Number.parseInt(mode, 8) & ~(isSecret(line) ? 0o077 : 0o022)).toString(8).padStart(4, '0')
  return [
    ...(differs ? [from === '' ? creation(to) : { property: kind, from, to }] : []),
    // cron ignores a file with any of these
    ...(uid === '0' ? [] : [{ property: 'owner', from: uid, to: 'root' }]),
    ...(mode === safeMode ? [] : [{ property: 'mode', from: mode, to: safeMode }]),
    ...(table.includes('unended') ? [{ property: 'last line', from: 'without a newline', to: 'with a newline' }] : []),
  ]
}

const printMissing: Thing['printMissing'] = (things) =>
  sequence(
    ...[...Map.groupBy(things, ({ want }) => tableOf(want as CronWant))].map(([table, own]) => {
      const entries = own.map(({ want, note }) => `${entryOf(want as CronWant)}\nnote ${note}`)
      return sh.call('print_missing_entries', table, entries.join('\n'))
    }),
  )

const thingOf = (id: string, want: CronWant): Thing => ({
  kind: want.kind === 'job' ? 'cron' : 'cron variable',
  id,
  identities: [`cron:${id}`],
  keptBy: [wholeIdentity(want.file ?? `/var/spool/cron/crontabs/${want.user}`)],
  path: want.file,
  trace: traceOf(`old ${revealed(want.line)}\ndiffers`),
  printMissing,
})

/** The argument of chmod for a file, or '' for a removal. */
const closingOf = ({ line }: CronWant): string => (line === undefined ? '' : isSecret(line) ? 'go=' : 'go-w')

const isJoined = (one: CronWant, next: CronWant): boolean =>
  one.file === next.file && one.user === next.user && closingOf(one) === closingOf(next)

/** Writes a table once for these entries. `first` has the options of all. */
const editTable = (first: CronWant, entries: readonly string[], deletesEmpty = false): string =>
  sequence(
    first.line === undefined ? '' : sh.call('require_cron', first.user),
    first.file === undefined
      ? sh.call('edit_crontab', first.user, entries.join('\n'), deletesEmpty)
      : sh.call('edit_cron_file', first.file, entries.join('\n'), closingOf(first)),
  )

/** The `apply` and `batches` of a type, from its script for entries that share an edit. */
const applying = <Want extends CronWant>(
  scriptOf: (inputs: readonly [ApplyInput<Want, CronHave>, ...ApplyInput<Want, CronHave>[]]) => string,
): Pick<ResourceType<Want, CronHave>, 'apply' | 'batches'> => ({
  apply: (input) => scriptOf([input]),
  batches: {
    applyAll: (inputs) =>
      consecutive(inputs, (one, next) => isJoined(one.want, next.want)).map((own) => ({
        count: own.length,
        text: scriptOf(own),
      })),
  },
})

export const cronType: ResourceType<CronWant, CronHave> = {
  name: 'cron',
  effect: 'none',
  ...groupProbe<CronWant, CronHave>((_, want) => tableOf(want), tableProbe),
  diff,
  ...applying((inputs) =>
    editTable(
      inputs[0].want,
      inputs.map(({ want }) => entryOf(want)),
    ),
  ),
  sensitive: ({ line }) => isSecret(line),
  prominent: true,
  things: (id, want) => (want.line === undefined ? [] : [thingOf(id, want)]),
  owners: {
    partOf: (id) => {
      const table = id.slice(0, id.indexOf(AFTER_TABLE))
      return pathIdentity(table.startsWith('/') ? table : `/var/spool/cron/crontabs/${table}`)
    },
  },
  paths: {
    createsNothingElse: true,
    isPrivate: ({ file }) => file === undefined,
    writes: (_, { file }) =>
      file === undefined ? [] : [{ path: file, becomes: 'a file', edits: true, follows: true }],
  },
  restarts: { nonDisruptive: () => true, inputs: stamped },
}

const reportIn = ({ entry }: CronHave): readonly string[] => entry.filter((line) => line !== '')

const stateOf = (have: CronHave, { traces = [] }: Traced): ThingState => {
  const report = reportIn(have).join('\n')
  return report === '' ? 'gone' : traces.includes(traceOf(report)) ? 'present' : 'edited'
}

const removalType: ResourceType<CronWant & Traced, CronHave> = {
  ...(cronType as ResourceType<CronWant & Traced, CronHave>),
  diff: (want, have, plan) => removalChanges(stateOf(have, want), plan),
  // its script has the old line
  sensitive: () => true,
  ...applying<CronWant & Traced>((inputs) => {
    const [{ want: first }] = inputs
    const entries = inputs.flatMap(({ want, have }) =>
      Unknown.is(have) || stateOf(have, want) !== 'present'
        ? []
        : `${entryOf(want)}\n${reportIn(have)[0]?.replace('old', 'was')}`,
    )
    return entries.length === 0 ? ':' : editTable(first, entries, true)
  }),
}

export const cronKind = (kind: CronWant['kind']): ThingKind => ({
  removal: ({ id, path: file, traces }) => {
    const [table = '', ...rest] = id.split(AFTER_TABLE)
    const name = rest.join(AFTER_TABLE).slice(0, kind === 'job' ? undefined : -1)
    return declare(removalType, id, { kind, name, user: file ? 'root' : table, file, line: undefined, traces })
  },
  stateOf,
})
