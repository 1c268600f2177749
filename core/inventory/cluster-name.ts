import { readFileSync } from 'node:fs'
import { parseYaml } from '../text/yaml.ts'
import { clusterSchema } from './schema.ts'

/** The cluster's name, for commands that need nothing else from the inventory. Undefined: unreadable. */
export const clusterNameIn = (file: string): string | undefined => {
  try {
    return clusterSchema.parse((parseYaml(readFileSync(file, 'utf8')) as { cluster?: unknown }).cluster ?? {}).name
  } catch {
    return undefined
  }
}

/** Host and group names, even from an invalid inventory. Excludes hosts that are discovered at Hetzner. */
export const namesIn = (file: string): Readonly<{ hosts: readonly string[]; groups: readonly string[] }> => {
  try {
    const { hosts = {}, groups = {} } = parseYaml(readFileSync(file, 'utf8')) as Record<string, object>
    return { hosts: Object.keys(hosts), groups: Object.keys(groups) }
  } catch {
    return { hosts: [], groups: [] }
  }
}
