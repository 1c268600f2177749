/** Describes the current declarations of a file to the finders of parts.sh, so that a removal spares their lines. */
import { type Resource, writtenBy } from '../../declare/resource.ts'
import { traceOf } from '../../declare/things.ts'
import { cachedFor } from '../../local/cached.ts'
import { revealed } from '../../secrets/secret.ts'
import { withUnmanaged } from '../unmanaged.ts'
import { type IniWant, onlyRemoves, type Setting } from './ini-script.ts'

export type Markers = Readonly<{ begin: string; end: string }>

export const markers = (marker: string): Markers => ({
  begin: marker.replace('{mark}', 'BEGIN'),
  end: marker.replace('{mark}', 'END'),
})

/** A block, as block-file.awk and in-block.awk read it. */
export const markerLines = ({ begin, end }: Markers): string => `begins ${begin}\nends ${end}`

/** As ini-parts.awk has it. */
export const traceOfValue = (value: Setting[1][number]): string =>
  traceOf(value === true ? 'flag' : `=${revealed(value)}`)

/** The `line`, `block` and `ini` declarations, by their file. */
export const editsIn = cachedFor((resources: readonly Resource[]) =>
  Map.groupBy(
    withUnmanaged(resources).filter(({ type }) => ['line', 'block', 'ini'].includes(type.name)),
    (resource) => writtenBy(resource)[0]?.path,
  ),
)

/** The input of in-block.awk. */
export const markersOf = (edits: readonly Resource[]): string =>
  edits.flatMap(({ type, want }) => (type.name === 'block' ? markerLines(markers(want.marker)) : [])).join('\n')

const holding = (want: IniWant): readonly string[] => {
  if (onlyRemoves(want)) return []
  const { section, where = {}, settings, ignoreCase, keepOthers } = want
  const set = settings.filter(([, values]) => values.length > 0)
  const wishes = [
    'holds',
    ...(section === undefined ? [] : [`section ${section}`]),
    ...(ignoreCase ? ['ignoreCase'] : []),
    ...(keepOthers ? ['keepOthers'] : []),
    ...Object.entries(where).map(([key, value]) => `where ${key}=${value}`),
    ...set.flatMap(([key, values]) => [
      `key ${key}`,
      ...(keepOthers ? values : []).map((value) => `value ${traceOfValue(value)}`),
    ]),
  ]
  return [wishes.join('\n')]
}

/** The wishes of ini-parts.awk for each `ini` declaration. */
export const holdsOf = (edits: readonly Resource[]): readonly string[] =>
  edits.flatMap(({ type, want }) => (type.name === 'ini' ? holding(want) : []))
