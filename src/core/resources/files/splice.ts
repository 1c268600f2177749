/** Describes edits of lines to splice.awk, which makes all those of one file in a single pass. */
import { compose, hostFunctions, sequence } from '../../local/host-script.ts'
import { quote } from '../../remote/shell.ts'
import type { Anchor } from './edit.ts'
import { type Search, searchFor, searching } from './searches.ts'

const sh = hostFunctions('resources/files/edit.sh')

/** An edit, as splice.awk explains it. `lines.print` is a script that prints the new lines. */
export type Splice = Readonly<{
  kind: 'line' | 'alone' | 'remove' | 'block'
  lines?: Readonly<{ print: string; count: number }> | undefined
  words: readonly (string | number | Search)[]
}>

export const oneLine = (text: string): Splice['lines'] => ({ print: `printf '%s\\n' ${quote(text)}`, count: 1 })

/** The last words of an edit, for the place of new lines without a match. */
export const placeOf = (occurrence: 'first' | 'last', anchor?: Anchor): Splice['words'] =>
  anchor === undefined ? [occurrence, 0, 0] : [occurrence, searchFor(anchor[0]), anchor[1]]

const isSearch = (word: Splice['words'][number]): word is Search => typeof word === 'object'

/** The step that makes these edits in their order. */
export const splicing = (splices: readonly Splice[]): string => {
  const { definition, numberOf } = searching(splices.flatMap(({ words }) => words.filter(isSearch)))
  const edits = splices.map(({ kind, lines, words }) =>
    [kind, lines?.count ?? 0, ...words.map((word) => (isSearch(word) ? numberOf(word) : word))].join(' '),
  )
  const printLines = sequence(':', ...splices.flatMap(({ lines }) => lines?.print ?? []))
  return sequence(
    compose`new_lines() {\n${printLines}\n}`,
    definition,
    sh.call('splice_lines', 'new_lines', 'searches', edits.join('\n')),
  )
}
