import { parseArgs } from 'node:util'
import { didYouMean, nearest } from '../text/nearest.ts'
import { safeLine } from '../text/safe.ts'
import type { Flags } from './flags.ts'

/** Values per flag. A flag without a value has an empty list. */
export type Given = ReadonlyMap<string, readonly string[]>

/** Parses arguments into values per flag, and collects all problems. */
export const readArguments = (
  argv: readonly string[],
  flags: Flags,
  {
    playbook,
    positionals: named,
    takesCommand = false,
  }: Readonly<{ playbook: string; positionals?: string; takesCommand?: boolean }>,
): { given: Given; positionals: readonly string[]; problems: string[] } => {
  const options = Object.fromEntries(Object.entries(flags).map(([name, { type }]) => [name, { type }]))
  const { tokens } = parseArgs({
    args: [...argv],
    options: { ...options, help: { type: 'boolean', short: 'h' } },
    // Only tokenise: the errors of parseArgs do not suggest a similar flag.
    strict: false,
    tokens: true,
  })
  const given = new Map<string, readonly string[]>()
  const positionals: string[] = []
  const problems: string[] = []
  let wordAt = -1
  for (const token of tokens) {
    if (token.kind === 'positional') positionals.push(token.value)
    if (token.kind !== 'option') continue
    if (takesCommand && positionals.length > 0 && isForeign(token.rawName, flags)) {
      // `-la` is two flags in one word
      if (token.index !== wordAt) positionals.push(argv[token.index] ?? '')
      wordAt = token.index
      continue
    }
    const values = given.get(token.name)
    const added = valuesOf(token, flags, values !== undefined)
    if (typeof added === 'string') problems.push(added)
    else given.set(token.name, [...(values ?? []), ...added])
  }
  // After an unknown flag, an argument may have been its value.
  if (named === undefined && positionals.length > 0 && problems.length === 0) {
    const words = positionals.map(safeLine)
    problems.push(`${playbook} takes no arguments: ${words.join(' ')} (did you mean --limit ${words.join(',')}?)`)
  }
  return { given, positionals, problems }
}

const namesOf = (flags: Flags): readonly string[] => Object.keys(flags).map((each) => `--${each}`)

/** Whether a flag must be for another program: a short flag such as `-h`, or one unlike any of Caravan's. */
const isForeign = (raw: string, flags: Flags): boolean =>
  !raw.startsWith('--') || nearest(raw, namesOf(flags)) === undefined

type OptionToken = Readonly<{
  name: string
  rawName: string
  value?: string | undefined
  inlineValue?: boolean | undefined
}>

// Returns the token's values, or an error message.
const valuesOf = (token: OptionToken, flags: Flags, again: boolean): readonly string[] | string => {
  const { name, value, inlineValue } = token
  const raw = safeLine(token.rawName)
  const flag = Object.hasOwn(flags, name) ? flags[name] : undefined
  if (flag === undefined) return `unknown flag ${raw}${didYouMean(raw, namesOf(flags))}`
  if (flag.type === 'boolean') return value === undefined ? [] : `${raw} takes no value`
  // In `--limit --check`, the second flag is probably not the value. `--limit=--check` makes it the value.
  if (value === undefined || (!inlineValue && value.startsWith('-')))
    return `${raw} needs a value: ${raw} ${flag.value ?? 'VALUE'}`
  if (again && !flag.repeatable) return `${raw} was given twice`
  const values = flag.list ? value.split(',').map((each) => each.trim()) : [value]
  // An empty value must not mean "all", as it would in --limit "$UNSET".
  return values.includes('') ? `${raw} was given an empty value` : values
}
