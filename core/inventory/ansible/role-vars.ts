/** Gives Ansible's vars to roles: `nginx_worker_count` and `nginx: { workerCount }` are both `workerCount` of `nginx`. */
import type { z } from 'zod'
import { UnavailableError } from '../../declare/private-network.ts'
import { checkSchema, keysAt } from '../schema-problems.ts'
import { type VarOverride, withValue } from '../vars.ts'
import { entriesOf, isMap, obstacleIn, UNSAFE, unmarked, VAULT, type Value, type Vars } from './value.ts'
import { scalarOf } from './yaml.ts'

/** A value for a role, with the name of its var. */
export type Given = Value & Readonly<{ name: string }>

const plain = (name: string): string => name.replaceAll(/[-_]/g, '').toLowerCase()
const camel = (name: string): string => name.replaceAll(/_(.)/g, (_, letter: string) => letter.toUpperCase())

/** The vars that are for a role, by its keys. Of two spellings, the one with the higher precedence wins. */
export const givenTo = (role: string, schema: z.ZodType, vars: Vars): ReadonlyMap<string, Given> => {
  const keys = keysAt(schema, [])
  const isOpen = keys.length === 0 && schema.def.type !== 'object'
  const prefix = role.replaceAll('-', '_')
  const given = new Map<string, Given>()
  const add = (word: string, name: string, value: Value) => {
    const key = isOpen ? camel(word) : keys.find((one) => plain(one) === plain(word))
    if (key !== undefined) given.set(key, { ...value, name })
  }
  for (const [name, value] of vars) {
    if (name.startsWith(`${prefix}_`) || name.startsWith(`${role}.`)) add(name.slice(role.length + 1), name, value)
    if (name !== prefix && name !== role) continue
    // any key may be in a map that is encrypted or computed
    const isHidden = isMap(value.value) ? VAULT in value.value : obstacleIn(value.value) !== undefined
    for (const key of isHidden ? keys : []) add(key, name, value)
    for (const [key, inner] of entriesOf(value)) add(key, `${name}.${key}`, inner)
  }
  return given
}

export type Checked = Readonly<{ values: Readonly<Record<string, unknown>>; problems: ReadonlyMap<string, string> }>

/** Validates what is given. `missing` describes a required var that is not. */
export const checkGiven = (
  schema: z.ZodType,
  given: ReadonlyMap<string, Given>,
  missing: (key: string) => string,
): Checked => {
  const problems = new Map<string, string>()
  const values: Record<string, unknown> = {}
  for (const [key, { name, at, value }] of given) {
    const obstacle = obstacleIn(value)
    if (obstacle === undefined) values[key] = unmarked(value)
    else problems.set(key, `${at}: ${name} ${obstacle}`)
  }
  for (const { path } of checkSchema(schema, values).problems) {
    const own = given.get(String(path[0]))
    if (own !== undefined && path.length === 1) values[String(path[0])] = converted(own)
  }
  for (const { path, message } of checkSchema(schema, values).problems) {
    const key = String(path[0] ?? '')
    const own = given.get(key)
    const what = path.length === 1 ? message.replace(`${key}: `, '') : message
    if (!problems.has(key)) problems.set(key, `${own === undefined ? missing(key) : `${own.at}: ${own.name}`}: ${what}`)
    delete values[key]
  }
  return { values, problems }
}

/** Ansible converts where a value is used: `-e port=80` and `enabled=yes` in INI are text, and `version: 16` is not. */
const converted = ({ value, source }: Given): unknown => {
  if (typeof value === 'string')
    return /^(0|-?[1-9]\d*|-?\d+\.\d+|yes|no|true|false|on|off)$/i.test(value) ? scalarOf(value.toLowerCase()) : value
  // 0644 and 1.10 are other text in Ansible than in the file
  return typeof value === 'number' && source === String(value) ? source : unmarked(value)
}

const HINT =
  'write the value itself, or pass it with -e. For a vault: npx caravan secrets import FILE (docs/ansible.md)'

/** A role's vars on a host, with defaults. Reading an unusable one throws, so it fails only a run that needs it. */
export const roleVarsOf = (
  role: string,
  schema: z.ZodType,
  given: ReadonlyMap<string, Given>,
  overrides: readonly VarOverride[],
  at: string,
): Readonly<Record<string, unknown>> => {
  const all = new Map(given)
  for (const { key, below = [], value } of overrides.filter((one) => one.role === role)) {
    // --vars is not Jinja
    const whole = withValue(all.get(key)?.value, below, { [UNSAFE]: value })
    const rest = below.length > 0 ? all.get(key) : undefined
    all.set(key, { name: rest?.name ?? `${role}.${key}`, at: rest?.at ?? '--vars', value: whole })
  }
  const snake = (key: string) =>
    [role, key]
      .filter(Boolean)
      .join('_')
      .replaceAll('-', '_')
      .replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
  const { values, problems } = checkGiven(schema, all, (key) => `${at}: ${snake(key)}`)
  const vars = checkSchema(schema, values).data
  if (problems.size === 0) return vars as Readonly<Record<string, unknown>>
  // without defaults, no other var can be trusted either
  const keys = new Set([...problems.keys(), ...(vars === undefined ? keysAt(schema, []) : [])])
  const failing = { ...(vars as object) }
  for (const key of keys) {
    const message = problems.get(key) ?? [...problems.values()].join('\n')
    const get = () => {
      throw new UnavailableError(message, { hint: /Jinja|vault/.test(message) ? HINT : undefined })
    }
    Object.defineProperty(failing, key, { enumerable: true, get })
  }
  return failing
}
