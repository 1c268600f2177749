import { dirname } from 'node:path/posix'
import { creates, pathIdentity } from '../../declare/resource.ts'
import { detourFor } from '../../declare/steps.ts'
import { ProbeError } from '../../errors.ts'
import { eachActive, type HostRun, leaveRun, type RunInput } from '../host-run.ts'
import { originOf } from '../observe/compile.ts'
import type { HostPlan, Plan } from './plan.ts'
import { type Question, rehearsalsOf } from './rehearse.ts'

/**
 * Validates planned content with the program that reads it, such as `haproxy -c` for the merged haproxy.cfg. If
 * validation fails, the host leaves the run before it is changed.
 */
export const judgePlanned = async (hostRuns: readonly HostRun[], plan: Plan, input: RunInput): Promise<void> => {
  const questions = new Map<HostRun, readonly Question[]>()
  for (const hostRun of hostRuns) {
    const hostPlan = plan.get(hostRun.host.name)
    questions.set(hostRun, [...questionsAbout(hostPlan), ...(await rehearsalsOf(hostPlan?.planned ?? [], input.check))])
  }
  await eachActive(
    hostRuns.filter((hostRun) => questions.get(hostRun)?.length),
    input,
    async (hostRun) => {
      const asked = questions.get(hostRun) ?? []
      const { stdout } = await hostRun.transport.run(judging(asked), { timeout: 60 * asked.length + 60 })
      for (const [, index, reason = ''] of stdout.toString().matchAll(/^refused (\d+) (\S+)$/gm)) {
        const question = asked[Number(index)]
        if (question === undefined) continue
        const lines = Buffer.from(reason, 'base64').toString().trim().split('\n')
        const detour = detourFor(question.planned.resource)
        const error = new ProbeError(lines.at(-1) ?? '', {
          ...originOf(question.planned),
          detail: lines.length > 1 ? lines.slice(-25).join('\n') : undefined,
          hint: `nothing was changed on this host: correct the role, its vars, or the file${detour ? `; ${detour}` : ''}`,
        })
        leaveRun(hostRun, error, input.emit)
      }
    },
  )
}

/**
 * The changes that can be validated now. A change is left to the apply if it may need something that an earlier change
 * creates, installs or writes to the same directory.
 */
const questionsAbout = (plan: HostPlan | undefined): readonly Question[] => {
  const questions: Question[] = []
  const directories = new Set<string>()
  for (const planned of plan?.planned ?? []) {
    const { identity, kind, changes, have, resource } = planned
    const { type, id, want } = resource
    if (kind === 'provisional') break
    const directory = identity.startsWith(pathIdentity('/'))
      ? dirname(identity.slice(pathIdentity('').length))
      : identity
    const script =
      kind === 'firm' && !directories.has(directory) ? type.guards?.judge?.({ id, want, have, changes }) : undefined
    if (script !== undefined) questions.push({ planned, script })
    if (type.order?.installs?.(changes) || changes.some(creates)) break
    directories.add(directory)
  }
  return questions
}

// A private mount namespace hides the written files and leaves nothing behind. If the host does not allow one, only the
// apply validates. Exit 124 to 127: the program gave no verdict. Source: unshare(1), timeout(1), POSIX sh
const judging = (questions: readonly Question[]): string => `unshare -m sh -s <<'CARAVAN_JUDGE'
{ (
mount -t tmpfs -o mode=0711 tmpfs /tmp || exit 0
export CARAVAN_RUN_DIRECTORY=/tmp/own
mkdir -m 0700 /tmp/own
${questions
  .map(
    ({ script }, index) => `
(set -e
${script}
) >/tmp/own/said 2>&1 || tail -n 1 /tmp/own/said | grep -qE '\\(exit 12[4-7]\\)$' ||
  echo "refused ${index} $(tail -c 4000 /tmp/own/said | base64 -w 0)"`,
  )
  .join('\n')}
) </dev/null; exit; }
CARAVAN_JUDGE
:`
