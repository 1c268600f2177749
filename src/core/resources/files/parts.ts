/** Lines, blocks and ini keys as things. A host's record has only their traces, by which parts.sh finds them again. */
import { amended } from '../../declare/amended.ts'
import { declare, pathIdentity, type ResourceType, writtenBy } from '../../declare/resource.ts'
import type { Thing } from '../../declare/thing.ts'
import { type ThingKind, type ThingState, traceOf, wholeIdentity } from '../../declare/things.ts'
import { compose, hostFunctions, sequence } from '../../local/host-script.ts'
import { quote } from '../../remote/shell.ts'
import { isSecret, revealed, type Secret } from '../../secrets/secret.ts'
import { eachProbe } from '../common/each.ts'
import { asEditor, editedAt, editScript, literally, parseShared, sharedPaths } from './edit.ts'
import type { IniWant, Setting } from './ini-script.ts'
import { type LineWant, lacksLine } from './line-script.ts'
import { isPublic } from './old-content.ts'
import { removalChanges, sharedFileThing } from './removal.ts'

const sh = hostFunctions('resources/files/parts.sh')

/** A function of parts.sh and its arguments. */
type Finder = readonly [name: (typeof FINDERS)[number], ...values: string[]]

const FINDERS = ['find_own_line', 'find_own_block', 'find_own_setting'] as const

type Trace = Readonly<{ finder: Finder; isSecret?: true }>

const calling = (name: string, before: readonly string[], finder: Finder): string =>
  sequence(sh.define(finder[0]), sh.call(name, ...before, ...finder))

type Part = Pick<Thing, 'kind' | 'id' | 'identities' | 'keptBy' | 'claims' | 'isImplied'>

const partThing = (path: string, finder: Finder, hasSecret: boolean, part: Part): Thing => ({
  ...part,
  // a plan that showed a digest would confirm a guess of the text
  id: part.id.replaceAll(/\(?sha256 [0-9a-f]{12}\)?/g, '…'),
  path,
  keptBy: [wholeIdentity(path), ...(part.keptBy ?? [])],
  trace: JSON.stringify({ finder, ...(hasSecret && { isSecret: true }) } satisfies Trace),
  isMissing: () => calling('lacks_part', [path], finder),
})

const createdFile = (path: string, create: string | undefined) => (create === undefined ? [] : [sharedFileThing(path)])

const textIdentity = (path: string, text: string): string => `text:${path}\n${text}`

/** A setting may move between `line` and `ini`. */
const settingOf = (type: 'line' | 'ini', path: string, text: string): string =>
  `setting of ${type}:${path}\n${text.trim().replace(/\s*=\s*/, '=')}`

export const lineThings = (id: string, want: LineWant & { path: string }): readonly Thing[] => {
  const { path, line, match, create } = want
  if (line === undefined) return []
  const text = revealed(line) as string
  const trace = traceOf(text)
  const thing = partThing(path, ['find_own_line', `${Buffer.byteLength(text)}`, trace, match ?? ''], isSecret(line), {
    kind: 'line',
    id: match === undefined ? `${path} // sha256 ${trace.slice(0, 12)}` : id,
    identities: [`line:${id}`, textIdentity(path, text)],
    keptBy: [settingOf('ini', path, text)],
    claims: [settingOf('line', path, text)],
  })
  return [{ ...thing, isMissing: () => lacksLine(path, want) }, ...createdFile(path, create)]
}

type Markers = Readonly<{ begin: string; end: string }>

export const blockThings = (id: string, path: string, { begin, end }: Markers, content: string | Secret) => {
  const trace = traceOf(`${begin}\n${revealed(content)}${end}\n`.replaceAll('\r\n', '\n'))
  const finder: Finder = ['find_own_block', trace, ...[begin, end].map((marker) => `^${literally(marker)}$`)]
  const part = { kind: 'block', id, identities: [`block:${id}`, textIdentity(path, begin)] } as const
  return [partThing(path, finder, isSecret(content), part), sharedFileThing(path)]
}

type Value = Setting[1][number]

/** As the outline of ini.awk has it. */
const traceOfValue = (value: Value): string => traceOf(value === true ? 'flag' : `=${revealed(value)}`)

const iniFinder = ({ section, where = {}, ignoreCase }: IniWant, wanted: string, [key, values]: Setting): Finder => [
  'find_own_setting',
  [
    'outline',
    ...(section === undefined ? [] : [`section ${section}`]),
    ...(ignoreCase ? ['ignoreCase'] : []),
    ...[...Object.keys(where), ...(wanted === 'section' ? [] : [key])].map((name) => `key ${name}`),
  ].join('\n'),
  wanted,
  Object.values(where).map(traceOfValue).join(' '),
  values.map(traceOfValue).join(' '),
]

/** The values of `where` and `keepOthers` are text of the file. */
const shortly = (text: string): string => `(sha256 ${traceOf(text).slice(0, 12)})`

const whereOf = ({ where = {} }: IniWant): string =>
  Object.keys(where).length === 0 ? '' : shortly(JSON.stringify(Object.entries(where).sort()))

const iniId = (want: IniWant, ...names: readonly string[]): string =>
  [`${want.path} //`, want.section === undefined ? '' : `[${want.section}]`, whereOf(want), ...names]
    .filter((word) => word !== '')
    .join(' ')

/** A key stays while the same line is declared in another way: with or without `where`, `keepOthers` or `ignoreCase`. */
const keyThing = (want: IniWant, setting: Setting): Thing => {
  const { path, section = '', keepOthers, ignoreCase } = want
  const [key, values] = setting
  const texts = values.map((value) => (value === true ? key : `${key}=${revealed(value)}`))
  const names = values.map((value) => (isSecret(value) ? value.name : String(value)))
  const id = iniId(want, key, keepOthers ? shortly(names.join()) : '')
  const form = (name: string) => `ini ${name}:${path}\n${section}\n${key}`.toLowerCase()
  const [own, other] = whereOf(want) === '' ? ['anywhere', 'chosen'] : ['chosen', 'anywhere']
  const lines = texts.map((text) => `ini line:${iniId(want, text)}`)
  const settingsOf = (type: 'line' | 'ini') => texts.map((text) => settingOf(type, path, text))
  const anyCase = form(`any case ${whereOf(want)}`)
  return partThing(path, iniFinder(want, keepOthers ? 'value' : 'key', setting), values.some(isSecret), {
    kind: 'ini key',
    id,
    identities: [`ini key:${id}`],
    keptBy: [form(other), anyCase, ...lines, ...settingsOf('line')],
    claims: [form(own), ...(ignoreCase && !keepOthers ? [anyCase] : []), ...lines, ...settingsOf('ini')],
  })
}

export const iniThings = (_: string, want: IniWant): readonly Thing[] => {
  const { path, section, settings, keepOthers, absent, create } = want
  const set = settings.flatMap(([key, values]): readonly Setting[] =>
    keepOthers ? values.map((value) => [key, [value]]) : values.length > 0 ? [[key, values]] : [],
  )
  if (absent || (set.length === 0 && settings.length > 0)) return []
  const id = iniId(want)
  const header = { kind: 'ini section', id, identities: [`ini section:${id}`], isImplied: true } as const
  return [
    ...set.map((setting) => keyThing(want, setting)),
    // its keys of `where` may be secret
    ...(section === undefined ? [] : [partThing(path, iniFinder(want, 'section', ['', []]), true, header)]),
    ...createdFile(path, create),
  ]
}

type Want = Readonly<{ path: string; traces: readonly Trace[] }>

type Have = ReturnType<typeof parseShared>

/** After a failed run, the file may have the part of an earlier trace. */
const findingAny = ({ traces }: Want): string =>
  compose`find_part() {
local ranges state=''
${sequence(
  ...traces.map(
    ({ finder }) =>
      compose`ranges=$(${sh.call(...finder)}) || return
case $ranges in [0-9]*) echo "$ranges"; return ;; ?*) state=$ranges ;; esac`,
  ),
)}
echo "$state"
}`

const stateOf = (have: Have): ThingState => {
  if (have === 'absent') return 'gone'
  const [first = ''] = have.lines
  if (have.unfit !== undefined || first === 'edited') return 'edited'
  return first === 'full' ? first : first === '' ? 'gone' : 'present'
}

const hasSecret = ({ traces }: Want): boolean => traces.some(({ isSecret }) => isSecret)

const removalType = (name: string): ResourceType<Want, Have> => ({
  name,
  effect: 'files',
  observes: (_, { path }, have) => sharedPaths(path, have),
  ...eachProbe<Want, Have>(
    name,
    (_, want) => sequence(findingAny(want), sh.call('probe_part', want.path, 'find_part')),
    parseShared,
  ),
  diff: (want, have, plan) => {
    const changes = removalChanges(stateOf(have), plan)
    if (have === 'absent' || hasSecret(want) || !isPublic(have.mode, plan)) return changes
    const from = have.lines.flatMap((line) => (line.startsWith('= ') ? `${line.slice(2)}\n` : [])).join('')
    return changes.map((change) => ({ ...change, diff: { from, to: '' } }))
  },
  apply: ({ want }) => {
    const step = sh.call('remove_part', 'find_part')
    const edit = sequence(findingAny(want), editScript(want.path, step, { onlyRemoves: true }))
    return sequence(`[ -f ${quote(want.path)} ] || exit 0`, asEditor(want.path, edit))
  },
  sensitive: hasSecret,
  owners: { partOf: (id) => pathIdentity(id.slice(0, name === 'block' ? id.lastIndexOf('#') : id.indexOf(' //'))) },
  paths: { createsNothingElse: true, writes: (_, { path }) => editedAt(path) },
  restarts: { reverts: writtenBy, nonDisruptive: () => true, inputs: (_, { path }) => [path] },
})

export const partKind = (name: string): ThingKind => {
  const type = removalType(name)
  return {
    removal: ({ id, path = '', traces = [], keys }) => {
      const known = traces.map((trace): Trace => JSON.parse(trace)).filter(({ finder }) => FINDERS.includes(finder[0]))
      // several parts may have one id
      return amended(declare(type, id, { path, traces: known }), { step: Number.parseInt(keys[0].slice(0, 12), 16) })
    },
    stateOf,
    rank: ({ isImplied }) => Number(isImplied ?? false),
  }
}
