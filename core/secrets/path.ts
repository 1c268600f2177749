import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { CaravanError } from '../errors.ts'
import type { Store } from './store.ts'

/** `secrets.age` for the first cluster in a directory, and `secrets-CLUSTER.age` for further clusters. */
export const secretsPath = (dir: string, cluster: string | undefined): string => {
  const plain = join(dir, 'secrets.age')
  return cluster !== undefined && existsSync(namedBeside(plain, cluster)) ? namedBeside(plain, cluster) : plain
}

export const namedBeside = (file: string, cluster: string): string => join(dirname(file), `secrets-${cluster}.age`)

/** @throws CaravanError for the secrets of another cluster. */
export const refuseForeign = (file: string, { cluster: owner }: Store, cluster: string | undefined): void => {
  if (!isForeign({ cluster: owner }, cluster)) return
  throw new CaravanError(`${file} has the secrets of the cluster ${owner}, and the inventory is that of ${cluster}`, {
    hint: `where ${owner} is its old name: npx caravan secrets edit`,
  })
}

/** Whether the secrets belong to another cluster. False if either name is unknown. */
export const isForeign = ({ cluster: owner }: Pick<Store, 'cluster'>, cluster: string | undefined): boolean =>
  owner !== undefined && cluster !== undefined && owner !== cluster
