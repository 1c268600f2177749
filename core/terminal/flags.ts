import { UsageError } from '../errors.ts'
import { safeLine } from '../text/safe.ts'
import { parseYaml } from '../text/yaml.ts'

/** One flag of the command line. */
export type Flag = Readonly<{
  type: 'boolean' | 'string'
  /** What stands for the value in the help, such as `PATH`. Of strings only. */
  value?: string
  /** What it does, in a line of the help. */
  summary: string
  /** May be given several times. Of strings only. */
  repeatable?: boolean
  /** Several values in one, separated by commas. Of repeatable ones only. */
  list?: boolean
  /** Understands a value. @throws UsageError with what is wrong; the name of the flag is put before it. */
  parse?: (text: string) => unknown
  /** The value where the flag is not given. Of strings only. */
  initial?: unknown
}>

/** Flags by their names in the code: `lockWait` is `--lock-wait`. */
export type Flags = Readonly<Record<string, Flag>>

export type NoFlags = Readonly<Record<never, Flag>>

/** What flags hold once they are read: the type of a command line follows from its table of flags. */
export type Values<Table extends Flags> = Readonly<{ [Name in keyof Table]: Value<Table[Name]> }>

type Value<F extends Flag> = F extends { type: 'boolean' }
  ? boolean
  : F extends { repeatable: true }
    ? readonly Parsed<F>[]
    : Parsed<F> | (F extends { initial: unknown } ? never : undefined)
type Parsed<F extends Flag> = F extends { parse: (text: string) => infer Result } ? Result : string

/** `lockWait` → `lock-wait` */
export const flagName = (name: string): string => name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)

/** A var of a role from `--vars`. */
export type VarFlag = Readonly<{ role: string; key: string; value: unknown }>

const parseVar = (text: string): VarFlag => {
  const [, role, key, yaml] = /^([A-Za-z][\w-]*)\.([A-Za-z][\w-]*)=(.*)$/s.exec(text) ?? []
  if (role === undefined || key === undefined || yaml === undefined)
    throw new UsageError(`wants ROLE.KEY=VALUE, not ${safeLine(text)}`)
  try {
    return { role, key, value: parseYaml(yaml) }
  } catch (error) {
    throw new UsageError(`${role}.${key}: the value is not YAML: ${safeLine((error as Error).message)}`)
  }
}

/** A whole number as `allowed` writes it; `wanted` goes on after `must be a whole number`. */
export const parseNumber =
  (allowed: RegExp, wanted: string) =>
  (text: string): number => {
    if (!allowed.test(text)) throw new UsageError(`must be a whole number ${wanted}, not ${safeLine(text)}`)
    return Number(text)
  }

/** Hosts that are worked on at once unless `--forks` says otherwise. */
const DEFAULT_FORKS = 20

/** The flags that every playbook may have. */
export const commonFlags = {
  inventory: { type: 'string', value: 'PATH', summary: 'the inventory (default: inventory.yaml)' },
  limit: {
    type: 'string',
    value: 'NAMES',
    summary: 'only these hosts or groups, as in node-1,node-2',
    repeatable: true,
    list: true,
  },
  roles: {
    type: 'string',
    value: 'NAMES',
    summary: 'only these roles, as in base,docker',
    repeatable: true,
    list: true,
  },
  check: { type: 'boolean', summary: 'show what would change and change nothing; exit 2 if anything would' },
  diff: { type: 'boolean', summary: 'show the contents of files that change' },
  yes: { type: 'boolean', summary: 'apply the plan without asking' },
  json: { type: 'boolean', summary: 'print only events on stdout, one per line (docs/events.md)' },
  forks: {
    type: 'string',
    value: 'N',
    summary: `work on this many hosts at once (default: ${DEFAULT_FORKS})`,
    parse: parseNumber(/^[1-9]\d{0,3}$/, 'from 1 to 9999'),
    initial: DEFAULT_FORKS,
  },
  lockWait: {
    type: 'string',
    value: 'SECONDS',
    summary: 'wait this long for another run that holds a host (default: 0)',
    parse: parseNumber(/^\d{1,5}$/, 'of seconds up to 99999'),
    initial: 0,
  },
  vars: {
    type: 'string',
    value: 'ROLE.KEY=VALUE',
    summary: 'set a var of a role; the value is YAML',
    repeatable: true,
    parse: parseVar,
  },
  lab: {
    type: 'boolean',
    summary: 'use the lab: machines on this computer; with --inventory they stand for its hosts',
  },
  acceptNewHostKeys: { type: 'boolean', summary: 'trust hosts that were never seen before' },
  verbose: { type: 'boolean', summary: 'show phases, source lines and where the time went' },
  version: { type: 'boolean', summary: 'show the version of Caravan' },
  help: { type: 'boolean', summary: 'show this' },
} as const satisfies Flags
