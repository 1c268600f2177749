/** Finds and changes single lines. Source: grep(1), -P */

import { type Change, creation, type PlanSoFar } from '../../declare/resource.ts'
import { cachedFor } from '../../local/cached.ts'
import { hostFunctions, sequence } from '../../local/host-script.ts'
import { hidden, isSecret, revealed, type Secret } from '../../secrets/secret.ts'
import type { Validation } from '../common/replace.ts'
import { type Anchor, forGrep, propertyIn, requireFile, type SharedFile } from './edit.ts'
import { isPublic } from './old-content.ts'
import { type Search, searchFor, searching } from './searches.ts'
import { oneLine, placeOf, type Splice } from './splice.ts'

const sh = hostFunctions('resources/files/line.sh')

export type Occurrence = 'first' | 'last' | 'all'

export type LineWant = Validation &
  Readonly<{
    /** For `grep -P`: the option `match`, and the line itself unless it is a secret. At least one is set. */
    match?: string
    exact?: string
    /** True: a match wins over the line itself, and `before: /^/` is the start of the file, as with Ansible. */
    asLineinfile?: true
    /** Undefined: no line may match. */
    line: string | Secret | undefined
    anchor?: Anchor
    /** The matches that become `line`. Default: the last. */
    occurrence?: Occurrence
    /** The mode of a new file. Undefined: the file must exist. */
    create?: string
    /** True: removes all other lines that match. */
    alone?: true
  }>

/** `lines`: those that match. `isPrivate`: they may hold a secret, and are not shown. */
export type LineHave = 'absent' | (SharedFile & Readonly<{ lines: readonly string[]; isPrivate?: boolean }>)

/** The line itself counts as a match, or a second run would add it again. */
export const searchOf = cachedFor(
  ({ match, exact }: LineWant): Search => searchFor(...[match ?? [], exact ?? []].flat()),
)

/** The search whose matches come before the line itself. */
const preferredOf = (want: LineWant): Search =>
  want.asLineinfile && typeof want.line === 'string' && want.match !== undefined
    ? searchFor(want.match)
    : searchOf(want)

export const findLines = (path: string, wants: readonly LineWant[]): string => {
  const members = wants.map((want) => [searchOf(want), preferredOf(want)])
  const { definition, numberOf } = searching(members.flat())
  const lines = members.map((searches) => `member ${searches.map(numberOf).join(' ')}`)
  return sequence(definition, sh.call('print_matches', path, 'searches', lines.join('\n')))
}

const BESIDE = '\0'

/** The matches that the resource replaces or removes. */
const managed = ({ line, alone, occurrence }: LineWant, matches: readonly string[]): readonly string[] => {
  if (line === undefined || alone || occurrence === 'all') return matches
  return occurrence === 'first' ? matches.slice(0, 1) : matches.slice(-1)
}

export const lineChanges = (want: LineWant, have: LineHave, plan?: PlanSoFar): readonly Change[] => {
  const text = revealed(want.line) as string | undefined
  const to = text === undefined ? 'absent' : isSecret(want.line) ? hidden(text) : text
  if (have === 'absent') return text === undefined ? [] : [creation(to)]
  requireFile(have)
  // Ansible replaces one more match in each run, although the file has the line
  const isBeside = have.lines.at(-1) === BESIDE
  const lines = managed(want, isBeside ? have.lines.slice(0, -1) : have.lines)
  const wrong = want.alone && lines.length > 1 ? lines : lines.filter((line) => line !== text)
  if (wrong.length === 0 && (text === undefined || lines.length > 0)) return []
  const isHidden = isSecret(want.line) || (have.isPrivate ?? !isPublic(have.mode, plan))
  const from = wrong.length === 0 ? 'absent' : isHidden ? hidden(wrong.join('\n')) : wrong.join(' ⏎ ')
  return [{ property: propertyIn('line', have), from, to, ...(isBeside && { was: 'recurring' as const }) }]
}

export const lineSplice = (want: LineWant): Splice => {
  const { anchor, occurrence = 'last', alone, asLineinfile } = want
  const [text, search] = [revealed(want.line) as string | undefined, searchOf(want)]
  if (text === undefined) return { kind: 'remove', words: [search] }
  const isFirst = occurrence === 'first' || (asLineinfile && anchor?.[0] === forGrep(/^/))
  const [lines, place] = [oneLine(text), placeOf(isFirst ? 'first' : 'last', anchor)]
  if (alone) return { kind: 'alone', lines, words: [search, ...place] }
  return { kind: 'line', lines, words: [search, preferredOf(want), occurrence, ...place] }
}
