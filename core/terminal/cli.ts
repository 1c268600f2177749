import { UsageError } from '../errors.ts'
import { quote } from '../local/quote.ts'
import { readArguments } from './arguments.ts'
import { commonFlags, type Flag, type Flags, flagName, type NoFlags, type Values } from './flags.ts'

/** What the flags of all playbooks hold. */
export type CommonOptions = Values<typeof commonFlags>
export type CommonFlag = keyof CommonOptions

/** What may stand for a word of a help text, such as the hosts for `HOST`, or after a flag, such as `limit`. */
export type Names = Readonly<Record<string, () => readonly string[] | Promise<readonly string[]>>>

/** What a command says of itself, for its command line and its help. */
export type Usage<Own extends Flags = Flags, Common extends CommonFlag = CommonFlag> = Readonly<{
  /** The name of its playbook: `site` is playbooks/site.mjs. */
  playbook: string
  /** What it does, in one line. */
  summary: string
  /** What comes after the playbook's name; then two spaces or more, and what it does. */
  examples?: readonly string[]
  /** Flags that only this command has. */
  flags?: Own
  /** The flags of all playbooks that mean something here. Default: all. `help`, `version` and `verbose` always do. */
  common?: readonly Common[]
  /** What makes `--lab` possible; without it there is no such flag. */
  lab?: unknown
  /** What its arguments are, such as `up | down | ssh NAME`; without it arguments are an error. */
  positionals?: string
  /** Its argument is a command of another program: after the first word, flags that are not ours belong to that. */
  takesCommand?: true
  /** How it is started, where that is not by its playbook: `npx caravan init`. */
  command?: string
  /** What its arguments may be, for shells that complete them: `{ NAME: () => ['consul-gossip-key'] }`. */
  names?: Names
}>

/**
 * The command line of a command, checked: exactly the flags that it has. Names of hosts, groups and roles are checked
 * where they are known.
 */
export type Options<Own extends Flags, Common extends CommonFlag = CommonFlag> = Values<Own> &
  Pick<CommonOptions, Common | 'help' | 'version' | 'verbose'> &
  Readonly<{ positionals: readonly string[] }>

/**
 * Understands the arguments of a command (without node, zx and the playbook itself). Common flags that it does not have
 * are there as if they were not given: the runner needs them.
 * @throws UsageError with everything that is wrong, and the nearest valid flag.
 */
export const parseCommandLine = <const Own extends Flags = NoFlags>(
  argv: readonly string[],
  usage: Usage<Own>,
): Options<Own> => {
  const known = Object.entries({ ...commonFlagsOf(usage), ...usage.flags })
  const byName = Object.fromEntries(known.map(([name, flag]) => [flagName(name), flag]))
  const { given, positionals, problems } = readArguments(argv, byName, usage)
  const values = Object.entries({ ...commonFlags, ...usage.flags }).map(([name, flag]) => [
    name,
    readValue(flagName(name), flag, given.get(flagName(name)), problems),
  ])
  // --help wins over any error in the arguments.
  if (problems.length > 0 && !given.has('help'))
    throw new UsageError(problems.join('\n'), { hint: `${usage.command ?? commandOf(usage.playbook)} --help` })
  return Object.freeze({ ...Object.fromEntries(values), positionals }) as Options<Own>
}

const readValue = (
  name: string,
  { type, repeatable, parse = String, initial }: Flag,
  given: readonly string[] | undefined,
  problems: string[],
): unknown => {
  if (type === 'boolean') return given !== undefined
  const values = (given ?? []).flatMap((text) => {
    try {
      return [parse(text)]
    } catch (error) {
      if (!(error instanceof UsageError)) throw error
      problems.push(`--${name} ${error.message}`)
      return []
    }
  })
  return repeatable ? values : (values.at(-1) ?? initial)
}

/** The flags of all playbooks that this command has. */
export const commonFlagsOf = ({ common, lab }: Usage): Flags => {
  const wanted: readonly string[] | undefined = common && [...common, 'verbose', 'version', 'help']
  const isThere = (name: string) => (wanted?.includes(name) ?? true) && (name !== 'lab' || lab !== undefined)
  return Object.fromEntries(Object.entries(commonFlags).filter(([name]) => isThere(name)))
}

type SameInventory = Partial<Pick<CommonOptions, 'lab' | 'inventory'>>

/** How a playbook is started; given the options of another one, for the same inventory. */
export const commandOf = (playbook: string, options: SameInventory = {}): string =>
  `npx zx playbooks/${playbook}.mjs${flagsOf(options)}`

/** The same in its short form. */
export const shortCommandOf = (playbook: string, options: SameInventory = {}): string =>
  `npx caravan ${playbook}${flagsOf(options)}`

const flagsOf = ({ lab, inventory }: SameInventory): string =>
  `${lab ? ' --lab' : ''}${inventory === undefined ? '' : ` --inventory ${quote(inventory)}`}`
