import { DeclarationError } from '../errors.ts'
import { isSecret } from '../secrets/secret.ts'
import { callSite } from '../text/call-site.ts'
import { didYouMean } from '../text/nearest.ts'

const KINDS = {
  text: ['text', (value) => typeof value === 'string'],
  content: ['text or a secret', (value) => typeof value === 'string' || isSecret(value) || value instanceof Uint8Array],
  secret: ['a secret, such as secrets.value(…)', isSecret],
  mode: ["text, such as '0644'", (value) => typeof value === 'string'],
  number: ['a number', (value) => typeof value === 'number'],
  flag: ['true or false', (value) => typeof value === 'boolean'],
  list: ['a list', Array.isArray],
  function: ['a function', (value) => typeof value === 'function'],
  pattern: ['a regular expression, such as /^Port /', (value) => value instanceof RegExp],
  any: ['anything', () => true],
} as const satisfies Record<string, readonly [words: string, test: (value: unknown) => boolean]>

type Kind = keyof typeof KINDS

/** The kind of each option. A kind that ends in `!` is required. */
export type Known<Options> = { readonly [Name in keyof Options]-?: Kind | `${Kind}!` }

/**
 * Rejects what only a type check would find, because Node runs a project without one.
 * @param resource such as `file /etc/motd`
 * @throws DeclarationError for an unknown, missing or mistyped option
 */
export const checkOptions = <Options extends object>(
  resource: string,
  options: Options,
  known: Known<NoInfer<Options>>,
): void => {
  const problem = problemOf(options ?? {}, known as Readonly<Record<string, string>>)
  if (problem !== undefined) throw new DeclarationError(problem, { resource, at: callSite() })
}

const problemOf = (options: object, known: Readonly<Record<string, string>>): string | undefined => {
  if (typeof options !== 'object' || Array.isArray(options)) return 'its options must be an object, as in { … }'
  const given = new Map(Object.entries(options))
  for (const name of given.keys())
    if (!Object.hasOwn(known, name)) return `unknown option "${name}"${didYouMean(name, Object.keys(known))}`
  for (const [name, kind] of Object.entries(known)) {
    const value = given.get(name)
    if (value === undefined && kind.endsWith('!')) return `the option "${name}" is missing`
    const [words, fits] = KINDS[kind.replace('!', '') as Kind]
    if (value !== undefined && !fits(value)) return `the option "${name}" must be ${words}`
  }
  return undefined
}
