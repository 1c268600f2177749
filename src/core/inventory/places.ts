import { type Document, isMap, isNode, isScalar, isSeq, LineCounter, parseDocument } from 'yaml'
import { cached } from '../local/cached.ts'
import { complaintsOf, limitComplaints } from '../text/yaml.ts'

/** Keys and list indices from the root of a YAML file. */
export type YamlPath = readonly (string | number)[]

/** Parsed YAML with the position of each value. */
export type PlacedYaml = Readonly<{
  value: unknown
  /** `file:line:column` of the value at this path, or of the deepest part of the path that exists. */
  placeOf: (path: YamlPath) => string
  placeOfKey: (path: YamlPath) => string
  /** The source text of the value at this path. Undefined: the value is not a scalar. */
  sourceOf: (path: YamlPath) => string | undefined
  /** The place of a non-breaking space in the key or the plain text at this path. YAML reads it as a letter. */
  oddSpaceAt: (path: YamlPath) => string | undefined
  /** Parse errors with their positions. Empty on success. */
  problems: readonly string[]
}>

/** A run asks for the cluster's name before it reads the inventory. */
const documentOf = cached((text) => {
  const lines = new LineCounter()
  // the parser's own search for equal keys compares each with all before it
  const options = { prettyErrors: false, version: '1.2', merge: true, uniqueKeys: false } as const
  return { document: parseDocument(text, { lineCounter: lines, ...options }), lines }
})

/** Parses YAML 1.2 with positions. Never throws: errors are in `problems`. */
export const parsePlacedYaml = (text: string, file: string): PlacedYaml => {
  const { document, lines } = documentOf(text)
  const at = (offset: number): string => {
    const { line, col } = lines.linePos(offset)
    return `${file}:${Math.max(line, 1)}:${Math.max(col, 1)}`
  }
  const problems = [...complaintsOf(document, text), ...limitComplaints(document)].map(
    ({ offset, message }) => `${at(offset)}: ${message}`,
  )
  if (problems.length === 0) problems.push(...strangeKeys(document).map(([offset, what]) => `${at(offset)}: ${what}`))
  const value = problems.length === 0 ? toValue(document) : undefined
  if (value instanceof Error) problems.push(`${at(0)}: ${value.message}`)
  return {
    value,
    placeOf: (path) => at(offsetOf(document, path)),
    placeOfKey: (path) => at(keyOffset(document, path) ?? offsetOf(document, path)),
    sourceOf: (path) => {
      const node = getNode(document, path)
      return isScalar(node) ? node.source : undefined
    },
    oddSpaceAt: (path) => {
      if (!text.includes('\u00a0')) return undefined
      const node = getNode(document, path)
      const key = String(path.at(-1)).includes('\u00a0') ? keyOffset(document, path) : undefined
      const plain =
        isScalar(node) && node.type === 'PLAIN' && node.source?.includes('\u00a0') ? node.range?.[0] : undefined
      const start = key ?? plain
      return start === undefined ? undefined : at(text.indexOf('\u00a0', start))
    },
    problems,
  }
}

// An unknown alias, or a merge of something other than a map, makes toJS throw.
const toValue = (document: Document): unknown => {
  try {
    return document.toJS({ maxAliasCount: -1 })
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error))
  }
}

/** Keys that a JavaScript object cannot hold. A map used as a key becomes text that doubles with each level. */
const strangeKeys = (document: Document): (readonly [offset: number, what: string])[] => {
  const found: (readonly [number, string])[] = []
  const left: unknown[] = [document.contents]
  while (left.length > 0) {
    const node = left.pop()
    if (isSeq(node)) for (const item of node.items) left.push(item)
    if (!isMap(node)) continue
    const names = new Set<unknown>()
    for (const { key, value } of node.items) {
      const offset = isNode(key) ? (key.range?.[0] ?? 0) : 0
      if (!isScalar(key) || key.value instanceof Object) found.push([offset, 'a key must be a plain text'])
      else if (key.value === '__proto__') found.push([offset, '__proto__ is not a valid name'])
      else if (names.has(key.value)) found.push([offset, 'Map keys must be unique'])
      else names.add(key.value)
      left.push(value)
    }
  }
  return found.sort(([one], [other]) => one - other)
}

const offsetOf = (document: Document, path: YamlPath): number => {
  for (let length = path.length; length >= 0; length--) {
    const node = getNode(document, path.slice(0, length))
    if (isNode(node) && node.range) return node.range[0]
  }
  return 0
}

const getNode = (document: Document, path: YamlPath): unknown => {
  try {
    return path.length === 0 ? document.contents : document.getIn(path, true)
  } catch {
    return undefined
  }
}

const keyOffset = (document: Document, path: YamlPath): number | undefined => {
  const parent = getNode(document, path.slice(0, -1))
  if (!isMap(parent)) return undefined
  const pair = parent.items.find(({ key }) => String(isScalar(key) ? key.value : key) === String(path.at(-1)))
  return isNode(pair?.key) ? pair.key.range?.[0] : undefined
}
