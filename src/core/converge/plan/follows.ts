/** Searches among the changes before a resource. */
import { join } from 'node:path/posix'
import { type Follows, type Resource, writtenBy } from '../../declare/resource.ts'
import { directoriesAbove, keysOf, RUNNING_PROGRAM, runsProgram, writingAt } from '../../declare/search-keys.ts'
import { followsWriteIn, inputDirectoriesOf } from '../../declare/stamps.ts'
import { lookupBy } from '../../local/lookup.ts'

type Work = Readonly<{ kind?: string; resource: Resource }>

export const entriesIn = lookupBy<Work>(({ resource }) => keysOf(resource))

/** Searches the changes of a plan, which may still grow. */
export const followsIn =
  (planned: readonly Work[]): Follows =>
  (test, keys) => {
    const passes = ({ kind, resource }: Work) => kind !== 'wait' && test(resource)
    return keys === undefined ? planned.some(passes) : entriesIn(planned).some(keys, passes)
  }

/** Like `followsWriteIn`, and also true for a tree around it and for a program. */
const mayFollowWriteIn = (directory: string, follows: Follows): boolean =>
  followsWriteIn([directory], follows) ||
  follows(
    (earlier) => runsProgram(earlier) || writtenBy(earlier).some(({ path }) => directory.startsWith(join(path, '/'))),
    [RUNNING_PROGRAM, ...directoriesAbove(directory).map(writingAt)],
  )

/** Whether an earlier change in any play may outdate a resource that is up to date. */
export const isOutdatedAfter = (resource: Resource, follows: Follows): boolean =>
  inputDirectoriesOf(resource).some((directory) => mayFollowWriteIn(directory, follows)) ||
  (resource.type.order?.isOutdated?.(resource.want, follows) ?? false)
