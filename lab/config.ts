/** What the lab is made of: the one place for its addresses, names and directories. */
import { join } from 'node:path'
import { projectRoot } from '../core/local/project.ts'
import { LabError } from './errors.ts'

/** The number of machines that the router is configured for. */
export const MAX_NODES = 10
export const DEFAULT_NODES = 3

/** The lab's number: 1, or CARAVAN_LAB (2 to 9), so that several checkouts can test at once. @throws LabError */
export const labNumber = (said: string | undefined): number => {
  if (said === undefined || said === '') return 1
  if (/^[1-9]$/.test(said)) return Number(said)
  throw new LabError(`lab: CARAVAN_LAB must be a number from 1 to 9, not ${JSON.stringify(said)}`)
}

const number = labNumber(process.env.CARAVAN_LAB)
/** What the lab's namespaces, control groups and machines are named by on this computer. */
export const PREFIX = number === 1 ? 'caravan' : `caravan-${number}`
const publicPrefix = `198.18.${32 + number}`
const privatePrefix = '10.33'

/** The public side. 198.18.0.0/15 is set aside for tests (RFC 2544), so it should be nobody's real network. */
export const PUBLIC = {
  network: `${publicPrefix}.0/24`,
  /** This computer, as the machines see it: the SSH client and the apt proxy. */
  controller: `${publicPrefix}.1`,
  /** The router namespace: upstream DNS, where Hetzner has 185.12.64.1. */
  dns: `${publicPrefix}.2`,
  /** Source: Hetzner hands every Cloud server this gateway, outside of its own /32. */
  gateway: '172.31.1.1',
} as const

/** The private side, as a Hetzner Cloud network: /32 addresses, everything goes through the gateway, MTU 1450. */
export const PRIVATE = { network: `${privatePrefix}.0.0/16`, gateway: `${privatePrefix}.0.1`, mtu: 1450 } as const

export const PROXY_PORT = 3142
/** On the controller's address, beside the apt proxy: release archives, and container images. */
export const MIRROR_PORT = 3143
export const REGISTRY_PORT = 5000
/** Where tests have a store like S3. */
export const STORE_PORT = 9000
/** Where an authority signs certificates. */
export const AUTHORITY_PORT = 14000
/** All that the machines may ask of this computer. */
export const SERVED_PORTS = [PROXY_PORT, MIRROR_PORT, REGISTRY_PORT, STORE_PORT, AUTHORITY_PORT] as const
export const ROUTER = `${PREFIX}-net`
/** The end of the cable to the router in this computer's own namespace. */
export const CONTROLLER_LINK = `caravan${number - 1}`
/** A name of the lab's upstream DNS that stands for "any public name"; it resolves to the router. */
export const PUBLIC_NAME = 'public.example.com'
/** Names that lead to the first three machines, for sites that the cluster serves. */
export const SITES = ['shop.lab', 'site.lab', 'www.lab'] as const

/** One machine of the lab; `slot` counts from 0, names from 1. */
export type Node = Readonly<{
  name: string
  slot: number
  address: string
  privateIp: string
  publicMac: string
  privateMac: string
}>

/** The first `count` machines. Everything about a machine follows from its number. */
export const labNodes = (count: number): readonly Node[] =>
  Array.from({ length: count }, (_, slot) => {
    const hex = (slot + 1).toString(16).padStart(2, '0')
    return Object.freeze({
      name: `node-${slot + 1}`,
      slot,
      address: `${publicPrefix}.${11 + slot}`,
      privateIp: `${privatePrefix}.0.${2 + slot}`,
      publicMac: `96:00:02:63:00:${hex}`,
      privateMac: `86:00:00:52:77:${hex}`,
    })
  })

/** Everything of `--lab`: inventory, keys, the machines' disks, logs, pid files. */
export const labDir = (): string => join(projectRoot, '.caravan', number === 1 ? 'lab' : `lab-${number}`)

export const labPath = (...parts: string[]): string => join(labDir(), ...parts)
