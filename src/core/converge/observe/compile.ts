import { amended } from '../../declare/amended.ts'
import { isBuiltIn, markBuiltIn } from '../../declare/built-in.ts'
import type { Host, HostWithFacts } from '../../declare/host.ts'
import type { Pass, Replies } from '../../declare/inquiry.ts'
import { mergeLater, mergeResources, namedBy } from '../../declare/merge.ts'
import { declaredIn, type Play, playsOfHost } from '../../declare/play.ts'
import { ifAvailable } from '../../declare/private-network.ts'
import { noProviders, type Providers } from '../../declare/providers.ts'
import { describe, identityOf, type Placed, type Resource, thingOf } from '../../declare/resource.ts'
import { ownVarsOf, type RoleInput, secretsWith } from '../../declare/role.ts'
import { inSteps } from '../../declare/steps.ts'
import { ConflictError, DeclarationError } from '../../errors.ts'
import type { Inventory } from '../../inventory/read.ts'
import { misplaced } from '../paths/root-alone.ts'
import { type Declarations, type Declared, withAllMistakes } from './all-mistakes.ts'
import { forImage, isImage } from './image.ts'
import { type InputLinks, linkedFrom } from './input-links.ts'
import { serverHealth } from './server-health.ts'

export type Entry = Readonly<{
  play: number
  role: string
  identity: string
  resource: Resource
  /** Only roles that are off declare it, so it removes what they may have left behind. */
  off?: true
  /** The resources in its options that no role of the host returns. */
  undeclared?: readonly Resource[]
  /** Its role is imported. */
  isImported?: true
}>

/** The details that point an error or an event to a declaration. */
export const originOf = ({ role, resource }: Entry) => ({ role, resource: describe(resource), at: resource.at })

export const inputFor = (
  plays: readonly Play[],
  { role }: Play,
  host: HostWithFacts,
  inventory: Inventory,
  used: boolean,
  providers: Providers,
): RoleInput<unknown> => {
  const vars = ownVarsOf(role, host)
  return {
    host,
    hosts: inventory.hosts,
    cluster: inventory.cluster,
    vars,
    secrets: providers.secrets(secretsWith(role, vars), used),
    releases: providers.releases(host.facts.arch, role.products(vars), used),
    ...declaredIn(plays, inventory),
    image: providers.image,
  }
}

/** All declarations of a host, also those of the roles that are not selected. */
export type Site = Readonly<{
  placed: readonly Placed[]
  /** The indices of the plays that may declare less because of what a host has answered, or has not. */
  readingReplies: ReadonlySet<number>
  /** False: a role that is not selected could not be compiled. */
  isComplete: boolean
}>

export const NO_SITE: Site = { placed: [], readingReplies: new Set(), isComplete: false }

/** Further conflicts name the first declaration of their thing, because the search for the right one reads them all. */
const MOST_TRACED = 20

/** A host's resources, one per identity. Conflicts are checked across all plays. @throws ConflictError */
export const compile = (...given: Parameters<typeof compileSite>): readonly Entry[] => compileSite(...given).entries

export const compileSite = (
  plays: readonly Play[],
  selected: ReadonlySet<number>,
  host: HostWithFacts,
  inventory: Inventory,
  providers: Providers = noProviders,
  replies?: Replies,
  links?: InputLinks,
): Readonly<{ entries: readonly Entry[]; site: Site }> => {
  const merged = new Map<string, Entry>()
  const parts = new Map<string, Entry>()
  const repeated: Entry[] = []
  const site: Placed[] = []
  const wanted = new Set<string>()
  const conflicts: ConflictError[] = []
  const declareAll = () => declareRoles(plays, selected, host, inventory, providers, replies)
  const roles = withAllMistakes(declareAll)
  for (const { index, play, resources } of roles) {
    const isOffHere = isOff(play, [host], inventory)
    for (const resource of resources) {
      const entry = { play: index, role: play.role.name, identity: identityOf(resource), resource }
      // a cluster resource may serve another host, where the role is on
      if (!isOffHere || (resource.one && !isOff(play, inventory.hosts, inventory))) wanted.add(entry.identity)
      const whole = resource.type.owners?.partOf?.(resource.id)
      const rival = parts.get(entry.identity) ?? (whole && merged.get(whole))
      if (rival) conflicts.push(conflictError(host.name, rival, entry))
      else if (merged.has(entry.identity)) repeated.push(entry)
      else merged.set(entry.identity, entry)
      if (whole !== undefined && !parts.has(whole)) parts.set(whole, entry)
      const placed = { resource, play: index, role: entry.role, position: site.length, isSelected: selected.has(index) }
      site.push({ ...placed, isImported: play.role.isImported, ...(links && linkedFrom(resource, links)) })
    }
  }
  for (const [identity, later] of Map.groupBy(repeated, (entry) => entry.identity)) {
    const first = merged.get(identity) as Entry
    const { merged: resource, contradicting } = mergeLater(first.resource, later)
    merged.set(identity, { ...first, resource })
    for (const entry of contradicting) {
      const earlier = conflicts.length < MOST_TRACED ? [first, ...later.slice(0, later.indexOf(entry))] : []
      const rival = earlier.find((other) => mergeResources(other.resource, entry.resource) === undefined)
      conflicts.push(conflictError(host.name, rival ?? first, entry))
    }
  }
  conflicts.push(...misplaced(host.name, [...merged.values()]))
  if (conflicts.length > 0) throw joinConflicts(conflicts)
  const readingReplies = new Set(roles.flatMap((role) => (readsReplies(role) ? role.index : [])))
  const isComplete = roles.length === playsOfHost(plays, host, inventory).length
  return {
    entries: buildEntries(site, { merged, parts, wanted }),
    site: { placed: site, readingReplies, isComplete },
  }
}

const readsReplies = ({ play: { role }, resources, hasInquired }: Declared): boolean =>
  hasInquired || role.isImported === true || resources.some(({ type }) => type.inquires)

/** A mistake ends only its own role, so that one run reports those of all roles. */
const declareRoles = (
  plays: readonly Play[],
  selected: ReadonlySet<number>,
  host: HostWithFacts,
  inventory: Inventory,
  providers: Providers,
  replies: Replies | undefined,
): Declarations => {
  const roles: Declared[] = []
  const mistakes: DeclarationError[] = []
  const hostPlays = playsOfHost(plays, host, inventory)
  const [forSelected, forOthers] = [newPass(plays, selected, true, replies), newPass(plays, selected, false, replies)]
  for (const [index, play] of plays.entries()) {
    if (!hostPlays.includes(play)) continue
    let hasInquired = false
    const noteAnswer = () => {
      hasInquired = true
    }
    const own = { ...host, noteAnswer, pass: () => (selected.has(index) ? forSelected : forOthers) }
    const declare = () => resourcesOf(play, inputFor(plays, play, own, inventory, selected.has(index), providers))
    try {
      const all = selected.has(index) ? declare() : ifAvailable(declare)
      const resources = all && selected.has(index) && isImage(host) ? forImage(all) : all
      if (resources) roles.push({ index, play, resources, hasInquired })
    } catch (error) {
      const isMistake =
        selected.has(index) && error instanceof DeclarationError && error.constructor === DeclarationError
      if (!isMistake) return { roles, mistakes, failure: { error } }
      mistakes.push(error)
    }
  }
  return { roles, mistakes }
}

/** As with Ansible's tags, a role that is not selected passes no vars to those that are. */
const newPass = (
  plays: readonly Play[],
  selected: ReadonlySet<number>,
  isSelected: boolean,
  replies?: Replies,
): Pass => ({
  replies,
  runsWith: (schema: object) =>
    plays.some(({ role }, index) => role.vars === schema && selected.has(index) === isSelected),
})

/** By identity: each thing, a part of each whole, and the things of the roles that are on. */
type Things = Readonly<Record<'merged' | 'parts', ReadonlyMap<string, Entry>> & { wanted: ReadonlySet<string> }>

const buildEntries = (site: readonly Placed[], { merged, parts, wanted }: Things): readonly Entry[] => {
  const declared = [...merged.values()].map(({ resource }) => resource)
  const isDeclared = (input: Resource) => merged.has(identityOf(input)) || parts.has(identityOf(input))
  const steps = inSteps(site, (identity) => (merged.get(identity) as Entry).resource)
  const signalling = Map.groupBy(
    site.filter(({ resource, isSelected }) => isSelected && resource.stampsToRenew),
    ({ resource }) => thingOf(resource),
  )
  return steps.map(({ play, role, position, isImported, resource: step }) => {
    // a step may do the work of later declarations too
    const stampsToRenew = signalling
      .get(thingOf(step))
      ?.flatMap((own) => (own.position < position ? [] : (own.resource.stampsToRenew ?? [])))
    const own = adaptToOthers(stampsToRenew ? amended(step, { stampsToRenew }) : step, declared)
    // the role at this place decides, because another role may have declared the thing first
    const resource: Resource = isImported ? amended(own, { sequence: { ...own.sequence, onDifference: 'warn' } }) : own
    const undeclared = namedBy(resource).filter((input) => !isDeclared(input))
    return {
      play,
      role,
      identity: identityOf(resource),
      resource,
      ...(!wanted.has(thingOf(resource)) && { off: true }),
      ...(isImported && { isImported }),
      ...(undeclared.length > 0 && { undeclared }),
    }
  })
}

const adaptToOthers = (resource: Resource, declared: readonly Resource[]): Resource => {
  const want = resource.type.paths?.among?.(resource, declared)
  if (want === undefined) return resource
  return amended(resource, { want: isBuiltIn(resource.want) ? markBuiltIn(want) : want })
}

const isOff = ({ role }: Play, hosts: readonly Host[], { cluster }: Inventory): boolean =>
  hosts.every((host) => role.isOff?.({ cluster, vars: ownVarsOf(role, host) }))

// The cluster health check is a resource, so that it runs as part of the probe.
const resourcesOf = ({ role, cluster }: Play, input: RoleInput<unknown>): readonly Resource[] => {
  const declared = role.resources(input)
  return cluster === undefined ? declared : [...declared, serverHealth(cluster, input.host, input.secrets)]
}

const conflictError = (host: string, first: Entry, second: Entry): ConflictError =>
  new ConflictError(
    `${describe(first.resource)} (role ${first.role}, ${first.resource.at}) and ${describe(second.resource)} ` +
      `(role ${second.role}, ${second.resource.at}) contradict each other`,
    {
      host,
      resource: describe(second.resource),
      hint: 'one role must own it; to remove something and then install it, use two playbooks',
    },
  )

const joinConflicts = (conflicts: readonly ConflictError[]): ConflictError => {
  const [first] = conflicts
  if (first !== undefined && conflicts.length === 1) return first
  return new ConflictError(`${conflicts.length} conflicts`, {
    detail: conflicts.map(({ message }) => message).join('\n'),
  })
}
