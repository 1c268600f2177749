/** Probes a host for its dropped things. */
import { basename, dirname } from 'node:path/posix'
import { amended } from '../../declare/amended.ts'
import type { Remains } from '../../declare/remains.ts'
import { declare, identityOf, type Resource, type ResourceType, Unknown, writtenBy } from '../../declare/resource.ts'
import type { ThingState } from '../../declare/things.ts'
import { words } from '../../remote/shell.ts'
import { type Haves, probeAgain } from '../observe/probe.ts'
import { pathsOf } from './claims.ts'
import { keyOfPath } from './declared.ts'
import { type Comparing, kindOf } from './dropped.ts'
import { packaged } from './packaged.ts'
import { relinked } from './relinked.ts'
import { isForeign } from './staying.ts'

/**
 * `declared`: a role declares it under another path. `packaged`: a package owns it now. `relinked`: see relinked.ts.
 * `aliased`: a role writes its file under another path, and may need it. `unknown`: the host cannot tell now.
 */
export type Seen = Readonly<{
  remains: Remains
  removal: Resource
  state: ThingState | 'declared' | 'packaged' | 'relinked' | 'aliased' | 'unknown'
}>

const realPathType: ResourceType<object, string> = {
  name: 'real path',
  effect: 'none',
  probe: (all) => `printf '%s\\0' ${words(all.map(({ id }) => id))} | xargs -0 realpath -mz --`,
  parse: (output) => output.split('\0').slice(0, -1),
  diff: () => [],
  apply: () => '',
}

const realPath = (path: string): Resource => declare(realPathType, path, {})

/** A link can give a file two paths, such as those in /lib and /usr/lib. */
const twinsOf = (paths: readonly string[], { hostRun: { site, haves } }: Comparing) => {
  const names = new Set(paths.map((path) => basename(path)))
  const resources = site.placed.map(({ resource }) => resource)
  const declared = pathsOf(resources, haves).filter((path) => names.has(basename(path)))
  const directories = new Set(declared.length === 0 ? [] : [...paths, ...declared].map((path) => dirname(path)))
  const among = (answers: Haves): ReadonlySet<string> => {
    const real = (path: string) => `${answers.get(identityOf(realPath(dirname(path))))}/${basename(path)}`
    const taken = new Set(declared.map(real))
    return new Set(declared.length === 0 ? [] : paths.filter((path) => taken.has(real(path))))
  }
  return { probes: [...directories].map(realPath), among }
}

/** Finds the files among these paths that a resource writes under another path, as through a link. */
const aliasesOf = (paths: readonly string[], resources: readonly Resource[]) => {
  const written = paths.length === 0 ? [] : resources.flatMap(writtenBy)
  const declared = [...new Set(written.flatMap(({ path, becomes }) => (becomes === 'a file' ? path : [])))]
  const among = (answers: Haves): ReadonlySet<string> => {
    const real = (path: string) => answers.get(identityOf(realPath(path)))
    const names = Map.groupBy(declared, real)
    return new Set(paths.filter((path) => names.get(real(path))?.some((other) => other !== path)))
  }
  return { probes: [...paths, ...declared].map(realPath), among }
}

/** The file whose content the removal deletes, in whole or in part. */
const contentPathOf = ({ remains: { kind, path }, removal }: Omit<Seen, 'state'>): string | undefined =>
  kind === 'file' || removal.type.owners?.partOf !== undefined ? path : undefined

export const stateOf = (remains: Remains, removal: Resource, { hostRun, removing }: Comparing): Seen['state'] => {
  const have = hostRun.haves.get(identityOf(removal))
  if (!hostRun.haves.has(identityOf(removal)) || Unknown.is(have)) return 'unknown'
  const read = kindOf(remains, removing).stateOf
  if (read !== undefined) return read(have as never, remains)
  return removal.type.diff(removal.want, have, { triggersRestart: () => false }).length > 0 ? 'present' : 'gone'
}

/** Undefined: the thing is a part of a file, or has none. */
const wholePathOf = ({ id, path, keys }: Remains): string | undefined =>
  path !== undefined && (id === path || keys[0] === keyOfPath(path)) ? path : undefined

/** A unit keeps running if its file stays. */
const withTheirFiles = (seen: readonly Seen[], { removing }: Comparing): readonly Seen[] => {
  const staying = seen.filter(({ state }) => isForeign(state))
  const states = new Map(staying.map(({ remains, state }) => [wholePathOf(remains), state]))
  return seen.map((one) => {
    const { path } = one.remains
    const isProgram = one.state === 'present' && kindOf(one.remains, removing).phase === 'first'
    return { ...one, state: (isProgram && path !== undefined && states.get(path)) || one.state }
  })
}

/** One round trip. Leaves out the things whose kind has no removal. */
export const lookAt = async (dropped: readonly Remains[], comparing: Comparing): Promise<readonly Seen[]> => {
  const { hostRun, removing } = comparing
  const resources = hostRun.site.placed.map(({ resource }) => resource)
  const candidates = dropped.flatMap((remains) => {
    const removal = kindOf(remains, removing).removal?.(remains, resources)
    const origin = { removes: remains.keys[0], at: removing.playbook }
    return removal === undefined ? [] : { remains, removal: amended(removal, origin) }
  })
  if (candidates.length === 0) return []
  const paths = [...new Set(dropped.flatMap((remains) => wholePathOf(remains) ?? []))]
  const twins = twinsOf(paths, comparing)
  const aliases = aliasesOf([...new Set(candidates.flatMap((one) => contentPathOf(one) ?? []))], resources)
  const linksOf = ({ remains: { path }, removal }: Omit<Seen, 'state'>) => (path ? [relinked(path, removal)] : [])
  const own = new Map(candidates.flatMap((one) => [one.removal, ...linksOf(one)]).map((one) => [identityOf(one), one]))
  const probes = [...own.values(), ...twins.probes, ...aliases.probes, ...paths.map(packaged)]
  const { haves } = await probeAgain(hostRun.host, hostRun.transport, probes)
  hostRun.haves = new Map([...hostRun.haves, ...haves])
  const [declared, aliased] = [twins.among(haves), aliases.among(haves)]
  const holds = (probe: Resource) => haves.get(identityOf(probe)) === true
  const stateAfter = (one: Omit<Seen, 'state'>): Seen['state'] => {
    const [path, state] = [wholePathOf(one.remains), stateOf(one.remains, one.removal, comparing)]
    if (declared.has(one.remains.path ?? '')) return 'declared'
    if (state === 'gone') return state
    if (path !== undefined && holds(packaged(path))) return 'packaged'
    if (aliased.has(contentPathOf(one) ?? '')) return 'aliased'
    return linksOf(one).some(holds) ? 'relinked' : state
  }
  const seen = candidates.map((one) => ({ ...one, state: stateAfter(one) }))
  return withTheirFiles(seen, comparing)
}
