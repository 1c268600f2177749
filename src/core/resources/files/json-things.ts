/** The keys of a JSON file as things. Hosts have no program for JSON, so the controller edits the observed text. */
import { amended } from '../../declare/amended.ts'
import {
  type ApplyInput,
  type Batched,
  declare,
  pathIdentity,
  type Resource,
  type ResourceType,
  Unknown,
  writtenBy,
} from '../../declare/resource.ts'
import type { Thing } from '../../declare/thing.ts'
import { type ThingKind, type ThingState, traceOf, wholeIdentity } from '../../declare/things.ts'
import { cached, cachedFor } from '../../local/cached.ts'
import { consecutive } from '../../local/consecutive.ts'
import { sequence } from '../../local/host-script.ts'
import { stillIs } from '../common/observe.ts'
import { isObject, type Json, type JsonObject, objectIn } from './json-patch.ts'
import type { JsonHave, JsonWant } from './json-state.ts'
import { fileThing, removalChanges, sharedFileThing } from './removal.ts'

/** The way from the top of the file to a value. */
type Keys = readonly string[]

const entriesOf = (patch: JsonObject, above: Keys = []): readonly (readonly [Keys, Json])[] =>
  Object.entries(patch).flatMap(([key, value]) => [
    [[...above, key], value] as const,
    ...(isObject(value) ? entriesOf(value, [...above, key]) : []),
  ])

type JsonFile = Extract<JsonHave, { kind: 'file' }>

const objectOf = cachedFor(({ text }: JsonFile) => objectIn(text))

const valueAt = (file: JsonFile, keys: Keys): Json | undefined =>
  keys.reduce<Json | undefined>(
    (value, key) => (isObject(value) && Object.hasOwn(value, key) ? value[key] : undefined),
    objectOf(file),
  )

const idOf = (path: string, keys: Keys): string =>
  `${path} // ${keys.map((key) => (/^[^.\s"]+$/.test(key) ? key : JSON.stringify(key))).join('.')}`

const valueIdentity = (path: string, keys: Keys): string => `json value:${idOf(path, keys)}`

/** An object counts as Caravan's only while it is empty. */
const keyThing = (path: string, keys: Keys, value: Json): Thing => ({
  kind: 'json key',
  id: idOf(path, keys),
  identities: [`json key:${idOf(path, keys)}`],
  keptBy: [wholeIdentity(path), ...keys.map((_, index) => valueIdentity(path, keys.slice(0, index + 1)))],
  path,
  trace: JSON.stringify([traceOf(JSON.stringify(isObject(value) ? {} : value)), ...keys]),
  // the apply fails if the file has changed since it was observed
  isMissing: (have: JsonHave | Unknown) =>
    `${!Unknown.is(have) && (have.kind === 'absent' || (have.kind === 'file' && valueAt(have, keys) === undefined))}`,
  ...(isObject(value) && { isImplied: true }),
})

export const jsonThings = (path: string, patch: JsonObject, stamp: string | undefined): readonly Thing[] => {
  const entries = entriesOf(patch)
  // a declared value replaces all below it
  const claims = entries.flatMap(([keys, value]) => (isObject(value) ? [] : valueIdentity(path, keys)))
  return [
    ...entries.flatMap(([keys, value]) => (value === null ? [] : keyThing(path, keys, value))),
    { ...sharedFileThing(path), claims },
    ...(stamp === undefined ? [] : [fileThing(stamp, traceOf(`${JSON.stringify(patch)}\n`), { isImplied: true })]),
  ]
}

type Want = Readonly<{ path: string; keys: Keys; sums: readonly string[] }>

const wantOf = ({ path = '', traces = [] }: Readonly<{ path?: string | undefined; traces?: string[] | undefined }>) => {
  const parsed = traces.map((trace): string[] => JSON.parse(trace))
  return { path, keys: parsed[0]?.slice(1) ?? [], sums: parsed.flatMap(([sum]) => sum ?? []) }
}

const stateOf = (have: JsonHave, { keys, sums }: Want): ThingState => {
  if (have.kind !== 'file') return have.kind === 'absent' ? 'gone' : 'edited'
  const value = valueAt(have, keys)
  if (value === undefined) return 'gone'
  if (sums.includes(traceOf(JSON.stringify(value)))) return 'present'
  return isObject(value) && sums.includes(traceOf('{}')) ? 'full' : 'edited'
}

/** The patch that removes these keys, none of which is below another. */
const patchWithout = (all: readonly Keys[]): JsonObject =>
  Object.fromEntries(
    [...Map.groupBy(all, ([key]) => key)].map(([key, own]) => [
      key,
      own[0]?.length === 1 ? null : patchWithout(own.map((keys) => keys.slice(1))),
    ]),
  )

type Input = ApplyInput<Want, JsonHave>

const removalType = (json: ResourceType<JsonWant, JsonHave>): ResourceType<Want, JsonHave> => {
  const filesOf = (all: readonly Resource<Want>[]) =>
    [...new Set(all.map(({ want }) => want.path))].map((path) => declare(json, path, { merge: {} }))
  const removeFromFile = async (inputs: readonly [Input, ...Input[]]) => {
    const [{ want, have, ...input }] = inputs
    if (Unknown.is(have) || have.kind !== 'file') return ':'
    const present = inputs.flatMap((one) => (stateOf(have, one.want) === 'present' ? [one.want.keys] : []))
    if (present.length === 0) return ':'
    return sequence(
      `{ ${stillIs(want.path, have.state)}; } || exit 0`,
      await json.apply({ ...input, id: want.path, want: { merge: patchWithout(present) }, have }),
    )
  }
  return {
    name: 'json key',
    effect: 'files',
    observes: (_, { path }) => [path],
    probe: (all) => json.probe(filesOf(all)),
    parse: (output, all) => {
      const files = filesOf(all)
      const haves = new Map(json.parse(output, files).map((have, index) => [files[index]?.id, have]))
      return all.map(({ want }) => haves.get(want.path) as JsonHave)
    },
    diff: (want, have, plan) => removalChanges(stateOf(have, want), plan),
    apply: (input) => removeFromFile([input]),
    batches: {
      sharesProbe: (_, { path }) => path,
      applyAll: async (inputs) => {
        const made: Batched[] = []
        for (const ofFile of consecutive(inputs, (one, next) => one.want.path === next.want.path))
          made.push({ count: ofFile.length, text: await removeFromFile(ofFile) })
        return made
      },
    },
    sensitive: () => true,
    owners: { partOf: (id) => pathIdentity(id.slice(0, id.indexOf(' // '))) },
    paths: { createsNothingElse: true, writes: (_, { path }) => json.paths?.writes?.(path, { merge: {} }) ?? [] },
    restarts: { reverts: writtenBy, nonDisruptive: () => true, inputs: (_, { path }) => [path] },
  }
}

export const jsonKeyKind = (json: ResourceType<JsonWant, JsonHave>): ThingKind => {
  // Keys of one depth go together. The next edit of the file needs its new text, so each depth has a type of its own.
  const typeFor = cached(() => removalType(json))
  return {
    removal: (remains) => {
      const want = wantOf(remains)
      return amended(declare(typeFor(`${want.keys.length}`), remains.id, want), { endsPart: true })
    },
    stateOf: (have: JsonHave, remains) => stateOf(have, wantOf(remains)),
    rank: (remains) => -wantOf(remains).keys.length,
  }
}
