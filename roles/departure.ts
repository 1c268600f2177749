// Plays that remove a host from the clusters, for replace.mjs, remove.mjs and rename.mjs.
import { type Host, type Play, play } from '../core/index.ts'
import { failedInConsul, namelessConsul, removedFromConsul, withoutConsul } from './consul/departure.ts'
import { allCopies, sparedByCrate } from './crate/departure.ts'
import { nomadCluster } from './nomad/cluster.ts'
import {
  clearedFromNomad,
  drainedNode,
  failedInNomad,
  namelessNomad,
  removedFromNomad,
  withoutNomad,
  withoutTasks,
} from './nomad/departure.ts'

const others = (host: Host): Partial<Play> => ({ on: 'servers', except: host.name })

/** Waits until the servers notice that a host's agents have stopped, then removes the host. */
const forgotten = (host: Host, { keepsNode = false, comesBack = false } = {}): readonly Play[] => [
  play(failedInNomad(host), others(host)),
  play(failedInConsul(host), others(host)),
  play(removedFromNomad(host, { keepsNode }), others(host)),
  play(removedFromConsul(host, { comesBack }), others(host)),
]

/** A new machine replaces one that is gone. */
export const replaced = (host: Host): readonly Play[] => forgotten(host, { comesBack: true })

/** Runs after the new machine has joined. */
export const whole = [play(allCopies, { on: 'servers', needs: ['nomad'] })]

/** Runs before a whole cluster is removed from its hosts. */
export const tasksEnded = [play(withoutTasks)]

/** A host leaves permanently. */
export const removed = (host: Host): readonly Play[] => [
  play(sparedByCrate(host)),
  play(drainedNode(host), others(host)),
  play(withoutNomad, { on: host.name }),
  play(withoutConsul, { on: host.name }),
  ...forgotten(host),
]

/** A host leaves under its old name, to come back under a new one. */
export const renamed = (host: Host): readonly Play[] => [
  play(namelessNomad, { on: host.name }),
  play(namelessConsul, { on: host.name }),
  ...forgotten(host, { keepsNode: true }),
  play(clearedFromNomad(host), { ...others(host), cluster: nomadCluster }),
]
