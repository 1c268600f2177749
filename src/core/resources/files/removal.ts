/** Whole paths as things, and their removal. */
import { amended } from '../../declare/amended.ts'
import type { Remains } from '../../declare/remains.ts'
import {
  type Change,
  declare,
  type PlanSoFar,
  pathIdentity,
  type Resource,
  type ResourceType,
  Unknown,
} from '../../declare/resource.ts'
import type { Thing } from '../../declare/thing.ts'
import { pathThing, type ThingKind, type ThingState, traceOf, traceOfSum } from '../../declare/things.ts'
import { sequence } from '../../local/host-script.ts'
import { quote } from '../../remote/shell.ts'
import { ANY, type PathState, sha256Of, stillIs } from '../common/observe.ts'
import { pathProbe } from '../common/path-probe.ts'
import { type AbsentHave, type AbsentWant, absentType } from './absent.ts'

/** The change of each removal. */
export const REMOVAL: Change = { property: 'state', from: 'no longer declared', to: 'removed', removes: true }

/** The earlier removals may empty a thing that is full. */
export const removalChanges = (state: ThingState, plan: PlanSoFar): readonly Change[] =>
  state === 'present' || (state === 'full' && plan.follows?.(({ removes }) => removes !== undefined)) ? [REMOVAL] : []

/** A text as TypeScript has it. */
export const codeOfText = (text: string): string => (/^[\w./:@%+ -]*$/.test(text) ? `'${text}'` : JSON.stringify(text))

/** The code of a declaration, such as `absent('/srv', { recursive: true })`. */
export const codeOf = (factory: string, text: string, options?: string): string =>
  `${factory}(${codeOfText(text)}${options ? `, { ${options} }` : ''})`

/** For `Thing.isMissing`. */
export const lacksPath = (path: string) => (): string => stillIs(path, { kind: 'absent' })

/** The code of a `command` that runs once. */
export const codeOfCommand = (name: string, run: string, unless: string, user?: string): string =>
  codeOf('command', name, `run: ${codeOfText(run)}, unless: ${codeOfText(unless)}${user ? `, user: '${user}'` : ''}`)

const SECRET = 'secret '

/** The trace of a whole file. */
export const fileTrace = (sha256: string, isSecret = false): string => (isSecret ? SECRET : '') + traceOfSum(sha256)

/** A file that goes if it still has this content. */
export const fileThing = (path: string, trace: string, more: Partial<Thing> = {}): Thing =>
  pathThing('file', path, { trace, isMissing: lacksPath(path), ...more })

/** A file that an edit may create. It goes once it is empty. */
export const sharedFileThing = (path: string): Thing =>
  pathThing('shared file', path, { isMissing: lacksPath(path), isImplied: true })

/** A directory that a resource fills. It is not mentioned while a role declares anything in it. */
export const filledThing = (kind: string, path: string): Thing => ({
  kind,
  id: path,
  identities: [`${kind}:${path}`],
  keptBy: [pathIdentity(path)],
  path,
  isMissing: () => `[ -z "$(ls -A -- ${quote(path)} | head -n 1)" ]`,
})

/** Caravan's own roles begin each file that can have a comment with this one. */
export const hasMark = (content: Uint8Array | undefined): boolean =>
  content !== undefined && /^[#/;]+ Written by Caravan/m.test(Buffer.from(content.subarray(0, 1000)).toString())

export type Traced = Pick<Remains, 'traces'>

type Want = AbsentWant & Traced

// biome-ignore lint/suspicious/noExplicitAny: these probes read only the ids of their resources
type Looking<Have> = Pick<ResourceType<any, Have>, 'probe' | 'parse' | 'guards'>

/** `isAsSeen`: a condition for the shell, because an earlier change of the run may have replaced the path. */
export const removing = <Have>(
  { probe, parse }: Looking<Have>,
  stateOf: (have: Have, want: Traced) => ThingState,
  isAsSeen: (path: string, have: Have) => string,
): ResourceType<Want, Have> => ({
  name: absentType.name,
  effect: 'files',
  probe,
  parse,
  diff: (want, have, plan) => removalChanges(stateOf(have, want), plan),
  apply: async (input) =>
    Unknown.is(input.have)
      ? ':'
      : sequence(
          `{ ${isAsSeen(input.id, input.have)}; } || exit 0`,
          await absentType.apply({ ...input, have: new Unknown('it is not needed') }),
        ),
  sensitive: ({ traces = [] }) => traces.some((trace) => trace.startsWith(SECRET)),
  owners: { identity: pathIdentity },
  paths: { createsNothingElse: true, writes: (path, want) => absentType.paths?.writes?.(path, want) ?? [] },
  restarts: { reverts: ({ id }) => [{ path: id }], inputs: (path) => [path], nonDisruptive: () => true },
})

export const wantOf = ({ traces = [] }: Remains): Want => ({ recursive: false, traces })

export const stateOfFile = (have: PathState, { traces = [] }: Traced): ThingState => {
  if (have.kind === 'absent') return 'gone'
  const { sha256 } = have
  return sha256 && traces.some((trace) => trace.endsWith(traceOfSum(sha256))) ? 'present' : 'edited'
}

/** Any limit above 0 makes the probe compute checksums. Without `wanted`, it returns no content. */
const SUM_ONLY = 1

const SUMS = pathProbe<Want, PathState>(
  'file',
  SUM_ONLY,
  ({ id }) => ({ path: id }),
  (state) => state,
)

/** Also returns the content of a file of up to 1 MiB. */
export const CONTENTS = pathProbe<Want, PathState>(
  'file',
  1024 ** 2,
  ({ id }) => ({ path: id, wanted: ANY }),
  (state) => state,
)

const fileRemoval = removing(SUMS, stateOfFile, stillIs)

/** systemd keeps a deleted unit until it reloads, and a failed one even longer. Source: systemctl(1) */
const forgettingUnit = (path: string) => (fragment: string) => {
  const unit = /^\/(?:etc|run|lib|usr\/lib|usr\/local\/lib)\/systemd\/system\/([^/]+)$/.exec(path)?.[1]
  const forget = unit === undefined ? '' : `systemctl reset-failed -- ${quote(unit)} 2>/dev/null || :`
  return `(\n${fragment}\n)\n[ -d /run/systemd/system ] || exit 0\n${forget}\nsystemctl daemon-reload`
}

// A rehearsal applies the fragment without its wrappers.
const tellingSystemd = (removal: Resource): Resource =>
  /^\/(etc|run|lib|usr\/lib|usr\/local\/lib)\/systemd\/system\//.test(removal.id) && !removal.id.endsWith('.sh')
    ? amended(removal, { wrappers: [forgettingUnit(removal.id)] })
    : removal

const byPath = ({ id }: Remains): string => codeOf('absent', id)

export const fileKind: ThingKind = {
  removal: (remains) => tellingSystemd(declare(fileRemoval, remains.id, wantOf(remains))),
  stateOf: stateOfFile,
  declaration: byPath,
}

/** The kind of a file whose content is not known in advance. */
export const contentKind = (isOwn: (content: Buffer, trace: string) => boolean): ThingKind => {
  const stateOf = (have: PathState, { traces = [] }: Traced): ThingState => {
    if (have.kind === 'absent') return 'gone'
    return traces.some((trace) => have.content && isOwn(have.content, trace)) ? 'present' : 'edited'
  }
  const type = removing(CONTENTS, stateOf, stillIs)
  return {
    removal: (remains) => declare(type, remains.id, wantOf(remains)),
    stateOf,
    declaration: ({ id }) => codeOf('absent', id),
  }
}

export const ifEmpty = (change: Change): Change => ({ ...change, to: 'removed, if it is empty' })

const EMPTY = ['', '{}\n', '{}\r\n'].map((text) => sha256Of(Buffer.from(text)))

const stateOfShared = (have: PathState): ThingState => {
  if (have.kind !== 'file') return have.kind === 'absent' ? 'gone' : 'edited'
  return EMPTY.includes(have.sha256 ?? '') ? 'present' : 'full'
}

const sharedFileRemoval: ResourceType<Want, PathState> = {
  ...removing(SUMS, stateOfShared, (path, have) =>
    EMPTY.map((sha256) => `{ ${stillIs(path, have.kind === 'file' ? { ...have, sha256 } : have)}; }`).join(' || '),
  ),
  diff: (_, have, plan) => removalChanges(stateOfShared(have), plan).map(ifEmpty),
}

export const sharedFileKind: ThingKind = {
  removal: (remains) => tellingSystemd(declare(sharedFileRemoval, remains.id, wantOf(remains))),
  stateOf: stateOfShared,
  declaration: byPath,
  phase: 'last',
  rank: ({ id }) => -id.length,
}

/** The kind of the links that this type observes. */
export const linkKind = <Have extends Readonly<{ state: PathState; target: string | undefined }>>(
  links: Looking<Have>,
): ThingKind => {
  const stateOf = ({ state, target }: Have, { traces = [] }: Traced): ThingState => {
    if (state.kind === 'absent') return 'gone'
    return target !== undefined && traces.includes(traceOf(target)) ? 'present' : 'edited'
  }
  const type = removing<Have>(links, stateOf, (path, have) => links.guards?.stillIs?.(path, have) ?? 'false')
  return {
    removal: (remains) => tellingSystemd(declare(type, remains.id, wantOf(remains))),
    stateOf,
    declaration: byPath,
  }
}

const stateOfDirectory = ({ kind, kept }: AbsentHave): ThingState => {
  if (kind === 'absent') return 'gone'
  if (kind !== 'directory') return 'edited'
  return kept === undefined ? 'present' : 'full'
}

const directoryRemoval: ResourceType<Want, AbsentHave> = {
  ...removing<AbsentHave>(
    absentType,
    stateOfDirectory,
    (path) => `[ -d ${quote(path)} ] && [ ! -L ${quote(path)} ] && ! mountpoint -q -- ${quote(path)}`,
  ),
  diff: (_, have, plan) => removalChanges(stateOfDirectory(have), plan).map(ifEmpty),
}

export const directoryKind: ThingKind = {
  removal: (remains) => declare(directoryRemoval, remains.id, { ...wantOf(remains), unlessFull: true }),
  stateOf: stateOfDirectory,
  declaration: ({ id }) => codeOf('absent', id, 'recursive: true'),
  phase: 'last',
  rank: ({ id }) => -id.length,
}

/** The kind of a path that only the user removes. `options` are those of `absent`. */
export const dataPathKind = (options?: string): ThingKind => ({
  removal: ({ id, path = id }) => declare(absentType, path, { recursive: false }),
  stateOf: ({ kind }: AbsentHave) => (kind === 'absent' ? 'gone' : 'present'),
  holdsData: true,
  declaration: ({ id, path = id }) => codeOf('absent', path, options),
})
