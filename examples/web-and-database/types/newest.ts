import { defineResource, quote } from 'caravan'

type Want = Readonly<{ keep: number; current: string }>

// `current` is left out, so the plan is the same before and after that release is checked out.
const older = (directory: string, { keep, current }: Want): string =>
  `cd ${quote(directory)} 2>/dev/null || exit 0
ls -t | { grep -vxF -- ${quote(current)} || :; } | tail -n +${keep}`

/** Keeps the current release, and the newest others up to `keep` in all. */
export const newest = defineResource<Want, string>({
  name: 'newest',
  user: 'deploy',
  probe: older,
  parse: (output) => output.trim().replaceAll('\n', ', '),
  diff: (_, old) => (old === '' ? [] : [{ property: 'releases', from: old, to: 'deleted' }]),
  apply: (directory, want) => `${older(directory, want)} | xargs -r -d '\\n' rm -rf --`,
})
