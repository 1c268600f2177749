import type { z } from 'zod'
import { DeclarationError } from '../errors.ts'
import { callSite } from '../text/call-site.ts'
import { type Host, varsOn } from './host.ts'

/** The names of the roles that were defined with a schema. */
const owners = new WeakMap<z.ZodType, ReadonlySet<string>>()

export const noteOwner = (schema: z.ZodType, role: string): void =>
  void owners.set(schema, new Set([...(owners.get(schema) ?? []), role]))

/** The role that has this schema. Its title decides when none or several have it. @throws DeclarationError */
export const ownerOf = (schema: z.ZodType): string => {
  const names = [...(owners.get(schema) ?? [])]
  const name = names.length === 1 ? names[0] : schema.meta()?.title
  if (name !== undefined) return name
  throw new DeclarationError(
    `a role reads the vars of a schema that ${names.length === 0 ? 'no role has' : `several roles have: ${names.join(', ')}`}`,
    {
      hint: "pass the schema that defineRole got, or name its role: .meta({ title: 'app' })",
    },
  )
}

/** The vars of another role on a host, with defaults. List its schema in `reads`. @throws DeclarationError */
export const varsOf = <Schema extends z.ZodType>(host: Host, schema: Schema): z.infer<Schema> => {
  const name = ownerOf(schema)
  const vars = varsOn(host, name)
  if (vars === undefined)
    throw new DeclarationError(`the vars of ${name} were not read`, {
      at: callSite(),
      hint: 'name their schema in `reads` of the role',
    })
  return vars as z.infer<Schema>
}
