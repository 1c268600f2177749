/** Decides whether this checkout has seen the code of an earlier run. */

import { type Git, linesOf } from '../../local/git.ts'
import { changedLines, digestOf, linesSince, marksOf, type Origin, PATCH } from '../checkout.ts'
import type { Checkout } from '../host-record.ts'

/** The part of an earlier run's code that this checkout lacks. */
export type Unseen = 'commit' | 'edits'

export const unseenOf = async (theirs: Checkout, origin: Origin): Promise<Unseen | undefined> => {
  const { git, checkout: ours } = origin
  if (ours === undefined) return undefined
  const isOwnClone = ours.clone === theirs.clone
  const isKnown = await hasCommit(git, theirs.commit)
  if (!isKnown && (await isShallow(git))) {
    await git('fetch', '--quiet', '--unshallow', '--no-tags')
    // without a history, only the times can tell which commit is the older one
    if (await isShallow(git)) return ours.committed < theirs.committed ? 'commit' : undefined
  }
  if (isKnown || (await hasCommit(git, theirs.commit)))
    return isOwnClone || (await hasMarks(origin, theirs.commit, theirs.edits)) ? undefined : 'edits'
  if (isOwnClone && (await wasRewritten(git, theirs.commit))) return undefined
  return (await hasSameContent(origin, theirs)) ? undefined : 'commit'
}

const isAncestor = async (git: Git, older: string, newer: string): Promise<boolean> =>
  (await git('merge-base', '--is-ancestor', older, newer)) !== undefined

const hasCommit = (git: Git, commit: string): Promise<boolean> => isAncestor(git, commit, 'HEAD')

const isShallow = async (git: Git): Promise<boolean> => (await git('rev-parse', '--is-shallow-repository')) === 'true'

/** Whether this clone has amended or rebased the commit: no branch or tag has it, and the checkout is not just older. */
const wasRewritten = async (git: Git, commit: string): Promise<boolean> =>
  (await git('for-each-ref', '--count=1', '--contains', commit)) === '' && !(await isAncestor(git, 'HEAD', commit))

/** Whether the commits and edits after `start` have changed each of the marked lines. */
const hasMarks = async ({ git, root }: Origin, start: string, marks: readonly string[]): Promise<boolean> => {
  if (marks.length === 0) return true
  const lines = await Promise.all([
    changedLines(git, 'log', '--format=', ...PATCH, `${start}..HEAD`),
    linesSince(git, root, start),
  ])
  const own = new Set(await marksOf(git, start, lines.flat()))
  return marks.every((mark) => own.has(mark))
}

/** Whether their branch has arrived here under other ids, as after a squash or a rebase. */
const hasSameContent = async (origin: Origin, { base, branch, content, edits }: Checkout): Promise<boolean> => {
  const shared = ['--ignore-missing', 'HEAD', '--not', base, ...(branch?.commits ?? [])]
  const trees = linesOf(await origin.git('log', '--format=%T', ...shared))
  const hasBase = await hasCommit(origin.git, base)
  if (hasBase && edits.length === 0 && trees.some((tree) => digestOf(tree) === content)) return true
  if (!hasBase || branch === undefined) return false
  // an older state of their own branch may have all its lines, and more that they have since removed
  const ours = new Set(linesOf(await origin.git('rev-list', `${base}..HEAD`)))
  return !branch.commits.some((commit) => ours.has(commit)) && hasMarks(origin, base, branch.marks)
}
