/** YAML as Ansible reads it: version 1.1 in the dialect of PyYAML. Source: yaml/resolver.py and constructor.py */
import { isAlias, isMap, isScalar, isSeq, LineCounter, type ParsedNode, parseDocument, type YAMLMap } from 'yaml'
import { aliasComplaints, complaintsOf } from '../../text/yaml.ts'
import { layered, UNSAFE, VAULT, type Value, type Vars, wrong } from './value.ts'

/** `isSecret`: errors do not quote the text. @throws InventoryError */
export const parseAnsibleYaml = (text: string, file: string, isSecret = false): Value => {
  const lines = new LineCounter()
  // Ansible lets the last of two equal keys win
  const document = parseDocument(text, {
    lineCounter: lines,
    prettyErrors: false,
    schema: 'failsafe',
    uniqueKeys: false,
  })
  const placeOf = (offset: number) => `${file}:${Math.max(1, lines.linePos(offset).line)}`
  // tags are checked below
  document.warnings = []
  const [complaint] = [...complaintsOf(document, text), ...aliasComplaints(document)]
  if (complaint !== undefined)
    throw wrong(placeOf(complaint.offset), isSecret ? 'this is not valid YAML' : complaint.message)
  return convert(document.contents, placeOf, isSecret)
}

const convert = (top: ParsedNode | null, placeOf: (offset: number) => string, isSecret: boolean): Value => {
  const anchors = new Map<string, Value>()
  const read = (node: ParsedNode | null, otherwise: string): Value => {
    if (node === null) return { value: null, at: otherwise }
    const at = placeOf(node.range[0])
    if (isAlias(node)) return anchors.get(node.source) ?? unknown(at, isSecret ? 'this alias' : `*${node.source}`)
    const value = tagged(node.tag, untagged(node, at), isSecret)
    if (node.anchor) anchors.set(node.anchor, value)
    return value
  }
  const untagged = (node: ParsedNode, at: string): Value => {
    if (isSeq(node)) return { at, value: node.items.map((item) => read(item as ParsedNode, at).value) }
    if (isMap(node)) return mapOf(entriesIn(node, at), at)
    const source = isScalar(node) ? String(node.value ?? '') : ''
    const isText = !isScalar(node) || node.type !== 'PLAIN' || /^!(vault|unsafe)|:str$/.test(node.tag ?? '')
    return isText ? { at, value: source } : { at, value: scalarOf(source), source }
  }
  const entriesIn = ({ items }: YAMLMap.Parsed, at: string): Vars => {
    const merged: Vars[] = []
    const own = new Map<string, Value>()
    for (const pair of items) {
      const key = read(pair.key, at)
      if (key.value instanceof Object)
        throw wrong(key.at, 'a key must be text', 'put a value that begins with {{ in quotes')
      if (key.source !== '<<') own.set(key.source ?? String(key.value), { ...read(pair.value, key.at), at: key.at })
      // among several merged maps, the first one wins
      else
        merged.push(
          ...(isSeq(pair.value) ? pair.value.items : [pair.value])
            .map((one) => toMerge(read(one as ParsedNode, key.at)))
            .reverse(),
        )
    }
    return merged.length === 0 ? own : layered([...merged, own])
  }
  return read(top, placeOf(0))
}

const unknown = (at: string, alias: string): never => {
  throw wrong(at, `${alias} has no anchor before it`)
}

const toMerge = ({ entries, at }: Value): Vars => {
  if (entries === undefined) throw wrong(at, '<< requires a map, or a list of maps')
  return entries
}

const mapOf = (entries: Vars, at: string): Value => ({
  ...{ at, entries },
  value: Object.fromEntries([...entries].map(([key, { value }]) => [key, value])),
})

const tagged = (tag: string | undefined, own: Value, isSecret: boolean): Value => {
  if (tag === undefined || /^tag:yaml\.org,2002:(str|int|float|bool|null|map|seq)$/.test(tag)) return own
  if (tag === '!vault' || tag === '!vault-encrypted') return { at: own.at, value: { [VAULT]: own.value } }
  if (tag === '!unsafe') return { at: own.at, value: { [UNSAFE]: own.value } }
  throw wrong(own.at, `${isSecret ? 'this tag' : `the tag ${tag}`} is not supported`)
}

/** The meaning of a scalar without quotes. A date stays text. */
export const scalarOf = (text: string): unknown => {
  if (/^(|~|null|Null|NULL)$/.test(text)) return null
  if (/^(yes|Yes|YES|true|True|TRUE|on|On|ON)$/.test(text)) return true
  if (/^(no|No|NO|false|False|FALSE|off|Off|OFF)$/.test(text)) return false
  const number = numberOf(text.replace(/^[-+]/, ''))
  return number === undefined ? text : text.startsWith('-') ? 0 - number : number
}

const numberOf = (text: string): number | undefined => {
  const digits = text.replaceAll('_', '')
  if (/^0[0-7_]+$/.test(text)) return Number.parseInt(digits, 8)
  if (/^(0|[1-9][\d_]*|0b[01_]+|0x[\da-fA-F_]+|(\d[\d_]*\.|\.\d)[\d_]*([eE][-+]\d+)?)$/.test(text))
    return Number(digits)
  if (/^\.(inf|Inf|INF)$/.test(text)) return Number.POSITIVE_INFINITY
  // base 60, as in 1:30
  if (/^([1-9][\d_]*(:[0-5]?\d)+|\d[\d_]*(:[0-5]?\d)+\.[\d_]*)$/.test(text))
    return digits.split(':').reduce((sum, part) => sum * 60 + Number(part), 0)
  return undefined
}
