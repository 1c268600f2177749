import { z } from 'zod'
import { type Cluster, CONTROLLER } from '../core/declare/host.ts'
import { type Play, play } from '../core/declare/play.ts'
import { apiType, declare } from '../core/declare/resource.ts'
import { defineRole } from '../core/declare/role.ts'
import type { Emit } from '../core/events/schema.ts'
import type { SecretsFile } from '../core/secrets/file.ts'
import type { Recipients } from '../core/secrets/recipients.ts'
import { type CommonOptions, commandOf } from '../core/terminal/cli.ts'

/** The people who should open secrets.age. Undefined: these plays do not decide that. */
export const recipientsIn = (chosen: readonly Play[], { people = {} }: Cluster): Recipients | undefined =>
  chosen.some(({ role }) => role.name === 'people')
    ? Object.fromEntries(Object.entries(people).flatMap(([name, { age }]) => (age === undefined ? [] : [[name, age]])))
    : undefined

/** A play that shows new and former recipients in the plan. There is none where they are right. */
export const recipientsPlay = (
  file: SecretsFile | undefined,
  options: Pick<CommonOptions, 'lab' | 'inventory'>,
  emit: Emit,
): readonly Play[] => {
  const pending = file?.recipientChanges() ?? []
  if (file === undefined || pending.length === 0) return []
  for (const { name, from } of pending.filter(({ from }) => from !== undefined))
    emit({
      event: 'warning',
      message: `${name} (${from?.slice(0, 12)}…) can still open earlier copies of secrets.age`,
      hint: `after a run of the whole site: ${commandOf('secrets', options)} rotate --all`,
    })
  const type = apiType<null, typeof pending>({
    name: 'recipients',
    diff: (_, changes) => changes.map(({ name, from = 'absent', to = 'absent' }) => ({ property: name, from, to })),
    // the run saves the file before it applies anything
    api: { observe: async () => [file.recipientChanges()], change: async () => {} },
  })
  const role = defineRole('people', z.strictObject({}), () => [declare(type, 'of secrets.age', null)])
  return [play(role, { on: CONTROLLER })]
}
