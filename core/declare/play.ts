import type { ClusterRole } from './cluster.ts'
import { type Cluster, CONTROLLER, controllerHost, type Host } from './host.ts'
import type { Port } from './ports.ts'
import { ownVarsOf, type Role } from './role.ts'

/** A role on a set of hosts. All hosts finish a play before the next one begins. */
export type Play = Readonly<{
  role: Role
  /** A group or host of the inventory, or `controller`; `all` by default. */
  on: string
  /** A group or host that is left out of `on`; a play that is left without hosts by it has nothing to do. */
  except: string | undefined
  /** Changes hosts one at a time where a program may end. An established cluster always does. */
  serial: boolean
  /** The cluster that the hosts of the play form; it has a gate, and its servers are disrupted only while the quorum allows it. */
  cluster: ClusterRole | undefined
  /** Of a play on `controller`: whether this cluster has it. Default: it does. */
  where: (cluster: Cluster) => boolean
  /** True: it lets others reach the public ports of roles. It is selected together with each role that has some. */
  guards: boolean
  /** Roles whose failed gate keeps this play from beginning. */
  needs: readonly string[]
  /** True: `teardown` leaves it, because people log in with it. */
  permanent?: boolean
}>

/** What may be said of a play. */
export type PlayOptions = Partial<
  Pick<Play, 'on' | 'except' | 'serial' | 'cluster' | 'where' | 'guards' | 'needs' | 'permanent'>
>

/** Declares a play: `play(docker)`, `play(consul, { on: 'servers', cluster: consulCluster })`. */
export const play = (role: Role, options: PlayOptions = {}): Play =>
  Object.freeze({
    on: 'all',
    except: undefined,
    serial: false,
    cluster: undefined,
    where: () => true,
    guards: false,
    needs: [],
    ...options,
    role,
  })

type WithHosts = Readonly<{ hosts: readonly Host[] }>

/** The hosts that a play is for, in inventory order. */
export const hostsOfPlay = ({ on, except }: Play, inventory: WithHosts): readonly Host[] => {
  const left = except === undefined ? [] : hostsNamed(except, inventory)
  return hostsNamed(on, inventory).filter((host) => !left.includes(host))
}

/** The plays that include a host. The inventory is searched once, and not for each play. */
export const playsOfHost = (plays: readonly Play[], host: Host, inventory: WithHosts): readonly Play[] => {
  const isIt = ({ name }: Host) => name === host.name
  const hosts = inventory.hosts.filter(isIt)
  return plays.filter((play) => hostsOfPlay(play, { hosts }).some(isIt))
}

/** The hosts that a name stands for in a play: those of a group, one host, all, or this computer. */
export const hostsNamed = (on: string, { hosts }: WithHosts): readonly Host[] =>
  on === CONTROLLER
    ? [controllerHost]
    : hosts.filter(({ name, groups }) => on === 'all' || name === on || groups.includes(on))

/** The ports of a host, from the roles of these plays, whichever of them are selected. */
export const portsIn =
  (plays: readonly Play[], inventory: WithHosts & Readonly<{ cluster: Cluster }>) =>
  (host: Host): readonly Port[] => {
    const own = playsOfHost(plays, host, inventory)
    return [...new Set(own.map(({ role }) => role))].flatMap((role) =>
      role.ports({ host, cluster: inventory.cluster, vars: ownVarsOf(role, host) }),
    )
  }
