/** Python's regular expressions on those of JavaScript. Source: docs.python.org, "re" */
import { asText, checkSize, isTrue } from './python.ts'
import { fail, type Value } from './values.ts'

const END = '(?![^])'
const PIECE = /\\.|\[\^?\]?(?:\\.|[^\]\\])*\]|\(\?P<|\(\?P=\w+\)|\{,(?=\d+\})|[.^$]/gs

const translated = (piece: string, flags: string): string => {
  const isMultiline = flags.includes('m')
  if (piece === '.') return flags.includes('s') ? '[^]' : '[^\\n]'
  if (piece === '^') return isMultiline ? '(?<![^\\n])' : '^'
  if (piece === '$') return isMultiline ? '(?![^\\n])' : `(?=\\n?${END})`
  if (piece.startsWith('(?P=')) return `\\k<${piece.slice(4, -1)}>`
  if (piece.startsWith('[')) return piece.replace(/^(\[\^?)\]/, '$1\\]')
  const renamed = { '\\A': '^', '\\Z': END, '(?P<': '(?<', '{,': '{0,' }[piece]
  if (renamed !== undefined) return renamed
  return /^\\(?![bBdDsSwWfnrtvux])[a-zA-Z]/.test(piece)
    ? fail(`${piece} is not supported in a regular expression`)
    : piece
}

export type Search = Readonly<{ pattern: Value; ignoreCase: Value; multiline: Value }>

/** All matches in the text. */
export const matchesIn = (text: string, { pattern, ignoreCase, multiline }: Search): RegExpExecArray[] => {
  const [, inline = '', source = ''] = /^(?:\(\?([ims]+)\))?(.*)$/s.exec(asText(pattern)) ?? []
  const flags = `${inline}${isTrue(ignoreCase) ? 'i' : ''}${isTrue(multiline) ? 'm' : ''}`
  // in Python these classes also hold the letters and digits of other scripts
  if (/(?![\0-\x7f])[\p{L}\p{N}]/u.test(text) && /\\[wWbBdD]/.test(source))
    fail('\\w, \\d and \\b are supported only for text with ASCII letters')
  if (/[\u{10000}-\u{10ffff}]/u.test(text)) fail('a regular expression is not supported for text with emoji')
  const javascript = source.replaceAll(PIECE, (piece) => translated(piece, flags))
  return [...text.matchAll(compiled(javascript, flags.includes('i') ? 'gi' : 'g'))]
}

const compiled = (source: string, flags: string): RegExp => {
  try {
    return new RegExp(source, flags)
  } catch {
    return fail('the regular expression is not valid, or not supported')
  }
}

/** A group by its number or name. Undefined: it took no part in the match. */
export const groupOf = (match: RegExpExecArray, name: string): string | undefined => {
  const groups: Readonly<Record<string, string | undefined>> = {
    ...match.groups,
    ...Object.fromEntries(match.entries()),
  }
  return Object.hasOwn(groups, name) ? groups[name] : fail('the regular expression has no such group')
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', '\\': '\\' }

export const replaced = (text: string, matches: readonly RegExpExecArray[], replacement: string): string => {
  let [result, copied] = ['', 0]
  for (const match of matches) {
    const filled = replacement.replaceAll(/\\(?:g<(\w+)>|([1-9]\d?)|(.))/gs, (whole, name, number, sign) => {
      if (sign === undefined) return groupOf(match, name ?? number) ?? ''
      return ESCAPES[sign] ?? (/[a-z0]/i.test(sign) ? fail('the replacement has an unknown escape') : whole)
    })
    result += text.slice(copied, match.index) + filled
    copied = match.index + match[0].length
    checkSize(result.length)
  }
  return result + text.slice(copied)
}
