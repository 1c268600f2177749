import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The directory of a cluster's known hosts, facts and records. The first cluster uses `root` itself. */
export const clusterDir = (root: string, cluster: string | undefined): string => {
  const owner = ownerOf(root)
  return cluster === undefined || owner === undefined || owner === cluster ? root : join(root, 'clusters', cluster)
}

/** Assigns the directory to this cluster, unless another cluster owns it. */
export const claimDir = (dir: string, cluster: string): void => {
  try {
    mkdirSync(dir, { recursive: true, mode: 0o700 })
    writeFileSync(join(dir, OWNER), `${cluster}\n`, { flag: 'wx' })
  } catch {
    // already owned, or not writable (the next write reports that)
  }
}

const OWNER = 'cluster'

const ownerOf = (dir: string): string | undefined => {
  try {
    return readFileSync(join(dir, OWNER), 'utf8').trim()
  } catch {
    return undefined
  }
}
