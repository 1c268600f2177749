import { checkOptions } from '../../declare/options.ts'
import { type Change, declare, type Resource, type ResourceType, stamped, Unknown } from '../../declare/resource.ts'
import { STRICT, surrounded } from '../../remote/as-user.ts'
import { unseenShell } from '../../remote/shell.ts'
import { hidden, revealed, secretsIn } from '../../secrets/secret.ts'
import { checkText, declarationError } from '../common/declared.ts'
import { eachProbe } from '../common/each.ts'

/** A resource type of your own. Its scripts run under `set -e`, and `apply` also under `pipefail`. No process list shows them. */
export type OwnType<Want, Have> = Readonly<{
  /** Shown in plans, such as `postgresUser`. */
  name: string
  /** A read-only script that prints the state within 60 s. If it fails, the state is unknown. */
  probe: (id: string, want: Want) => string
  /** Reads the output of `probe`. */
  parse: (output: string) => Have
  /** What differs. `from` and `to` are shown in the plan. */
  diff: (want: Want, have: Have) => readonly Change[]
  /** A script that makes it right within 600 s, and is safe to run when it is right. `have` is undefined if unknown. */
  apply: (id: string, want: Want, have: Have | undefined) => string
  /** Who runs the scripts. Default: root. */
  user?: string
}>

/** Defines a resource type, and returns the function that declares such a resource. @throws DeclarationError */
export const defineResource = <Want, Have>(own: OwnType<Want, Have>): ((id: string, want: Want) => Resource<Want>) => {
  checkOptions(`resource type ${own?.name}`, own, {
    name: 'text!',
    probe: 'function!',
    parse: 'function!',
    diff: 'function!',
    apply: 'function!',
    user: 'text',
  })
  const { name } = own
  if (!/^\w+$/.test(name)) throw declarationError(`resource type ${name}`, 'its name must be one word')
  const type: ResourceType<Want, Have> = {
    ...fromScripts(own),
    diff: (want, have, { heldSecret }) => {
      const changes = own.diff(want, have)
      return heldSecret || secretsIn(want).length > 0 ? changes.map(withoutOldValue) : changes
    },
    recordsSecret: true,
  }
  return (id, want) => declare(type, checkText(`${name} ${id}`, 'its name', String(id)), want)
}

/** The type that runs these scripts. Its `diff` must not show a secret. */
export const fromScripts = <Want, Have>({
  name,
  user,
  probe,
  parse,
  diff,
  apply,
}: OwnType<Want, Have>): ResourceType<Want, Have> => {
  const run = (script: string, shell?: string) => revealed(surrounded(name, script, { user }, shell)) as string
  return {
    name,
    ...eachProbe<Want, Have>(
      name,
      (id, want) => run(`set -e\n${probe(id, want)}`),
      (output) => parse(output),
    ),
    diff: (want, have) => diff(want, have),
    apply: ({ id, want, have }) =>
      `timeout -k 10 600 ${unseenShell(run(apply(id, want, Unknown.is(have) ? undefined : have), STRICT.type))}`,
    sensitive: (want) => secretsIn(want).length > 0,
    restarts: { inputs: stamped },
    order: { asksProgram: true },
  }
}

/** The old value may be a secret that this run does not know, so it cannot be redacted. */
const withoutOldValue = ({ property, from, to, was }: Change): Change => ({
  property,
  from: /^\(?(absent|none)?\)?$/.test(from) ? from : hidden(from),
  to,
  ...(was && { was }),
})
