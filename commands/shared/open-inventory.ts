import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Host } from '../../core/declare/host.ts'
import { clusterNameIn } from '../../core/inventory/cluster-name.ts'
import { type Inventory, type InventoryOptions, readInventory } from '../../core/inventory/read.ts'
import { isAnsible } from '../../core/inventory/source.ts'
import { withHome } from '../../core/local/directories.ts'
import { quote } from '../../core/local/quote.ts'
import { secretsPath } from '../../core/secrets/path.ts'
import type { CommonOptions } from '../../core/terminal/cli.ts'
import { count } from '../../core/text/layout.ts'
import { hostsAtHetzner } from './hetzner-hosts.ts'

export type InventoryPaths = Readonly<{
  inventory: string
  dir: string
  /** An inventory of Ansible, for whose hosts the machines of `inventory` stand in. */
  standsFor?: string
}>

export type OpenedInventory = Readonly<{
  inventory: Inventory
  warnings: readonly Readonly<{ message: string; hint?: string }>[]
}>

type Given = Pick<CommonOptions, 'verbose' | 'extraVars' | 'remoteUser' | 'privateKey' | 'askBecomePass'>

export const loadAnsible = () => import('../../core/inventory/ansible/index.ts')

/** Reads an inventory of either format, with the flags that change it. @throws InventoryError */
export const openInventory = async (
  paths: InventoryPaths,
  known: InventoryOptions,
  flags: Given,
): Promise<OpenedInventory> => {
  const { inventory: file, dir, standsFor } = paths
  const identityFile = flags.privateKey && resolve(withHome(flags.privateKey))
  const login = { ...(flags.remoteUser && { user: flags.remoteUser }), ...(identityFile && { identityFile }) }
  if (standsFor !== undefined || isAnsible(file)) return openAnsible(paths, { ...known, ...login }, flags)
  const { hosts: found, warning } = await hostsAtHetzner(file, dir)
  const read = (options: InventoryOptions): Inventory => {
    const inventory = readInventory(file, { ...options, found })
    const withLogin = (host: Host): Host => ({ ...host, ssh: { ...host.ssh, ...login } })
    return Object.keys(login).length === 0 ? inventory : { ...inventory, hosts: inventory.hosts.map(withLogin) }
  }
  const { inventory, warnings } =
    flags.extraVars === undefined
      ? { inventory: read(known), warnings: [] }
      : (await loadAnsible()).withExtraVars(flags.extraVars, known, read)
  return { inventory, warnings: [warning ?? [], warnings].flat().map((message) => ({ message })) }
}

const openAnsible = async (
  { inventory: file, standsFor }: InventoryPaths,
  known: InventoryOptions,
  { extraVars, askBecomePass, verbose }: Given,
): Promise<OpenedInventory> => {
  const lab = standsFor === undefined ? undefined : readInventory(file, { roles: [], roleNames: known.roleNames })
  const options = { ...known, extraVars, asksSudo: askBecomePass, lab }
  const { inventory, warnings, ignored, vaults } = (await loadAnsible()).readAnsible(standsFor ?? file, options)
  // once there are secrets, the vaults were probably imported
  const isUnimported = known.roles.length > 0 && !existsSync(secretsPath(inventory.home ?? '', inventory.cluster.name))
  const unread = (verbose || isUnimported ? vaults : []).map((path) => ({
    message: `${path} is encrypted, so its vars are not read`,
    hint: `npx caravan secrets import ${quote(path)}`,
  }))
  const others =
    verbose && ignored.length > 0
      ? [`ignored ${count(ignored.length, 'var')} that no role here has: ${ignored.join(', ')}`]
      : []
  return { inventory, warnings: [...[...warnings, ...others].map((message) => ({ message })), ...unread] }
}

/** The cluster's name, which a var of an Ansible inventory may set. Undefined: the inventory is unreadable. */
export const clusterNameOf = async (file: string): Promise<string | undefined> =>
  isAnsible(file)
    ? (await loadAnsible()).readAnsible(file, { roles: [], roleNames: [] }).inventory.cluster.name
    : clusterNameIn(file)
