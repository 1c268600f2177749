import { checkOptions } from '../../declare/options.ts'
import { type Change, declare, type Resource, type ResourceType, stamped, Unknown } from '../../declare/resource.ts'
import { asUser } from '../../remote/as-user.ts'
import { unseenShell } from '../../remote/shell.ts'
import { secretsIn } from '../../secrets/secret.ts'
import { checkText, declarationError } from '../common/declared.ts'
import { eachProbe } from '../common/each.ts'

/** A resource type of your own. Its scripts are POSIX `sh` under `set -e`. No process list shows them. */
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
    ...{ name: 'text!', probe: 'function!', parse: 'function!', diff: 'function!', apply: 'function!' },
    user: 'text',
  })
  const { name, user } = own
  if (!/^\w+$/.test(name)) throw declarationError(`resource type ${name}`, 'its name must be one word')
  const run = (script: string) => (user === undefined ? `set -e\n${script}` : asUser(user, `set -e\n${script}`))
  const type: ResourceType<Want, Have> = {
    name,
    ...eachProbe<Want, Have>(
      name,
      (id, want) => run(own.probe(id, want)),
      (output) => own.parse(output),
    ),
    diff: (want, have) => own.diff(want, have),
    apply: ({ id, want, have }) =>
      `timeout -k 10 600 ${unseenShell(run(own.apply(id, want, Unknown.is(have) ? undefined : have)))}`,
    sensitive: (want) => secretsIn(want).length > 0,
    restarts: { inputs: stamped },
    order: { asksProgram: true },
  }
  return (id, want) => declare(type, checkText(`${name} ${id}`, 'its name', String(id)), want)
}
