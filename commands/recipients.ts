import { z } from 'zod'
import type { RunInput } from '../core/converge/host-run.ts'
import { type Cluster, CONTROLLER, controllerHost } from '../core/declare/host.ts'
import { type Play, play } from '../core/declare/play.ts'
import { apiType, declare } from '../core/declare/resource.ts'
import { defineRole } from '../core/declare/role.ts'
import type { Emit } from '../core/events/schema.ts'
import type { SecretsFile } from '../core/secrets/file.ts'
import type { Recipients } from '../core/secrets/recipients.ts'
import { type CommonOptions, commandOf } from '../core/terminal/cli.ts'

/** The people who may decrypt secrets.age. Undefined if the role `people` is not selected. */
export const recipientsIn = (chosen: readonly Play[], { people = {} }: Cluster): Recipients | undefined =>
  chosen.some(({ role }) => role.name === 'people')
    ? Object.fromEntries(Object.entries(people).flatMap(([name, { age }]) => (age === undefined ? [] : [[name, age]])))
    : undefined

type Scope = Pick<RunInput, 'plays' | 'selected' | 'hosts'>

/** Adds a play that shows added and removed recipients in the plan, if there are any. */
export const withRecipients = (
  { plays, selected, hosts }: Scope,
  file: SecretsFile | undefined,
  options: Pick<CommonOptions, 'lab' | 'inventory'>,
  emit: Emit,
): Scope => {
  const pending = file?.recipientChanges() ?? []
  if (file === undefined || pending.length === 0) return { plays, selected, hosts }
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
  // if the controller is added only for this play, it must not run its other plays, such as the Hetzner firewall
  const kept = [...selected].filter((index) => hosts.includes(controllerHost) || plays[index]?.on !== CONTROLLER)
  return {
    plays: [...plays, play(role, { on: CONTROLLER })],
    selected: new Set([...kept, plays.length]),
    hosts: [...new Set([controllerHost, ...hosts])],
  }
}
