/** Validations of a plan that depend on the changes before a resource. */
import { dirname } from 'node:path/posix'
import { ANY_USER, writtenBy } from '../../declare/resource.ts'
import { cachedFor } from '../../local/cached.ts'
import { unseenShell, words } from '../../remote/shell.ts'
import { pathUsers } from '../paths/path-users.ts'
import type { Planned } from './plan.ts'

export type PlanValidation = Readonly<{ planned: Planned; script: string }>

export const rehearsalsOf = async (plan: readonly Planned[], thorough: boolean): Promise<readonly PlanValidation[]> => {
  const changes = plan.filter(({ kind }) => kind !== 'wait')
  const validations: PlanValidation[] = [...unknownAccounts(changes)]
  for (const [index, planned] of changes.entries()) {
    const script = await rehearsalAt(index, changes, thorough)
    if (script !== undefined) validations.push({ planned, script })
  }
  return validations
}

/** Returns undefined without a validator. `onSuccess` runs only after the validator has accepted the change. */
export const rehearsalAt = async (index: number, changes: readonly Planned[], thorough: boolean, onSuccess = '') => {
  const { resource, kind, have, changes: own } = changes[index] as Planned
  const rehearse = kind === 'firm' ? resource.type.guards?.rehearse : undefined
  if (rehearse === undefined) return undefined
  const input = { id: resource.id, want: resource.want, have, changes: own }
  // most need no rehearsal, and staging is slow
  if (rehearse(input, surroundingsOf(index, changes, ''), thorough) === undefined) return undefined
  const staged = await staging(changes.slice(0, index).filter(isStaged))
  const script = rehearse(input, surroundingsOf(index, changes, staged), thorough)
  return `unshare -m ${unseenShell(`set -e\n${script}\n${onSuccess}`)}`
}

/** Most types need none of the lists, which each have the size of the plan. */
const surroundingsOf = (index: number, changes: readonly Planned[], staged: string) => ({
  staged,
  get later() {
    return changes.slice(index + 1).map((work) => work.resource)
  },
  get all() {
    return changes.slice(0, index).map((work) => work.resource)
  },
  get others() {
    const isStagedAt = stagedIn(changes)
    return changes.slice(0, index).filter((_, at) => !isStagedAt[at])
  },
})

export const isStaged = ({ resource, kind }: Planned): boolean => {
  const written = writtenBy(resource)
  return (
    kind === 'firm' &&
    written.length > 0 &&
    written.every(({ path, user }) => user === ANY_USER && path.startsWith('/etc/'))
  )
}

const stagedIn = cachedFor((changes: readonly Planned[]) => changes.map(isStaged))

/** Applies changes to an overlay of /etc. The script ends without a result if one fails, or a link leaves /etc. */
const staging = async (works: readonly Planned[]): Promise<string> => {
  const upload = async () => '/nonexistent'
  const steps = works.map(async ({ resource, have, changes }) => {
    const { type, id, want } = resource
    const directories = writtenBy(resource).map(({ path }) => dirname(path))
    return `! realpath -m -- ${words(directories)} | grep -qvE '^/etc(/|$)' || exit 0
(set -e; umask 022\n${await type.apply({ id, want, have, changes, upload })}\n) >/dev/null 2>&1; [ $? = 0 ] || exit 0`
  })
  return `set +e
${pathUsers()}
room=$(mktemp -d) && (umask 022; mkdir "$room/new" "$room/work") &&
  mount -t overlay overlay -o "lowerdir=/etc,upperdir=$room/new,workdir=$room/work" /etc || exit 0
${(await Promise.all(steps)).join('\n')}
set -e`
}

/** Checks whether each owner and group exists, up to the first change that may create any. */
const unknownAccounts = (changes: readonly Planned[]): readonly PlanValidation[] => {
  const validations: PlanValidation[] = []
  const known = new Set(['root'])
  for (const planned of changes) {
    const { resource, kind } = planned
    const { order } = resource.type
    if (kind === 'provisional' || order?.asksProgram || order?.installs?.(planned.changes)) break
    // the id of a new user or group
    known.add(resource.id)
    if (planned.changes.every(({ property }) => property === 'content' || property === 'mode')) continue
    const { owner, group } = writtenBy(resource)[0]?.ownership ?? {}
    for (const [database, what, name = 'root'] of [
      ['passwd', 'user', owner],
      ['group', 'group', group],
    ]) {
      if (known.has(name) || known.has(`${what} ${name}`) || /^\d+$/.test(name)) continue
      known.add(`${what} ${name}`)
      const missing = words([`there is no ${what} ${name}, and nothing before it in this run creates it`])
      validations.push({
        planned,
        script: `getent ${database} -- ${words([name])} >/dev/null || { echo ${missing}; exit 1; }`,
      })
    }
  }
  return validations
}
