/** Source: docs.ansible.com, "Defining variables at runtime" */
import type { VaultOptions } from '../../secrets/encryption.ts'
import type { Inventory, InventoryOptions } from '../read.ts'
import { schemasOf, type VarOverride } from '../vars.ts'
import { CONNECTION_VARS, connectionOf } from './connection.ts'
import { givenTo } from './given.ts'
import { varsInFile, varsInText } from './load.ts'
import { wordsOf } from './python.ts'
import { checkGiven, exposed, refuseProblems } from './role-vars.ts'
import { scopeOf } from './scope.ts'
import { layered, type Value, type Vars, wrong } from './value.ts'
import { type Vault, vaultOf } from './vault-password.ts'

export const FLAG = '--extra-vars'

/** Each text is `key=value …`, a map in YAML or JSON, or `@FILE`. @throws InventoryError */
export const extraVarsOf = (texts: readonly string[], vault: Vault): Vars =>
  layered(
    texts.map((text) => {
      if (text.startsWith('{')) return varsInText(text, FLAG, vault)
      return text.startsWith('@') ? varsInFile(text.slice(1), vault) : new Map(wordsOf(text, FLAG).map(assignment))
    }),
  )

const assignment = (word: string): [string, Value] => {
  const [, name, value] = /^([^=]+)=(.*)$/s.exec(word) ?? []
  if (name === undefined) throw wrong(FLAG, 'requires key=value, a map in JSON or YAML, or @FILE')
  return [name, { value, at: FLAG }]
}

/** Warnings for vars that were typed on the command line and that nothing reads. A file may be for other playbooks. */
export const unreadIn = (extra: Vars, isRead: (name: string) => boolean): readonly string[] =>
  [...extra].flatMap(([name, { at }]) =>
    at.startsWith(FLAG) && !isRead(name)
      ? [`${FLAG}: ${name} is not a var of a role, so it has no effect unless a template or another var uses it`]
      : [],
  )

/** Reads an inventory of Caravan's own format with `--extra-vars`. @throws InventoryError */
export const withExtraVars = (
  texts: readonly string[],
  options: InventoryOptions & VaultOptions,
  read: (options: InventoryOptions) => Inventory,
): Readonly<{ inventory: Inventory; warnings: readonly string[] }> => {
  const vault = vaultOf(options)
  const extra = extraVarsOf(texts, vault)
  const scope = scopeOf({ hosts: new Map(), groups: {}, directory: undefined, extra, vault, files: new Map() }, '')
  const used = new Set<string>()
  const overrides = [...schemasOf(options.roles)].flatMap(([role, schema]): readonly VarOverride[] => {
    const given = givenTo(role, schema, extra)
    const checked = checkGiven(schema, given, scope, String)
    const { values } = checked
    refuseProblems(new Map([...checked.problems].filter(([key]) => given.has(key))))
    refuseProblems(new Map(exposed(role, schema, checked)))
    for (const { name } of given.values()) used.add(name).add(name.split('.')[0] ?? '')
    return Object.entries(values).map(([key, value]) => ({ role, key, value }))
  })
  const inventory = read({ ...options, overrides: [...overrides, ...(options.overrides ?? [])] })
  const { address, ...ssh } = connectionOf(extra, scope, false)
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
