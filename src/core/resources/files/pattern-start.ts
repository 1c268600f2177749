/** Reads from a pattern for `grep -P` how its lines start. Source: pcre2pattern(3) */

const CHARACTER = /[^\\^$.|?*+()[\]{}]|\\[!-/:-@[-`{-~]/u.source
// `[=a=]` and `[:a:]` are errors for PCRE2
const SET = /[.$]|\\[bdDsStwW]|\[(?!=[^\]]*=\]|:[^\]]*:\])\^?(?:\w-\w|[\w #;=:]|\\[st])+\]/u.source
const GROUP = /\((?:\?:)?(?:(?:[\w #;=]|\\[st])[*+?]?|[|$])*\)\??/u.source

/** Syntax that PCRE2 accepts, and that means the same beside other patterns. */
const ITEM = new RegExp(`(?:${CHARACTER}|${SET})[*+?]?|${GROUP}`, 'guy')

const LITERAL = new RegExp(`^(?:${CHARACTER})$`, 'u')

/** An item that matches only spaces and comment signs. */
const MARGIN = /^(?:\[|\((?:\?:)?)?(?:[ \t\v\f#;]|\\[st#;])(?:[ #;*+?]|\\[st])*[\])]?[*+?]?$/

/** Each character of the text that starts all matches. */
const charactersOf = (pattern: string): readonly string[] => {
  const source = /^\(\?i?:(.*)\)$/s.exec(pattern)?.[1] ?? pattern
  const items: readonly string[] = source.slice(1).match(ITEM) ?? []
  if (source !== `^${items.join('')}`) return []
  const margin = whileTrue(items, (item) => MARGIN.test(item))
  const text = whileTrue(items.slice(margin.length), (item) => LITERAL.test(item))
  return text.map((item) => item.replace(/^\\/, '').replace(/[A-Z]/, (letter) => letter.toLowerCase()))
}

const whileTrue = (items: readonly string[], holds: (item: string, index: number) => boolean): readonly string[] => {
  const end = items.findIndex((item, index) => !holds(item, index))
  return end < 0 ? items : items.slice(0, end)
}

/**
 * The text that starts each line that one of the patterns matches, with ASCII letters in lower case. Spaces, `#` and `;`
 * before it do not count, so `^#?\s*Port\b` has the start `port`. It is empty if it is not known.
 */
export const startOf = (patterns: readonly string[]): string => {
  const [first = [], ...others] = patterns.map(charactersOf)
  return whileTrue(first, (character, index) => others.every((other) => other[index] === character)).join('')
}
