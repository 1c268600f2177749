import { DeclarationError } from '../errors.ts'
import { hcl, json, yaml } from './escape-literals.ts'
import { unit } from './escape-units.ts'
import { corefile, haproxy, plain, shell } from './escape-words.ts'
import type { Escaper } from './syntax.ts'

const ESCAPERS: Readonly<Record<string, Escaper>> = {
  cfg: haproxy,
  conf: plain,
  Corefile: corefile,
  hcl,
  ini: plain,
  json,
  mount: unit,
  service: unit,
  sh: shell,
  socket: unit,
  timer: unit,
  yaml,
  yml: yaml,
}

/** Picks the escaper from the extension before `.ejs`. @throws DeclarationError for an unknown extension. */
export const escaperFor = (name: string): Escaper => {
  const extension = /([^./]+)\.ejs$/.exec(name)?.[1] ?? ''
  const escaper = Object.hasOwn(ESCAPERS, extension) ? ESCAPERS[extension] : undefined
  if (escaper === undefined)
    throw new DeclarationError(`template ${name}: Caravan cannot escape values for .${extension}`, {
      hint: `known are: ${Object.keys(ESCAPERS).join(', ')}`,
    })
  return escaper
}
