import { isDeepStrictEqual } from 'node:util'
import { factory } from '../../declare/mistakes.ts'
import { checkOptions, type OptionsOf, optional, required } from '../../declare/options.ts'
import {
  ANY_USER,
  type Change,
  creation,
  declare,
  pathIdentity,
  type Resource,
  type ResourceType,
  Unknown,
  writtenBy,
} from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'
import { compose, hostFunctions } from '../../local/host-script.ts'
import { hidden, isSecret, revealed, Secret, secretsIn } from '../../secrets/secret.ts'
import { tryDecodeText } from '../../text/read.ts'
import { onlyGive } from '../common/actor.ts'
import { checkFilePath, declarationError } from '../common/declared.ts'
import { ANY, lookAt, type PathState, parseLook, sha256Of, stillIs } from '../common/observe.ts'
import { type Ownership, ownershipChanges, ownershipOfFile } from '../common/ownership.ts'
import { failWith, VALIDATION, type Validation, validateContent } from '../common/replace.ts'
import { checkValidation } from '../common/validation.ts'
import { isObject, type Json, type JsonObject, objectIn, patchChanges, unitePatches } from './json-patch.ts'
import { formerIn, JSON_LEAVING, type JsonLeaving, keepStamp, withLeaving } from './json-stamp.ts'
import type { JsonHave, JsonWant } from './json-state.ts'
import { patchedText } from './json-text.ts'
import { jsonThings } from './json-things.ts'
import { replaceKeeping } from './kept.ts'
import { isPublic } from './old-content.ts'

const sh = hostFunctions('resources/files/json.sh')

const JSON_OPTIONS = {
  /** The name or number of a user. Default: unchanged, or root for a new file. */
  owner: optional<string | number>('any'),
  /** The name or number of a group. Default: unchanged, or root for a new file. */
  group: optional<string | number>('any'),
  /**
   * Octal digits. Without it, a secret closes the file to other users, and a new one gets `0600`. Default: unchanged,
   * or `0644` for a new file.
   */
  mode: optional('mode'),
  ...VALIDATION,
  /**
   * A merge patch (RFC 7396). Objects are merged, `null` removes a key, and all else is replaced. All values are hidden
   * if one is a secret.
   */
  merge: required<SecretJsonObject>('any'),
  ...JSON_LEAVING,
}

export type JsonOptions = OptionsOf<typeof JSON_OPTIONS> & Validation & JsonLeaving

type SecretJson = Json | Secret | readonly SecretJson[] | SecretJsonObject
type SecretJsonObject = { readonly [key: string]: SecretJson }

/** If `merge` holds secrets, it is stored as one secret JSON text. */
// Size limit of the file in bytes.
const LIMIT = 1024 * 1024

export const jsonType: ResourceType<JsonWant, JsonHave> = {
  name: 'json',
  effect: 'files',
  observes: (path, { stamp = path }) => [path, stamp],
  probe: (all) =>
    lookAt(
      all.flatMap(({ id, want: { stamp = id } }) => [id, stamp].map((path) => ({ path, wanted: ANY }))),
      LIMIT,
    ),
  parse: (output, all) => {
    const states = parseLook('json', output, all.length * 2, LIMIT)
    const at = (index: number): PathState => states[index] as PathState
    return all.map(({ want }, index) => haveOf(at(index * 2), at(index * 2 + 1), want))
  },
  diff: (want, have, plan) => {
    if (have.kind === 'unfit')
      throw new ProbeError([have.problem, ...(have.detail && !plan.heldSecret ? [have.detail] : [])].join(': '), {
        hint: have.hint,
      })
    const showsOld = have.kind === 'absent' || isPublic(have.state.mode, plan)
    const leaves = leavesOf(want, have).map(({ property, from, to }) => ({
      property,
      from: showsOld && !isSecret(want.merge) ? from : hideValue(from),
      to: isSecret(want.merge) ? hideValue(to) : to,
    }))
    if (isNeedless(want, have)) return []
    if (have.kind === 'absent') return [creation(), ...leaves]
    return [...leaves, ...ownershipChanges(ownershipFor(want, have), have.state)]
  },
  apply: async ({ id, want, have, upload }) => {
    if (Unknown.is(have) || have.kind === 'unfit') return failWith('it was not observed: run again')
    if (isNeedless(want, have)) return ':'
    const ownership = ownershipFor(want, have)
    if (have.kind === 'file' && leavesOf(want, have).length === 0) return onlyGive(id, ownership, '-f')
    const content = nextOf(want, have)
    const replace = await replaceKeeping({ ...want, ...ownership, path: id, content }, upload)
    const guard = unlessChanged(id, have.kind === 'file' ? have.state.sha256 : 'absent', sha256Of(content))
    const { stamp: path, merge } = want
    const stamp = path === undefined || isSecret(merge) ? '' : await keepStamp(path, merge, ownership, upload)
    return compose`(\n${guard}\n${replace}\n)\n${stamp}`
  },
  sensitive: ({ merge }) => isSecret(merge),
  things: (path, want) => jsonThings(path, patchIn(want), want.stamp),
  owners: {
    identity: pathIdentity,
    mergesByHalves: true,
    merge: (one, other) => {
      const merge = unitePatches(patchIn(one), patchIn(other))
      const { owner, group, mode } = { ...one, ...other }
      const both = { ...(owner && { owner }), ...(group && { group }), ...(mode && { mode }) }
      const same = isDeepStrictEqual({ ...both, ...one, merge: {} }, { ...both, ...other, merge: {} })
      const exposes = isSecret(one.merge) || isSecret(other.merge) ? /[^0]$/.test(mode ?? '0') : false
      return same && !exposes && isObject(merge)
        ? { ...one, ...both, merge: patchOf(merge, secretsIn([one.merge, other.merge])) }
        : undefined
    },
  },
  paths: {
    createsNothingElse: true,
    writes: (id, { stamp, ...ownership }) => [
      { path: id, becomes: 'a file', edits: true, ownership, ...(stamp === undefined && { user: ANY_USER }) },
      ...(stamp === undefined ? [] : [{ path: stamp, becomes: 'a file', parents: true } as const]),
    ],
  },
  guards: {
    stillIs: (id, have) => (have.kind === 'unfit' ? ':' : stillIs(id, have.kind === 'file' ? have.state : have)),
    judge: ({ id, want, have }) =>
      Unknown.is(have) || have.kind === 'unfit' || isNeedless(want, have) || leavesOf(want, have).length === 0
        ? undefined
        : validateContent({ ...want, path: id, content: nextOf(want, have) }),
  },
  restarts: { reverts: writtenBy, nonDisruptive: () => true, inputs: (id) => [id] },
}

/** Keys in a JSON file that also has foreign keys, such as Docker's daemon.json. @throws DeclarationError */
export const json = factory((path: string, options: JsonOptions): Resource<JsonWant> => {
  const resource = `json ${path}`
  // a missing merge gets its own message below
  checkOptions(resource, options, { ...JSON_OPTIONS, merge: optional('any') })
  checkFilePath('json', path)
  const given = revealed(options.merge)
  const secrets = secretsIn(options.merge)
  const merge: unknown = JSON.parse(JSON.stringify(given) ?? 'null')
  if (!isObject(merge as JsonObject) || !isDeepStrictEqual(merge, given))
    throw declarationError(
      resource,
      'merge must be an object of plain JSON values',
      'leave out undefined, NaN, dates and functions',
    )
  const validation = checkValidation(resource, path, options)
  const { belongsTo, stamp } = options
  const { owner, group, mode } = ownershipOfFile(resource, options, secrets.length > 0)
  if (stamp !== undefined && secrets.length > 0)
    throw declarationError(resource, 'a stamp would be a second copy of its secrets', 'leave out stamp')
  return declare(jsonType, path, {
    ...(options.owner !== undefined && { owner }),
    ...(options.group !== undefined && { group }),
    ...(options.mode !== undefined && { mode }),
    ...validation,
    ...(belongsTo && { belongsTo }),
    ...(stamp && { stamp: checkFilePath('json', stamp) }),
    merge: patchOf(merge as JsonObject, secrets),
  })
})

const patchOf = (patch: JsonObject, secrets: readonly Secret[]): JsonObject | Secret =>
  secrets.length === 0 ? patch : Secret.of('JSON', JSON.stringify(patch), secrets)

const patchIn = ({ merge }: JsonWant): JsonObject => (isSecret(merge) ? JSON.parse(merge.reveal()) : merge)

/** An empty patch creates no file. */
const isNeedless = (want: JsonWant, { kind }: JsonHave): boolean =>
  kind === 'absent' && Object.keys(patchIn(want)).length === 0

const hideValue = (value: string): string => (value === '(absent)' ? value : hidden(value))

const patchFor = (want: JsonWant, have: Fit): JsonObject =>
  have.kind === 'absent' ? patchIn(want) : withLeaving(patchIn(want), objectIn(have.text), have.former, want)

const leavesOf = (want: JsonWant, have: Fit): readonly Change[] =>
  patchChanges(patchFor(want, have), have.kind === 'absent' ? {} : objectIn(have.text))

type Fit = Exclude<JsonHave, { kind: 'unfit' }>

/** A new file is root's, with the mode `0644`. A secret closes a file to other users, and a new one gets `0600`. */
const ownershipFor = ({ owner, group, mode, merge }: JsonWant, have: Fit): Ownership => {
  const now = have.kind === 'file' ? have.state : { uid: 'root', gid: 'root', mode: isSecret(merge) ? '0600' : '0644' }
  const kept = isSecret(merge) ? now.mode.replace(/[2-7]$/, '0') : now.mode
  return { owner: owner ?? now.uid, group: group ?? now.gid, mode: mode ?? kept }
}

const nextOf = (want: JsonWant, have: Fit): Buffer =>
  Buffer.from(patchedText(have.kind === 'file' ? have.text : '', patchFor(want, have)))

const haveOf = (state: PathState, stamp: PathState, want: JsonWant): JsonHave => {
  if (state.kind === 'absent') return state
  if (state.kind !== 'file') return unfit(`it is a ${state.kind}, not a file`, 'move it away by hand')
  if (state.size > LIMIT) return unfit('the file is over 1 MiB', 'is this the right path?')
  if (state.content === undefined) return unfit('the file changed while it was read', 'run again')
  const text = tryDecodeText(state.content, { keepsMark: true })
  if (text === undefined) return unfit('the file is not UTF-8', 'convert it to UTF-8 by hand')
  try {
    objectIn(text)
    return { kind: 'file', state, text, former: want.stamp === undefined ? {} : formerIn(stamp) }
  } catch (error) {
    const hint = 'fix it by hand; Caravan does not discard its content'
    const isShown = !isSecret(want.merge) && isPublic(state.mode, undefined)
    return { ...unfit('it does not hold a JSON object', hint), ...(isShown && { detail: (error as Error).message }) }
  }
}

const unfit = (problem: string, hint: string): JsonHave => ({ kind: 'unfit', problem, hint })

// Also accepts the new content, so that the fragment can run twice.
const unlessChanged = (path: string, observed: string | undefined, next: string): string =>
  sh.call('require_unchanged_json', path, observed ?? '', next)
