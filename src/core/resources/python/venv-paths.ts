/** The paths of the host from which a venv installs. */

import type { Resource } from '../../declare/resource.ts'
import { cachedFor } from '../../local/cached.ts'
import type { Read } from '../common/reads.ts'
import type { VenvWant } from './venv-script.ts'

/** The path in a line such as `-e /srv/shop[print]` or `shop @ file:///srv/shop`. */
const pathIn = (line: string): string | undefined =>
  /^(?:-[\w-]+[\s=]*|[^@/]+@\s*)?(?:file:\/\/)?(\/[^[;#]*)/.exec(line)?.[1]?.trimEnd()

export const readsOf = ({ requirements, packages, pipArguments = [], python = '', owner }: VenvWant): readonly Read[] =>
  [...requirements, ...[...packages, ...pipArguments, python].flatMap((line) => pathIn(line) ?? [])].map((path) => ({
    path,
    reader: owner,
  }))

export const exclusiveTreesIn = cachedFor((resources: readonly Resource[]): readonly string[] =>
  resources.flatMap(({ type, id, want }) => (type.name === 'tree' && want.exclusive ? id : [])),
)
