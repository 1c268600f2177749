import { extendedValue } from './extends.ts'
import { parsePlacedYaml } from './places.ts'
import { clusterSchema } from './schema.ts'
import { isAnsible, nameByDirectory, textOf } from './source.ts'

/** The cluster's name, for commands that need nothing else from the inventory. Undefined: unreadable. */
export const clusterNameIn = (file: string): string | undefined => {
  try {
    if (isAnsible(file)) return nameByDirectory(file)
    return clusterSchema.parse((parsePlacedYaml(textOf(file), file).value as { cluster?: unknown }).cluster ?? {}).name
  } catch {
    return undefined
  }
}

/** Whether an inventory.yaml has hosts, and none of them has or will get a private address. */
export const isPlainInventory = (file: string): boolean => {
  try {
    const { hosts, hetzner } = extendedValue(file) as {
      hosts: Record<string, { privateIp?: string }>
      hetzner?: unknown
    }
    const all = Object.values(hosts)
    return hetzner === undefined && all.length > 0 && all.every(({ privateIp }) => privateIp === undefined)
  } catch {
    return false
  }
}
