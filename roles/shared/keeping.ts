import { absent, amended, type Resource } from '../../src/core/index.ts'

/** While this resource is declared, no run removes these files as dropped. It is `unmanaged` without a line of its own. */
export const keeping = (paths: readonly string[], resource: Resource): Resource =>
  amended(resource, { releases: [...(resource.releases ?? []), ...paths.map((path) => absent(path))] })
