/** Source: docs.ansible.com, "Defining variables at runtime" */
import { InventoryError } from '../../errors.ts'
import type { Inventory, InventoryOptions } from '../read.ts'
import { schemasOf, type VarOverride } from '../vars.ts'
import { CONNECTION_VARS, connectionOf } from './connection.ts'
import { readText, varsInYaml } from './load.ts'
import { wordsOf } from './python.ts'
import { checkGiven, givenTo } from './role-vars.ts'
import { isVault, layered, type Value, type Vars, wrong } from './value.ts'

export const FLAG = '--extra-vars'

/** Each text is `key=value …`, a map in YAML or JSON, or `@FILE`. @throws InventoryError */
export const extraVarsOf = (texts: readonly string[]): Vars => layered(texts.map(varsOf))

const varsOf = (text: string): Vars => {
  if (text.startsWith('{')) return varsInYaml(text, FLAG)
  if (!text.startsWith('@')) return new Map(wordsOf(text, FLAG).map(assignment))
  const file = text.slice(1)
  const content = readText(file)
  if (isVault(content)) throw wrong(file, 'is encrypted with ansible-vault', `npx caravan secrets import ${file}`)
  return varsInYaml(content, file)
}

const assignment = (word: string): [string, Value] => {
  const [, name, value] = /^([^=]+)=(.*)$/s.exec(word) ?? []
  if (name === undefined) throw wrong(FLAG, 'requires key=value, a map in JSON or YAML, or @FILE')
  return [name, { value, at: FLAG }]
}

/** Warnings for vars that were typed on the command line and that nothing reads. A file may be for other playbooks. */
export const unreadIn = (extra: Vars, isRead: (name: string) => boolean): readonly string[] =>
  [...extra].flatMap(([name, { at }]) =>
    at.startsWith(FLAG) && !isRead(name) ? [`${FLAG}: ${name} has no effect, because no role has this var`] : [],
  )

/** Reads an inventory of Caravan's own format with `--extra-vars`. @throws InventoryError */
export const withExtraVars = (
  texts: readonly string[],
  options: InventoryOptions,
  read: (options: InventoryOptions) => Inventory,
): Readonly<{ inventory: Inventory; warnings: readonly string[] }> => {
  const extra = extraVarsOf(texts)
  const used = new Set<string>()
  const overrides = [...schemasOf(options.roles)].flatMap(([role, schema]): readonly VarOverride[] => {
    const given = givenTo(role, schema, extra)
    const { values, problems } = checkGiven(schema, given, String)
    const own = [...given.keys()].flatMap((key) => problems.get(key) ?? [])
    if (own.length > 0) throw new InventoryError(own.join('\n'))
    for (const { name } of given.values()) used.add(name).add(name.split('.')[0] ?? '')
    return Object.entries(values).map(([key, value]) => ({ role, key, value }))
  })
  const inventory = read({ ...options, overrides: [...overrides, ...(options.overrides ?? [])] })
  const { address, ...ssh } = connectionOf(extra, false)
  const hosts = inventory.hosts.map((host) => ({
    ...host,
    address: address ?? host.address,
    ssh: { ...host.ssh, ...ssh },
  }))
  return {
    inventory: { ...inventory, hosts },
    warnings: unreadIn(extra, (name) => used.has(name) || CONNECTION_VARS.includes(name)),
  }
}
