/** Lines, blocks and ini keys as things. A host's record has only their traces, by which parts.sh finds them again. */
import { amended } from '../../declare/amended.ts'
import { declare, pathIdentity, type Resource, type ResourceType, writtenBy } from '../../declare/resource.ts'
import type { Noted, Thing } from '../../declare/thing.ts'
import { type ThingKind, type ThingState, traceOf, wholeIdentity } from '../../declare/things.ts'
import { compose, hostFunctions, sequence } from '../../local/host-script.ts'
import { isSecret, revealed, type Secret } from '../../secrets/secret.ts'
import { editsIn, holdsOf, type Markers, markerLines, markersOf, traceOfValue } from './declared-parts.ts'
import { editedAt, literally, parseShared, sharedPaths } from './edit.ts'
import { editing } from './edit-type.ts'
import { type IniWant, onlyRemoves, type Setting } from './ini-script.ts'
import { type LineWant, searchOf } from './line-script.ts'
import { isPublic } from './old-content.ts'
import { ifEmpty, removalChanges, sharedFileThing } from './removal.ts'
import { type Search, searchFor, searching } from './searches.ts'

const sh = hostFunctions('resources/files/parts.sh')

/** The way to find a part, as records store it. */
type Finder = readonly [name: keyof typeof FINDERS, ...values: string[]]

type Trace = Readonly<{ finder: Finder; isSecret?: true }>

type Sought = Readonly<{ label: string; values: readonly string[] }>

type SoughtLine = Readonly<{ label: string; trace: string; search: Search | undefined }>

/** Calls a finder of parts.sh whose last arguments are SEARCHES and WANTED. */
const findingLines = (lines: readonly SoughtLine[], finder: string, ...values: readonly string[]): string => {
  const { definition, numberOf } = searching(lines.flatMap(({ search }) => search ?? []))
  const wanted = lines.map(({ label, trace, search }) => `own ${trace} ${search ? numberOf(search) : 0} ${label}`)
  return sequence(definition, sh.call(finder, ...values, 'searches', wanted.join('\n')))
}

/** Records have a block's markers as patterns. */
const lineMatching = (pattern: string): string => pattern.slice(1, -1).replaceAll(/\\(.)/g, '$1')

/** Each gives a finder of parts.sh for many parts of one file. */
const FINDERS = {
  find_own_line: (all: readonly Sought[], declared: readonly Resource[]) => {
    const lines = all.map(({ label, values: [bytes, trace = '', pattern] }) => ({
      label,
      bytes,
      trace,
      search: pattern ? searchFor(pattern) : undefined,
    }))
    const lengths = [...new Set(lines.map(({ bytes }) => bytes))].join(' ')
    return findingLines(lines, 'find_own_lines', lengths, markersOf(declared))
  },
  find_own_block: (all: readonly Sought[]) => {
    const wishesOf = ({ label, values: [trace, begin = '', end = ''] }: Sought) =>
      `${markerLines({ begin: lineMatching(begin), end: lineMatching(end) })}\nown ${trace} ${label}`
    return sh.call('find_own_blocks', all.map(wishesOf).join('\n'))
  },
  find_own_setting: (all: readonly Sought[], declared: readonly Resource[]) => {
    const wishesOf = ({ label, values: [wishes, finds, choosers, traces] }: Sought) =>
      `${wishes}\nlabel ${label}\nfinds ${finds}\nchoosers ${choosers}\ntraces ${traces}`
    const wishes = [...holdsOf(declared), ...all.map(wishesOf)].join('\nnext\n')
    return sh.call('find_own_settings', `${markersOf(declared)}\n${wishes}`)
  },
}

/** Defines the function `find_parts`. */
const finding = (script: string): string => compose`find_parts() {\n${script}\n}`

/** The `printMissing` for the parts that one finder looks for. */
const printMissingWith =
  (scriptOf: (things: readonly Noted[]) => string): Thing['printMissing'] =>
  (things) =>
    sequence(finding(scriptOf(things)), sh.call('print_missing_parts', things[0]?.thing.path ?? '', 'find_parts'))

const soughtOf = ({ thing, note }: Noted): Sought => ({
  label: note,
  values: (JSON.parse(thing.trace ?? '') as Trace).finder.slice(1),
})

const PRINT_MISSING: Readonly<Record<Finder[0], Thing['printMissing']>> = {
  // an edit adds its line only if nothing matches, also within blocks
  find_own_line: printMissingWith((things) =>
    findingLines(
      things.map(({ note, want }) => ({ label: note, trace: '-', search: searchOf(want as LineWant) })),
      'find_matching_lines',
    ),
  ),
  find_own_block: printMissingWith((things) => FINDERS.find_own_block(things.map(soughtOf))),
  find_own_setting: printMissingWith((things) => FINDERS.find_own_setting(things.map(soughtOf), [])),
}

type Part = Pick<Thing, 'kind' | 'id' | 'identities' | 'keptBy' | 'claims' | 'isImplied'>

const partThing = (path: string, finder: Finder, hasSecret: boolean, part: Part): Thing => ({
  ...part,
  // a plan that showed a digest would confirm a guess of the text
  id: part.id.replaceAll(/\(?sha256 [0-9a-f]{12}\)?/g, '…'),
  path,
  keptBy: [wholeIdentity(path), ...(part.keptBy ?? [])],
  trace: JSON.stringify({ finder, ...(hasSecret && { isSecret: true }) } satisfies Trace),
  printMissing: PRINT_MISSING[finder[0]],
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
  return [thing, ...createdFile(path, create)]
}

export const blockThings = (id: string, path: string, { begin, end }: Markers, content: string | Secret) => {
  const trace = traceOf(`${begin}\n${revealed(content)}${end}\n`.replaceAll('\r\n', '\n'))
  const finder: Finder = ['find_own_block', trace, ...[begin, end].map((marker) => `^${literally(marker)}$`)]
  const part = { kind: 'block', id, identities: [`block:${id}`, textIdentity(path, begin)] } as const
  return [partThing(path, finder, isSecret(content), part), sharedFileThing(path)]
}

const iniFinder = ({ section, where, ignoreCase }: IniWant, wanted: string, [key, values]: Setting): Finder => [
  'find_own_setting',
  [
    'outline',
    ...(section === undefined ? [] : [`section ${section}`]),
    ...(ignoreCase ? ['ignoreCase'] : []),
    ...(where && Object.keys(where).length === 0 ? ['everywhere'] : []),
    ...[...Object.keys(where ?? {}), ...(wanted === 'section' ? [] : [key])].map((name) => `key ${name}`),
  ].join('\n'),
  wanted,
  Object.values(where ?? {})
    .map(traceOfValue)
    .join(' '),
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
  const { path, section, settings, keepOthers, create } = want
  const set = settings.flatMap(([key, values]): readonly Setting[] =>
    keepOthers ? values.map((value) => [key, [value]]) : values.length > 0 ? [[key, values]] : [],
  )
  if (onlyRemoves(want)) return []
  const id = iniId(want)
  const header = { kind: 'ini section', id, identities: [`ini section:${id}`], isImplied: true } as const
  return [
    ...set.map((setting) => keyThing(want, setting)),
    // its keys of `where` may be secret
    ...(section === undefined ? [] : [partThing(path, iniFinder(want, 'section', ['', []]), true, header)]),
    ...createdFile(path, create),
  ]
}

/** `declared` is a function, because the engine walks through all values of each want. */
type Want = Readonly<{ path: string; traces: readonly Trace[]; declared: () => readonly Resource[] }>

type Have = ReturnType<typeof parseShared>

const stateOf = (have: Have): ThingState => {
  if (have === 'absent') return 'gone'
  const [first = ''] = have.lines
  if (have.unfit !== undefined || first === 'edited') return 'edited'
  return first === 'full' ? first : first === '' ? 'gone' : 'present'
}

const hasSecret = ({ traces }: Want): boolean => traces.some(({ isSecret }) => isSecret)

/** Each part has its number as the label. */
const findingAll = (name: Finder[0], wants: readonly Want[]): string => {
  const all = wants.flatMap(({ traces }, index) =>
    traces.map(({ finder: [, ...values] }) => ({ label: `${index + 1}`, values })),
  )
  return finding(all.length === 0 ? ':' : FINDERS[name](all, wants[0]?.declared() ?? []))
}

const removalType = (name: string, finder: Finder[0]): ResourceType<Want, Have> => ({
  ...editing<Want, Have>({
    name,
    pathOf: (_, { path }) => path,
    print: (path, parts) =>
      sequence(
        findingAll(
          finder,
          parts.map(({ want }) => want),
        ),
        sh.call('probe_parts', path, parts.length, 'find_parts'),
      ),
    readsOnce: finder !== 'find_own_block',
    parse: parseShared,
    optionsOf: () => ({ onlyRemoves: true }),
    onlyIfFile: true,
    stepOf: (wants) => sequence(findingAll(finder, wants), sh.call('remove_parts', 'find_parts')),
  }),
  effect: 'files',
  observes: (_, { path }, have) => sharedPaths(path, have),
  diff: (want, have, plan) => {
    const changes = removalChanges(stateOf(have), plan)
    if (stateOf(have) === 'full') return changes.map(ifEmpty)
    if (have === 'absent' || hasSecret(want) || !isPublic(have.mode, plan)) return changes
    const from = have.lines.flatMap((line) => (line.startsWith('= ') ? `${line.slice(2)}\n` : [])).join('')
    return changes.map((change) => ({ ...change, diff: { from, to: '' } }))
  },
  sensitive: hasSecret,
  owners: { partOf: (id) => pathIdentity(id.slice(0, name === 'block' ? id.lastIndexOf('#') : id.indexOf(' //'))) },
  paths: { createsNothingElse: true, writes: (_, { path }) => editedAt(path) },
  restarts: { reverts: writtenBy, nonDisruptive: () => true, inputs: (_, { path }) => [path] },
})

export const partKind = (name: string, own: Finder[0]): ThingKind => {
  const type = removalType(name, own)
  return {
    removal: ({ id, path = '', traces = [], keys }, resources) => {
      const declared = () => editsIn(resources).get(path) ?? []
      const known = traces.map((trace): Trace => JSON.parse(trace)).filter(({ finder }) => finder[0] === own)
      // several parts may have one id
      const step = Number.parseInt(keys[0].slice(0, 12), 16)
      // the lines and keys of the file are then observed again
      const endsPart = name === 'block' && declared().some((edit) => edit.type.name !== 'block')
      return amended(declare(type, id, { path, traces: known, declared }), { step, ...(endsPart && { endsPart }) })
    },
    stateOf,
    rank: ({ isImplied }) => Number(isImplied ?? false),
  }
}
