import type { Emit } from '../events/schema.ts'
import { type Secret, secretsIn } from './secret.ts'

/** Shorter values are not redacted, because they would also match ordinary text. */
const SHORTEST = 4
/** The same minimum for one line of a multi-line secret. Other texts may contain such a short line too. */
const SHORTEST_LINE = 12

/** Removes secrets from text, also in JSON, URL, shell or base64 encoding. Values under 4 characters stay. */
export const redactor = (secrets: Iterable<Secret>): ((text: string) => string) => {
  const names = new Map<string, string>()
  for (const secret of withParts(secrets)) {
    for (const form of formsOf(secret)) if (form.length >= SHORTEST) names.set(form, secret.toJSON())
  }
  if (names.size === 0) return (text) => text
  // longest first, so that a shorter match leaves no remainder
  const forms = [...names.keys()].sort((one, other) => other.length - one.length)
  return (text) => {
    // building a regular expression of all forms is slower than searching most texts
    const found = forms.filter((form) => text.includes(form))
    if (found.length === 0) return text
    const any = new RegExp(found.map((form) => form.replaceAll(/[\\^$.*+?()[\]{}|/-]/g, '\\$&')).join('|'), 'g')
    return text.replaceAll(any, (form) => names.get(form) ?? '')
  }
}

const withParts = (secrets: Iterable<Secret>): readonly Secret[] =>
  [...secrets].flatMap((secret) => [secret, ...withParts(secret.parts)])

// A cache, because a run rebuilds its redactor for each new secret.
const known = new WeakMap<Secret, readonly string[]>()

const formsOf = (secret: Secret): readonly string[] => {
  const forms = known.get(secret) ?? formsOfValue(secret)
  known.set(secret, forms)
  return forms
}

const formsOfValue = (secret: Secret): readonly string[] => {
  const bytes = secret.revealBytes()
  const text = new TextDecoder().decode(bytes)
  // in text built from secrets, such as a whole file, only the parts are secret, not each line
  const lines = secret.parts.length > 0 ? [] : text.split(/\r?\n/).filter((line) => line.length >= SHORTEST_LINE)
  return [text.trim(), ...lines].flatMap((part) => [part, ...written(part)]).concat(inBase64(bytes))
}

const written = (text: string): readonly string[] => {
  const json = JSON.stringify(text).slice(1, -1)
  const url = encodeURIComponent(text.toWellFormed())
  const more = (char: string): string => `%${char.charCodeAt(0).toString(16).toUpperCase()}`
  return [
    json,
    // as Go writes JSON
    json.replaceAll(/[<>&]/g, (char) => `\\u00${char.charCodeAt(0).toString(16)}`),
    url,
    url.replaceAll(/[!'()*]/g, more),
    url.replaceAll(/[!'()*]/g, more).replaceAll('%20', '+'),
    text.replaceAll("'", "'\\''"),
  ]
}

// Inside longer data, a value may start at any of three base64 offsets. Characters shared with neighbours are omitted.
const inBase64 = (bytes: Uint8Array): readonly string[] => {
  const shifted = [0, 1, 2].map((shift) => {
    const all = Buffer.concat([Buffer.alloc(shift), bytes]).toString('base64')
    return all.slice(Math.ceil((shift * 4) / 3), (bytes.length + shift) % 3 === 0 ? undefined : -4)
  })
  const whole = Buffer.from(bytes).toString('base64')
  const all = [whole, whole.replace(/=+$/, ''), ...shifted]
  return [...all, ...all.map((form) => form.replaceAll('+', '-').replaceAll('/', '_'))]
}

// Structural keys that the display and record readers depend on. They never hold a role's values.
const NAMES = new Set(['event', 'host', 'play', 'role', 'run', 'playbook', 'kind', 'phase'])
const isName = (key: string, value: unknown): boolean =>
  NAMES.has(key) || (/^(hosts|roles)$/.test(key) && Array.isArray(value))

/** Wraps `emit` to redact all secrets found in the result of `held`. */
export const redacting = (emit: Emit, held: () => readonly unknown[]): Emit => {
  const seen = new Set<unknown>()
  const secrets = new Map<string, Secret>()
  // built lazily, because most events have no text
  let redact: ((text: string) => string) | undefined
  const inText = (text: string): string => {
    redact ??= redactor(secrets.values())
    return redact(text)
  }
  return (event) => {
    const fresh = held().filter((one) => !seen.has(one))
    for (const one of fresh) seen.add(one)
    const found = secretsIn(fresh).filter(({ mark }) => !secrets.has(mark))
    for (const secret of found) secrets.set(secret.mark, secret)
    if (found.length > 0) redact = undefined
    emit(secrets.size === 0 ? event : (inTexts(event, inText) as typeof event))
  }
}

const inTexts = (value: unknown, redact: (text: string) => string): unknown => {
  if (typeof value === 'string') return redact(value)
  if (Array.isArray(value)) return value.map((item) => inTexts(item, redact))
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [key, isName(key, inner) ? inner : inTexts(inner, redact)]),
  )
}
