import { join } from 'node:path'
import type { Cluster } from '../../core/declare/host.ts'
import type { Play } from '../../core/declare/play.ts'
import { InventoryError } from '../../core/errors.ts'
import { type Inventory, parseInventory, readInventory } from '../../core/inventory/read.ts'
import type { RoleVars } from '../../core/inventory/vars.ts'
import type { CommonOptions } from '../../core/terminal/cli.ts'
import { parseYaml } from '../../core/text/yaml.ts'
import { type BootLab, findInventory, type InventoryPaths, roleNames } from '../runner.ts'
import type { Texts } from './given-answers.ts'
import { standingWork } from './inventory-file.ts'
import type { KnownMachine } from './known-machine.ts'
import { nearPath } from './near-path.ts'

export type Setup = Readonly<{
  plays: readonly Play[]
  lab: BootLab
}>

/** What the set-up begins with: what an inventory that is there says, or the lab's. */
export type Beginning = Readonly<{
  isLab: boolean
  place: InventoryPaths
  /** Answers that a person may take by Enter. */
  proposed: Texts
  /** What is known of the machines, by their addresses; servers first. */
  known: ReadonlyMap<string, KnownMachine>
  /** Host keys that are trusted already, per address. */
  hostKeys: Map<string, readonly string[]>
  cluster: Cluster | undefined
  versions: Inventory['versions'] | undefined
  /** Where everything is downloaded from; undefined: as by default. */
  downloads: Inventory['downloads'] | undefined
  /** Settings of roles for all hosts. */
  vars: RoleVars
}>

const NOTHING = { proposed: {}, cluster: undefined, versions: undefined, downloads: undefined, vars: {} }

/** With `--lab` the lab's own inventory is what is proposed, and it stays as it is: another one is written beside it. */
export const begin = async ({ lab }: Setup, options: Pick<CommonOptions, 'lab' | 'inventory'>): Promise<Beginning> => {
  const place = await findInventory({ lab }, options)
  const known = { roles: [], roleNames: roleNames() }
  if (options.lab) {
    const own = { dir: place.dir, inventory: join(place.dir, 'setup-inventory.yaml') }
    return {
      isLab: true,
      place: own,
      ...saidBy(readInventory(place.inventory, known), standingWork(place.inventory) ?? ''),
    }
  }
  const text = standingWork(place.inventory)
  try {
    if (text !== undefined)
      return { isLab: false, place, ...saidBy(parseInventory(text, place.inventory, known), text) }
  } catch (error) {
    // an unreadable file proposes nothing, and the set-up reports when it replaces one
    if (!(error instanceof InventoryError)) throw error
  }
  return { isLab: false, place, ...NOTHING, known: new Map(), hostKeys: new Map() }
}

const saidBy = (
  { hosts, groups, cluster, versions, downloads }: Inventory,
  text: string,
): Omit<Beginning, 'place' | 'isLab'> => {
  const { servers = [] } = groups
  const ordered = [...hosts].sort((a, b) => Number(servers.includes(b.name)) - Number(servers.includes(a.name)))
  return {
    proposed: {
      ...proposedLogins(ordered.map(({ address, ssh }) => ({ address, ...ssh }))),
      network: cluster.network,
      servers: String(servers.length),
      set: versions.set,
      expose: cluster.expose,
      management: cluster.management?.join(' ') ?? '',
    },
    known: new Map(ordered.map(({ address, name, privateIp, slot }) => [address, { name, privateIp, slot }])),
    hostKeys: new Map(
      hosts.flatMap(({ address, ssh }) => (ssh.hostKeys.length === 0 ? [] : [[address, ssh.hostKeys]])),
    ),
    cluster,
    versions,
    downloads: downloads.mirror === undefined ? undefined : downloads,
    vars: (parseYaml(text) as { vars?: RoleVars }).vars ?? {},
  }
}

/** Machines as they are proposed, with the user and the key that all of them have. */
const proposedLogins = (
  logins: readonly Readonly<{ address: string; user: string | undefined; identityFile: string | undefined }>[],
): Texts => {
  const common = (what: 'user' | 'identityFile') =>
    logins.every((login) => login[what] === logins[0]?.[what]) ? (logins[0]?.[what] ?? '') : ''
  return {
    hosts: logins.map(({ address }) => address).join(' '),
    user: common('user'),
    identityFile: nearPath(common('identityFile')),
  }
}
