import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The directory of a cluster's known hosts, facts and records. The first cluster uses `root` itself. */
export const clusterDir = (root: string, cluster: string | undefined): string => {
  const owner = ownerOf(root)
  return cluster === undefined || owner === undefined || owner === cluster ? root : join(root, 'clusters', cluster)
}

/** From now on the directory is this cluster's, unless it is another one's already. */
export const claimDir = (dir: string, cluster: string): void => {
  try {
    mkdirSync(dir, { recursive: true, mode: 0o700 })
    writeFileSync(join(dir, OWNER), `${cluster}\n`, { flag: 'wx' })
  } catch {
    // a cluster owns it already, or it is not writable, which the next write reports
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
