import { hcl, json, toml, yaml } from './escape-literals.ts'
import { env, ini, sql } from './escape-quoted.ts'
import { unit } from './escape-units.ts'
import { corefile, haproxy, plain, shell, unknown } from './escape-words.ts'
import type { Escaper } from './syntax.ts'

const ESCAPERS: Readonly<Record<string, Escaper>> = {
  cfg: haproxy,
  conf: plain,
  Corefile: corefile,
  env,
  hcl,
  ini,
  json,
  mount: unit,
  service: unit,
  sh: shell,
  socket: unit,
  sql,
  timer: unit,
  toml,
  yaml,
  yml: yaml,
}

/** Picks the escaper from the extension before `.ejs`. Any other extension gets plain text. */
export const escaperFor = (name: string): Escaper => {
  const extension = /([^./]+)\.ejs$/.exec(name)?.[1] ?? ''
  return (Object.hasOwn(ESCAPERS, extension) ? ESCAPERS[extension] : undefined) ?? unknown
}
