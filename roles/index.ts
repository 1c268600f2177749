// `caravan/roles`: the plays of each product. playbooks/plays.mjs puts them in order.
import { type Play, play } from '../core/index.ts'
import { plays as backupPlays } from './backup/index.ts'
import { plays as cniPlays } from './cni/index.ts'
import { plays as consulPlays } from './consul/index.ts'
import { plays as coredns } from './coredns/index.ts'
import { plays as dockerPlays } from './docker/index.ts'
import { plays as netplan } from './netplan/index.ts'
import { plays as nomadPlays } from './nomad/index.ts'
import { plays as resolved } from './resolved/index.ts'

export { plays as base } from './base/index.ts'
export { plays as crate } from './crate/index.ts'
export { plays as firewall } from './firewall/index.ts'
export { plays as haproxy } from './haproxy/index.ts'
export { plays as jobs } from './jobs/index.ts'
export { plays as logs } from './logs/index.ts'
export { plays as monitoring } from './monitoring/index.ts'
export { plays as people } from './people/index.ts'
export { plays as ssh } from './ssh/index.ts'
export { plays as storage } from './storage/index.ts'
export { plays as updates } from './updates/index.ts'

/** At a first boot, these plays fill the wait that follows another play. See docs/decisions/0009. */
const after = (awaited: Play | undefined, plays: readonly Play[]): readonly Play[] =>
  plays.map((one) => play(one.role, { ...one, ...(awaited && { atFirstBootAfter: awaited.role }) }))

export const consul = consulPlays.cluster
export const nomad = { servers: nomadPlays.servers, nodes: nomadPlays.nodes }
export const backup = [...backupPlays.volumes, ...backupPlays.servers]

export const docker = after(consul[0], dockerPlays)
export const cni = after(consul[0], cniPlays)
export const dns = after(nomad.servers.at(-1), [...coredns, ...resolved, ...netplan])

/** Takes the cluster's secrets off hosts that left the group `servers`. */
export const formerServers = [consulPlays, nomadPlays, backupPlays].flatMap((plays) => plays.formerServers)
