/** Observes, compares and edits one section of an INI file. */

import { type Change, creation, type PlanSoFar } from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'
import { compose, hostFunctions } from '../../local/host-script.ts'
import { hidden, isSecret, revealed, type Secret, secretsIn } from '../../secrets/secret.ts'
import { needPath } from '../common/need.ts'
import { unexpectedOutput } from '../common/observe.ts'
import type { Validation } from '../common/replace.ts'
import { type EditOptions, parseShared, propertyIn, requireFile, type SharedFile } from './edit.ts'
import { refuseOtherForms } from './ini-forms.ts'
import { isPublic } from './old-content.ts'
import { closesFile, closingChanges, type Sharing } from './shared-secrets.ts'

const sh = hostFunctions('resources/files/ini.sh')

/** A key and its lines. `true` is a line without a value. No values: the key is removed. */
export type Setting = readonly [key: string, values: readonly (string | Secret | true)[]]

export type IniWant = Validation &
  Sharing &
  Readonly<{
    path: string
    section: string | undefined
    where: Readonly<Record<string, string>> | undefined
    settings: readonly Setting[]
    separator: string | undefined
    ignoreCase: boolean
    exactKeys?: true
    keepOthers: boolean
    exclusive: boolean
    absent: boolean
    /** The mode of a new file. Undefined: the file must exist. */
    create: string | undefined
  }>

/** `lines`: the report of ini.awk. */
export type IniHave = 'absent' | (SharedFile & Readonly<{ lines: readonly string[] }>)

/** For a file without settings. A shell reads a file of variables only without spaces. */
const usualSeparator = ({ path, section }: IniWant): string =>
  section === undefined && /\.env(\.\w+)?$|^\/etc\/(default\/|environment$)/.test(path) ? '=' : ' = '

const wishesOf = (want: IniWant): string =>
  [
    ...(['section', 'separator'] as const).flatMap((name) => (want[name] === undefined ? [] : `${name} ${want[name]}`)),
    ...(['ignoreCase', 'exactKeys', 'keepOthers', 'exclusive', 'absent'] as const).filter((name) => want[name]),
    `usual ${usualSeparator(want)}`,
    ...(isOnlyHeader(want) ? ['header'] : []),
    ...(want.where ? ['chosen', ...Object.entries(want.where).map(([key, value]) => `where ${key}=${value}`)] : []),
    ...want.settings.flatMap(([key, values]) => [
      `key ${key}`,
      ...values.map((value) => (value === true ? 'flag' : `value ${revealed(value)}`)),
    ]),
  ].join('\n')

const isOnlyHeader = ({ settings, absent }: IniWant): boolean => settings.length === 0 && !absent

export const onlyRemoves = (want: IniWant): boolean =>
  !isOnlyHeader(want) && want.settings.every(([, values]) => values.length === 0)

const allWishesOf = (wants: readonly IniWant[]): string => wants.map(wishesOf).join('\nnext\n')

export const probeIni = (path: string, wants: readonly IniWant[]): string =>
  compose`${sh.call('report_ini', path, allWishesOf(wants))} || exit`

export const parseIni = (output: string): IniHave => {
  const have = parseShared(output)
  const isKnown = (line: string) => /^((old|new|like) \d+ .*|differs \d+|repeated)$/s.test(line)
  return have === 'absent' || have.lines.every(isKnown) ? have : unexpectedOutput('ini', 'a line of another form')
}

/** `head`: the text before a value. */
const shown = ([key, values]: Setting, head: string): string =>
  values
    .map((value) => (value === true ? key : `${head}${isSecret(value) ? hidden(value.reveal()) : value}`))
    .join(' ⏎ ') || 'absent'

const usualHead = (want: IniWant, [key]: Setting): string => key + (want.separator ?? usualSeparator(want))

const closes = (want: IniWant): boolean => closesFile(want, secretsIn(want.settings).length > 0)

/** @throws ProbeError */
export const iniChanges = (want: IniWant, have: IniHave, plan: PlanSoFar): readonly Change[] => [
  ...settingChanges(want, have, plan),
  ...(closes(want) ? closingChanges(want, have) : []),
]

const settingChanges = (want: IniWant, have: IniHave, plan: PlanSoFar): readonly Change[] => {
  if (have === 'absent') {
    if (onlyRemoves(want)) return []
    needPath(plan, want.path, want.create !== undefined, 'there is no such file')
    const lines = want.settings
      .filter(([, values]) => values.length > 0)
      .map((setting) => shown(setting, usualHead(want, setting)))
    return [creation(lines.join(' ⏎ ') || 'present')]
  }
  requireFile(have)
  if (have.lines.includes('repeated'))
    throw new ProbeError('the file has this section several times', {
      hint: "choose one by its settings, as in where: { Name: 'a' }, or all with where: {}",
    })
  const whole = want.section === undefined ? 'another key' : `[${want.section}]`
  refuseOtherForms(have.lines, [whole, ...want.settings.map(([key]) => key)])
  const wholeSection: Setting = [want.absent ? 'section' : 'other keys', []]
  const report = Map.groupBy(have.lines, (line) => /^\w+ \d+ ?/.exec(line)?.[0])
  const after = (prefix: string) => (report.get(prefix) ?? []).map((line) => line.slice(prefix.length))
  return [wholeSection, ...want.settings].flatMap((setting, number) => {
    if (!report.has(`differs ${number}`)) return []
    const [key, values] = setting
    const old = after(`old ${number} `).join(' ⏎ ')
    const [head = usualHead(want, setting)] = after(`new ${number} `)
    const isHidden = values.some(isSecret) || !isPublic(have.mode, plan)
    const from = old === '' ? 'absent' : isHidden ? hidden(old) : old
    if (number === 0 && old === '') return creation(`[${want.section}]`, propertyIn('section', have))
    // the engine reads properties such as `mode` and `state`, which are common keys too
    const property = propertyIn(number === 0 ? key : `key ${key}`, have)
    return old === '' ? creation(shown(setting, head), property) : { property, from, to: shown(setting, head) }
  })
}

export const iniOptions = (want: IniWant): EditOptions => ({
  ...want,
  onlyRemoves: onlyRemoves(want),
  closes: closes(want),
})

export const iniStep = (wants: readonly [IniWant, ...IniWant[]]): string =>
  sh.call('edit_ini', allWishesOf(wants), closes(wants[0]))
