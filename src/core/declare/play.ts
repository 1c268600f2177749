import { DeclarationError } from '../errors.ts'
import type { NamesSecrets } from '../secrets/handles.ts'
import { callSite } from '../text/call-site.ts'
import { isBuiltIn } from './built-in.ts'
import type { ClusterRole } from './cluster.ts'
import { type Cluster, CONTROLLER, controllerHost, type Host, isController } from './host.ts'
import { checkOptions } from './options.ts'
import { hostsMatching, isName, isUnnamedIn, type Searched } from './patterns.ts'
import type { Port } from './ports.ts'
import { ifAvailable, lenientHost } from './private-network.ts'
import { ownVarsOf, type Role, secretsWith } from './role.ts'
import { checkSerial, type Serial } from './serial.ts'
import type { Uses } from './uses.ts'

/** A role on a set of hosts. All hosts finish a play before the next one begins. */
export type Play = Readonly<{
  role: Role
  /** A group, a host, a pattern such as `web:!web-1`, or `controller`; `all` by default. */
  on: string
  /** A group, host or pattern to exclude from `on`. If no hosts remain, the play does nothing. */
  except: string | undefined
  /**
   * The hosts that change at a time: `true` for one, `2`, `'25%'`, `[1, '25%']`, or `false` for all. A cluster always takes
   * one. Default: `[1, '25%']` for the hosts on which a service of the play runs, after all others.
   */
  serial: Serial | undefined
  /**
   * The cluster that the play's hosts form. It has a gate, and servers are disrupted only while the quorum allows it.
   */
  cluster: ClusterRole | undefined
  /** For a play on `controller`: whether the play applies to this cluster. Default: always. */
  where: (cluster: Cluster) => boolean
  /** True: the play opens the public ports of roles. It is selected together with any role that has such ports. */
  guards: boolean
  /** How long the checks must keep passing after each batch, such as `'30s'`. Default: they must pass once. */
  watch?: `${number}s`
  /** @internal Plays that follow each other with the same value share a turn: a batch goes through all of them. */
  turn?: symbol
  /** @internal The tags of an imported play. Each selects it, as the name of its role does. */
  tags?: readonly string[]
  /** @internal True: the data of a host with a slot needs the role, so no run removes it there. */
  servesData?: boolean
  /** @internal True: a run moves it before the first play of the project's own roles. */
  precedesOwn?: boolean
  /** @internal True: it ends a run while the volumes of jobs lack their data. A command that restores them leaves it out. */
  awaitsVolumes?: boolean
  /** Roles whose gates must be open before this play starts. */
  needs: readonly string[]
  /**
   * If the play begins with new packages, a host installs them together with those of this earlier role. That saves a
   * run of apt. Their services may then start before the plays in between.
   */
  packagesWith?: Role
  /** True: `teardown` keeps the role, because people need it to log in. */
  permanent?: boolean
}>

/** The options of `play`. */
export type PlayOptions = Partial<
  Pick<
    Play,
    'on' | 'except' | 'serial' | 'watch' | 'cluster' | 'where' | 'guards' | 'needs' | 'packagesWith' | 'permanent'
  >
>

/** Declares a play: `play(docker)`, `play(consul, { on: 'servers', cluster: consulCluster })`. */
export function play(role: Role, options?: PlayOptions): Play
/** Declares a play for each role. A batch goes through all of them in one turn: `...play([php, nginx], { serial: true })`. */
export function play(roles: readonly Role[], options?: Omit<PlayOptions, 'cluster'>): readonly Play[]
export function play(roles: Role | readonly Role[], options: PlayOptions = {}): Play | readonly Play[] {
  if (!Array.isArray(roles)) return playOf(roles as Role, options)
  if (options.cluster !== undefined)
    throw new DeclarationError('a play of a cluster has one role', {
      at: callSite(),
      hint: 'give each role its own play',
    })
  const turn = Symbol('turn')
  return roles.map((role) => playOf(role, { ...options, turn }))
}

const playOf = (role: Role, options: Partial<Play>): Play => {
  if (Object.hasOwn(Object(role), 'role'))
    throw new DeclarationError('play() takes a role, and this is a play already', {
      at: callSite(),
      hint: 'list it as it is',
    })
  checkOptions<Partial<Play>>(`play ${role?.name}`, options, {
    // a play that changes another one may pass that play as its options
    role: 'any',
    on: 'text',
    except: 'text',
    serial: 'any',
    watch: 'seconds',
    turn: 'any',
    tags: 'list',
    cluster: 'any',
    where: 'function',
    guards: 'flag',
    needs: 'list',
    packagesWith: 'any',
    permanent: 'flag',
    servesData: 'flag',
    precedesOwn: 'flag',
    awaitsVolumes: 'flag',
  })
  checkSerial(`play ${role?.name}`, options.serial)
  return Object.freeze({
    on: 'all',
    except: undefined,
    serial: undefined,
    cluster: undefined,
    where: () => true,
    guards: false,
    needs: [],
    ...options,
    role,
  })
}

/** The plays in the order of a run. */
export const inRunOrder = (plays: readonly Play[]): readonly Play[] => {
  const first = plays.findIndex(({ role }) => !isBuiltIn(role))
  if (first < 0) return plays
  const { early = [], rest = [] } = Object.groupBy(plays.slice(first), (play) => (play.precedesOwn ? 'early' : 'rest'))
  return [...plays.slice(0, first), ...early, ...rest]
}

/** A play's hosts, in inventory order. */
export const hostsOfPlay = ({ on, except }: Play, inventory: Searched): readonly Host[] => {
  const left = new Set(except === undefined ? [] : hostsNamed(except, inventory))
  return hostsNamed(on, inventory).filter((host) => !left.has(host) && !isUnnamedIn([on], host))
}

const indexes = new WeakMap<readonly Host[], ReadonlyMap<string, readonly Host[]>>()

const byName = (hosts: readonly Host[]) => {
  const index = indexes.get(hosts) ?? Map.groupBy(hosts, ({ name }) => name)
  indexes.set(hosts, index)
  return index
}

/** The plays that include a host. */
export const playsOfHost = (plays: readonly Play[], host: Host, inventory: Searched): readonly Play[] => {
  const isIt = (one: Host) => one.name === host.name && isController(one) === isController(host)
  const alone = { hosts: byName(inventory.hosts).get(host.name)?.filter(isIt) ?? [] }
  // an index in a pattern counts among all hosts
  const isPlain = ({ on, except = on }: Play) => isName(on) && isName(except)
  return plays.filter((play) => hostsOfPlay(play, isPlain(play) ? alone : inventory).some(isIt))
}

/** Resolves a name in a play: a group, a host, a pattern, `all` or `controller`. */
export const hostsNamed = (on: string, inventory: Searched): readonly Host[] => {
  if (on === CONTROLLER) return [controllerHost]
  // an empty pattern would select all hosts
  if (!isName(on)) return /[^\s,:]/.test(on) ? hostsMatching([on], inventory) : []
  return inventory.hosts.filter(({ name, groups }) => on === 'all' || name === on || groups.includes(on))
}

/** What the roles of all these plays, selected or not, declare about a host. */
export const declaredIn = (plays: readonly Play[], inventory: Searched & Readonly<{ cluster: Cluster }>) => {
  const gathered =
    <T>(part: (role: Role) => (input: Parameters<Role['ports']>[0]) => T | readonly T[]) =>
    (host: Host): readonly T[] =>
      [...new Set(playsOfHost(plays, host, inventory).map(({ role }) => role))].flatMap((role) =>
        part(role)({ host: lenientHost(host), cluster: inventory.cluster, vars: ownVarsOf(role, host) }),
      )
  return { portsOf: gathered<Port>(({ ports }) => ports), usesOf: gathered<Uses>(({ uses }) => uses) }
}

/** The secrets of these plays' roles, with those that the vars of their hosts name. */
export const secretsOfPlays = (plays: readonly Play[], inventory: Searched): readonly NamesSecrets[] =>
  plays.flatMap((play) => [
    play.role,
    ...hostsOfPlay(play, inventory).flatMap(
      (host) => ifAvailable(() => secretsWith(play.role, ownVarsOf(play.role, host))) ?? [],
    ),
  ])

/** A playbook without a type check may list other things. @throws DeclarationError */
export const checkPlays = (plays: readonly Play[]): void => {
  const index = plays.findIndex((item) => item?.role === undefined)
  if (index < 0) return
  const item: unknown = plays[index]
  const { name } = Object(item)
  if (typeof name === 'string' && 'resources' in Object(item))
    throw new DeclarationError(`plays has the role ${name} in place of a play`, { hint: `write play(${name})` })
  throw new DeclarationError(`item ${index + 1} of plays is ${Array.isArray(item) ? 'a list' : 'not a play'}`, {
    hint: Array.isArray(item) ? 'put ... before it' : 'write play(ROLE) for each role',
  })
}
