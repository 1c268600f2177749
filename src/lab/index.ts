/** The lab: three (up to ten) machines on this computer that mimic Hetzner's as closely as Linux allows. */
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { didYouMean } from '../core/text/nearest.ts'
import { bringUp, describe, everyNode, existing, type Lab, type LabNode, shown } from './bring-up.ts'
import { DEFAULT_NODES, labDir, labNodes, labPath, MAX_NODES, type Node } from './config.ts'
import { LabError } from './errors.ts'
import type { Drops } from './firewall.ts'
import { hostsIn, inventoryPath, writeInventoryFrom } from './inventory.ts'
import { type KeyPair, takeHostKey } from './keys.ts'
import { locked } from './lock.ts'
import { answers, isOn, pullPlug, reboot, scrap, turnOff, turnOn, waitUntilReady } from './machine.ts'
import { forgetBrought } from './mirror/brought.ts'
import { WRITER } from './mirror/registry.ts'
import { daemonPid, stopDaemon } from './processes.ts'
import { routerDown, routerDrops, routerExists, routerOwner } from './router.ts'
import { writeKnownHosts } from './ssh.ts'
import { prepare } from './surroundings.ts'
import { systemNamed } from './systems.ts'

export type { Lab, LabNode } from './bring-up.ts'
export { labDir } from './config.ts'

const DAEMONS = ['apt-proxy', 'mirror', 'registry', 'authority', 'dnsmasq'] as const

export type LabOptions = Readonly<{
  /** The number of machines, 1 to 10. Default: the existing number, or 3. */
  nodes?: number
  /** The system for new disks, such as `trixie`. Default: Debian 12. Existing disks are unchanged. */
  system?: string
  /** A project inventory whose hosts, groups and vars the machines use. Default: the lab's own. */
  inventory?: string | undefined
  /** A directory with the user's own archives and images. */
  programs?: string
  /** True: new machines get foreign software, like hosts that were used before. */
  livedIn?: boolean
  /** True: a stopped machine stays off while the rest of the lab runs. */
  leaveOff?: boolean | undefined
  /** Receives a progress line for each slow step. */
  log: (line: string) => void
}>

/** Boots the lab unless it is up. Starts stopped machines. @throws LabError */
export const labUp = async ({ inventory, ...options }: LabOptions): Promise<Lab> => {
  if (inventory === undefined) return up(options)
  // An inventory in the lab's directory, such as the set-up's, already names the machines.
  if (dirname(resolve(inventory)) === labDir()) return { ...(await up(options)), inventory: resolve(inventory) }
  const nodes = await hostsIn(inventory)
  const lab = await up({ ...options, nodes })
  return { ...lab, inventory: await writeInventoryFrom(inventory, labNodes(nodes)) }
}

const up = async ({ nodes, system, programs, livedIn, leaveOff = false, log }: LabOptions): Promise<Lab> => {
  const wanted = labNodes(count(nodes))
  const chosen = systemNamed(system)
  if ((system || livedIn) && existing().length >= wanted.length)
    throw new LabError('lab: every machine has its disk already, with the system that is on it', {
      hint: `npx caravan lab reset${system ? ` --system ${system}` : ''}${livedIn ? ' --lived-in' : ''}`,
    })
  if (!programs && (await isHealthy(wanted, leaveOff))) return describe(wanted)
  return bringUp(wanted, [], { system: chosen, programs, livedIn, log })
}

/** Gives new disks to the named machines, or to all. Their keys are kept. */
export const labReset = async ({
  names,
  nodes,
  system,
  programs,
  livedIn,
  log,
}: LabOptions & Readonly<{ names?: readonly string[] }>): Promise<Lab> => {
  const wanted = labNodes(count(nodes))
  const scrapped = names?.map(nodeNamed) ?? everyNode
  const chosen = systemNamed(system)
  // the mirror's sources may have changed
  await rm(labPath('versions.lock'), { force: true })
  return bringUp(wanted, scrapped, { system: chosen, programs, livedIn, log })
}

/** Stops the lab and deletes the machines' disks. Keeps keys and inventory. @throws LabError */
export const labDown = async (): Promise<void> => {
  const owner = routerOwner()
  if (owner && owner !== labDir())
    throw new LabError(`lab: the one that is up belongs to ${owner}`, { hint: 'end it there' })
  await locked(async () => {
    await Promise.all(everyNode.map(scrap))
    await Promise.all([...DAEMONS, WRITER].map((name) => stopDaemon(name)))
    await routerDown()
    await forgetBrought()
  })
}

/** Shuts a machine down cleanly. Keeps its disk. */
export const labStop = (name: string): Promise<void> => locked(() => turnOff(nodeNamed(name)))

/** Cuts a machine's power, without a shutdown or leaving the cluster. Keeps its disk. */
export const labKill = (name: string): Promise<void> => locked(() => pullPlug(nodeNamed(name)))

/** Turns a machine on again and waits until it has booted. */
export const labStart = (name: string): Promise<void> => {
  const node = nodeNamed(name)
  return locked(async () => {
    await turnOn(node, await prepare(systemNamed(), () => {}))
    await waitUntilReady(node)
  })
}

/** Reboots machines, all at once, and waits until they are back. */
export const labReboot = (...names: readonly string[]): Promise<void> =>
  locked(async () => {
    await Promise.all(names.map(nodeNamed).map(reboot))
  })

/** Adds a machine with this host key and these public keys for root. Does nothing if it is already running. */
export const labCreate = (
  name: string,
  keys: readonly string[],
  hostKey?: KeyPair,
  { system, userData = '' }: Readonly<{ system?: string; userData?: string }> = {},
): Promise<void> =>
  locked(async () => {
    const node = everyNode.find((one) => one.name === name)
    if (node === undefined) throw new LabError(`lab: there can be no machine "${name}"`)
    if (isOn(node)) return
    await scrap(node)
    if (hostKey !== undefined) await takeHostKey(node, hostKey)
    await writeKnownHosts([...existing(), node])
    await turnOn(node, await prepare(systemNamed(system), () => {}), { keys, userData })
    await waitUntilReady(node)
  })

export const labRemove = (name: string): Promise<void> => locked(() => scrap(nodeNamed(name)))

/** `silent`: the machine is booting, or its sshd does not respond. */
export type NodeStatus = LabNode & Readonly<{ state: 'up' | 'silent' | 'off' }>

/** The existing machines. Empty if the lab is down. */
export const labStatus = (): Promise<readonly NodeStatus[]> =>
  Promise.all(
    existing().map(async (node) => {
      const state = !isOn(node) ? 'off' : (await answers(node, 1000)) ? 'up' : 'silent'
      return { ...shown(node), state } as const
    }),
  )

/** Packets that the router dropped since the lab started. A healthy lab has no `unicast` drops. */
export const labDrops = async (): Promise<Drops> => {
  if (!routerExists()) throw isDown()
  return routerDrops()
}

/** @throws LabError that suggests the closest name */
export const nodeNamed = (name: string): Node => {
  const nodes = existing()
  const node = nodes.find((node) => node.name === name)
  if (node) return node
  const names = nodes.map(({ name }) => name)
  throw names.length > 0 ? new LabError(`lab: no machine "${name}"${didYouMean(name, names)}`) : isDown()
}

const isDown = (): LabError => new LabError('lab: it is down', { hint: 'npx caravan lab up' })

/** Starts no process, because every test and every --lab run calls it. */
const isHealthy = async (nodes: readonly Node[], leaveOff: boolean): Promise<boolean> => {
  if (routerOwner() !== labDir() || !DAEMONS.every(daemonPid)) return false
  if (existing().length !== nodes.length || !existsSync(inventoryPath())) return false
  if (leaveOff) return true
  return nodes.every(isOn) && (await Promise.all(nodes.map((node) => answers(node, 1000)))).every(Boolean)
}

const count = (nodes: number | undefined): number => {
  const wanted = nodes ?? (existing().length || DEFAULT_NODES)
  if (Number.isInteger(wanted) && wanted >= 1 && wanted <= MAX_NODES) return wanted
  throw new LabError(`lab: --nodes must be a whole number from 1 to ${MAX_NODES}`)
}
