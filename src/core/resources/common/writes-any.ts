import { type Follows, type Resource, writtenBy } from '../../declare/resource.ts'
import { writingAround } from '../../declare/search-keys.ts'

/** Whether a resource writes one of these paths or something below it, or fills a directory above it. */
export const writesAny = (resource: Resource, paths: readonly string[]): boolean =>
  writtenBy(resource).some(
    ({ path: written, becomes }) =>
      becomes !== 'as it is' &&
      paths.some((path) => {
        const isAbove = written.endsWith('/')
          ? path.startsWith(written)
          : becomes !== 'a directory' && path.startsWith(`${written}/`)
        return isAbove || `${written}/`.startsWith(`${path}/`)
      }),
  )

/** Whether `writesAny` is true for an earlier change. */
export const followsWriteOf = (paths: readonly string[], follows: Follows | undefined): boolean =>
  follows?.((earlier) => writesAny(earlier, paths), paths.flatMap(writingAround)) ?? false
