import { factory } from '../../declare/mistakes.ts'
import { checkOptions, type OptionsOf, optional } from '../../declare/options.ts'
import { declare, pathIdentity, type Resource, type ResourceType, writtenBy } from '../../declare/resource.ts'
import { isPlainObject, isSecret, revealed, type Secret, secretsIn } from '../../secrets/secret.ts'
import { complementaryIn } from '../common/complementary.ts'
import { checkFilePath, declarationError } from '../common/declared.ts'
import { VALIDATION, type Validation } from '../common/replace.ts'
import { checkValidation } from '../common/validation.ts'
import { editedAt, sharedPaths } from './edit.ts'
import { editing } from './edit-type.ts'
import { requireAgreement } from './ini-conflicts.ts'
import {
  type IniHave,
  type IniWant,
  iniChanges,
  iniOptions,
  iniStep,
  onlyRemoves,
  parseIni,
  probeIni,
  type Setting,
} from './ini-script.ts'
import { iniThings } from './parts.ts'
import { SHARING, type SharingOptions, withSecretsOfFile } from './shared-secrets.ts'

type IniValue = string | number | boolean | Secret

const INI_OPTIONS = {
  ...VALIDATION,
  /** The text between the brackets. A missing section is added at the end. Default: the lines before the first section. */
  section: optional('text'),
  /** Text, numbers, booleans or secrets, which are written without quotes. A list repeats its key, and `null` removes it. */
  settings: optional<Readonly<Record<string, IniValue | readonly IniValue[] | null>>>('any'),
  /** Keys without a value, such as `skip-name-resolve`. */
  flags: optional('list'),
  /** Chooses among sections of the same name by their settings, which a new section gets too. `{}` chooses all. */
  where: optional<Readonly<Record<string, string>>>('any'),
  /** Adds missing values, and keeps the other lines of their keys, as for PHP's `extension`. Default: `false`. */
  keepOthers: optional('flag'),
  /** Removes all other keys of the section. Comments stay. Default: `false`. */
  exclusive: optional('flag'),
  /** Finds the section and the keys in any case. Default: `false`. */
  ignoreCase: optional('flag'),
  /** Treats a line that only resembles a key, such as `no_proxy` for `NO_PROXY`, as another setting. Default: `false`. */
  exactKeys: optional('flag'),
  /** Such as `'='` or `': '`, for lines that are written. Default: that of the old line or of the file, or `' = '`. */
  separator: optional('text'),
  /** Removes the section with its settings. Default: `false`. */
  absent: optional('flag'),
  /** Creates a missing file, which is otherwise an error. It gets `0644`, or `0600` if any edit has a secret. Default: `false`. */
  create: optional('flag'),
  ...SHARING,
}

export type IniOptions = OptionsOf<typeof INI_OPTIONS> & SharingOptions & Validation

// A path has no empty part, so it never holds this.
const AFTER_PATH = ' // '

export const iniType: ResourceType<IniWant, IniHave> = {
  ...editing<IniWant, IniHave>({
    name: 'ini',
    pathOf: (_, { path }) => path,
    print: (path, parts) =>
      probeIni(
        path,
        parts.map(({ want }) => want),
      ),
    readsOnce: true,
    parse: parseIni,
    optionsOf: iniOptions,
    stepOf: iniStep,
  }),
  effect: 'files',
  observes: (_, { path }, have) => sharedPaths(path, have),
  diff: iniChanges,
  sensitive: ({ settings }) => secretsIn(settings).length > 0,
  recordsSecret: true,
  things: iniThings,
  prominent: true,
  owners: {
    partOf: (id) => pathIdentity(id.slice(0, id.indexOf(AFTER_PATH))),
    merge: complementaryIn<IniWant>('validate', 'siblings', 'create', 'separator', 'exactKeys', 'asInAnsible'),
  },
  paths: {
    createsNothingElse: true,
    writes: (_, { path }) => editedAt(path),
    isQuotedInId: ({ keepOthers, where = {} }) => keepOthers || Object.keys(where).length > 0,
    among: (resource, resources) => {
      requireAgreement(resource, resources)
      return withSecretsOfFile(resource, resources)
    },
  },
  restarts: { reverts: writtenBy, nonDisruptive: () => true, inputs: (_, { path }) => [path] },
  order: {
    ifInstalled: (want, have) =>
      have === 'absent' && onlyRemoves(want)
        ? [{ property: 'state', from: '(a package may bring it)', to: 'absent' }]
        : [],
  },
}

/** Settings in one section of an INI file that has other owners too. The rest of the file stays. @throws DeclarationError */
export const ini = factory((path: string, options: IniOptions): Resource<IniWant> => {
  const resource = `ini ${path}`
  checkOptions(resource, options, INI_OPTIONS)
  checkFilePath('ini', path)
  const problem = problemOf(options ?? {})
  if (problem !== undefined) throw declarationError(resource, problem)
  const {
    section,
    where,
    separator,
    flags = [],
    ignoreCase = false,
    keepOthers = false,
    exclusive = false,
    absent = false,
    exactKeys,
    worldReadable,
  } = options
  const textOf = (value: IniValue) => (isSecret(value) ? value : String(value))
  const settings = [
    ...Object.entries(options.settings ?? {}).map(([key, value]): Setting => [key, [value ?? []].flat().map(textOf)]),
    ...flags.map((key): Setting => [key, [true]]),
  ]
  const create = options.create ? (secretsIn(settings).length > 0 && !worldReadable ? '0600' : '0644') : undefined
  const want = { path, section, where, settings, separator, ignoreCase, keepOthers, exclusive, absent, create }
  return declare(iniType, idOf(want), {
    ...checkValidation(resource, path, options),
    ...want,
    ...(exactKeys && { exactKeys }),
    ...(worldReadable && { worldReadable }),
  })
})

const idOf = ({ path, section, where = {}, settings, keepOthers }: IniWant): string => {
  const nameOf = ([key, values]: Setting) =>
    keepOthers ? `${key}=${values.map((value) => (isSecret(value) ? value.name : value)).join()}` : key
  const words = [
    section === undefined ? '' : `[${section}]`,
    ...Object.entries(where).map(([key, value]) => `(${key}=${value})`),
    settings.map(nameOf).join(', '),
  ]
  return `${path}${AFTER_PATH}${words.filter((word) => word !== '').join(' ')}`
}

const isLine = (text: unknown): text is string =>
  typeof text === 'string' && text.isWellFormed() && !/[\0\r\n]|^[ \t]|[ \t]$/.test(text)

const isValue = (value: unknown): boolean =>
  typeof value === 'boolean' || Number.isFinite(value) || (isLine(value) && !value.endsWith('\\'))

const problemOf = ({
  section,
  settings = {},
  flags = [],
  where,
  separator,
  absent,
  ignoreCase,
}: IniOptions): string | undefined => {
  if (!isPlainObject(settings) || !isPlainObject(where ?? {})) return '"settings" and "where" must be objects'
  const count = Object.keys(settings).length + flags.length
  if (absent && count > 0) return '"absent" removes the whole section: to remove a key, set it to null'
  if (section === undefined && count === 0) return 'it needs "section", "settings" or "flags"'
  if (section?.startsWith('[')) return 'write the section without its brackets'
  if (section === undefined && (absent || where)) return '"absent" and "where" require "section"'
  if (section !== undefined && (!isLine(section) || /^$|\]\s*[#;]/.test(section)))
    return `${JSON.stringify(section)} is not the name of a section`
  if (separator !== undefined && !/^[ \t]*[=:][ \t]*$/.test(separator))
    return 'the separator must be "=" or ":", with or without spaces'
  const keys = [...Object.keys(settings), ...flags, ...Object.keys(where ?? {})]
  const seen = new Set<string>()
  for (const key of keys) {
    if (!isLine(key) || !/^[^#;![=][^=]*$/.test(key)) return `${JSON.stringify(key)} is not a key`
    const name = ignoreCase ? key.toLowerCase() : key
    if (seen.has(name)) return `the key ${key} is given twice`
    seen.add(name)
  }
  const wrong = Object.entries({ ...settings, ...where }).find(
    ([, value]) => value !== null && ![revealed(value)].flat().every(isValue),
  )
  return (
    wrong &&
    `the value of ${wrong[0]} must be a number, a boolean, or one line without outer spaces and a final backslash`
  )
}
