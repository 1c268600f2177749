/** Finds the values of vars that a plan would stop at: secrets that it would show, and values that an option does not take. */

import { CaravanError } from '../../../core/errors.ts'
import { CONVERSIONS, type Kind, SHOWN_SECRET } from '../../../core/imported/conversions.ts'
import { Unsupported } from '../../../core/imported/stop.ts'
import { scopeOf } from '../../../core/inventory/ansible/scope.ts'
import { VAULT, type Vars } from '../../../core/inventory/ansible/value.ts'
import { query } from '../../../core/templates/jinja/lookups.ts'
import { renderJinja } from '../../../core/templates/jinja/render.ts'
import { Hidden, JinjaError, Missing, mapScalars, orFailed, type Value } from '../../../core/templates/jinja/values.ts'
import { siteWith } from '../read/hosts.ts'
import { holdsVault } from '../read/inventory.ts'
import { shortName, type Task } from '../read/tasks.ts'
import { textsIn, type Written } from '../read/yaml.ts'
import { conditionsOf } from './conditions.ts'
import type { Draft } from './draft.ts'
import { isSecretName } from './secrets.ts'
import { deepUses, isOfTask, valuesOf } from './uses.ts'
import { loopKeyword } from './wrapping.ts'

const scopeWith = (vars: Vars, item: Value | undefined, { known }: Draft) => {
  const data = (name: string) =>
    name === 'item' ? item : name.startsWith('ansible_') && !vars.has(name) ? name : undefined
  return scopeOf(siteWith(vars, known.vault), 'host', { data })
}

const varsOf = (names: readonly string[], choose: (name: string) => Written | undefined): Vars =>
  new Map(
    [...names, 'caravan_shown_keys'].flatMap((name) => {
      const written = choose(name)
      return written === undefined ? [] : [[name, written] as const]
    }),
  )

/** One host that has a secret wherever any host has one. */
const withSecrets = (names: readonly string[], draft: Draft): Vars => {
  const leadsToVault = ({ value }: Written) =>
    deepUses(textsIn(value), draft, { withVaults: true }).names.some((name) => valuesOf(name, draft).some(holdsVault))
  return varsOf(names, (name) => {
    const all = valuesOf(name, draft)
    return all.find(holdsVault) ?? (all.length > 1 ? all.find(leadsToVault) : undefined) ?? all.at(-1)
  })
}

const itemsOf = (task: Task, vars: Vars, draft: Draft): readonly (Value | undefined)[] => {
  const keyword = loopKeyword(task)
  const written = task.keywords.get(keyword ?? '')
  // other lookups read files
  if (written === undefined || !/^(loop|with_(items|list|dict|subelements|nested))$/.test(keyword ?? ''))
    return [undefined]
  const scope = scopeWith(vars, undefined, draft)
  const value = scope.resolve('the loop', written)
  const caller = { scope: scope.get, role: undefined, render: renderJinja }
  const lookup = shortName(keyword?.slice('with_'.length) ?? '')
  const items =
    keyword === 'loop' ? value : orFailed(() => query(caller, lookup, Array.isArray(value) ? value : [value]))
  return Array.isArray(items) ? items : []
}

const isRefused = (kind: Kind, value: Value): boolean => {
  try {
    CONVERSIONS[kind](value)
    return false
  } catch (error) {
    return (error as Error).message === SHOWN_SECRET
  }
}

/** The keys below which the vars have these texts. A map's own keys belong to the key of the map. */
const keysWith = (texts: ReadonlySet<string>, key: string, value: unknown, draft: Draft): readonly string[] => {
  if (Array.isArray(value)) return value.flatMap((item) => keysWith(texts, key, item, draft))
  if (!(value instanceof Object)) return texts.has(String(value)) ? [key] : []
  if (VAULT in value) return texts.has(String(orFailed(() => draft.known.vault(String(value[VAULT]), '')))) ? [key] : []
  return Object.entries(value).flatMap(([inner, item]) => [
    ...(texts.has(inner) ? [key] : []),
    ...keysWith(texts, inner, item, draft),
  ])
}

/** The keys of the vaults whose text a plan shows in this option. */
export const shownKeysOf = (kind: Kind, option: Written, task: Task, draft: Draft): readonly string[] => {
  const jinja = textsIn([option.value, task.keywords.get(loopKeyword(task) ?? '')?.value])
  const { names } = deepUses(jinja, draft, { withVaults: true })
  const encrypted = names.flatMap((name) =>
    valuesOf(name, draft)
      .filter(holdsVault)
      .map((own) => [name, own] as const),
  )
  if (encrypted.length === 0) return []
  const texts = new Set<string>()
  const vars = withSecrets(names, draft)
  for (const item of itemsOf(task, vars, draft)) {
    const value = scopeWith(vars, item, draft).resolve('the option', option)
    if (!isRefused(kind, value)) continue
    mapScalars(value, (scalar) => {
      for (const secret of scalar instanceof Hidden ? scalar.secrets : []) texts.add(secret.reveal())
      return scalar
    })
  }
  const keys = [...new Set(encrypted.flatMap(([name, { value }]) => keysWith(texts, name, value, draft)))]
  // a password may equal a name
  return keys.every(isSecretName) ? keys : keys.filter((key) => !isSecretName(key))
}

/** The hosts that the report tries: the first value of each var, then the second, and so on. */
const MOST_VARIANTS = 8

/** The inventory wins over a role. Several values in a role are for several systems, so they say nothing. */
const variantsOf = (names: readonly string[], { known, values }: Draft): readonly Vars[] => {
  const all = new Map(
    names.map((name) => {
      const own = known.values.get(name) ?? (values.get(name)?.length === 1 ? values.get(name) : undefined) ?? []
      return [name, [...new Map(own.map((written) => [JSON.stringify(written.value), written])).values()]]
    }),
  )
  const length = Math.min(MOST_VARIANTS, Math.max(...[...all.values()].map((own) => own.length)))
  return Array.from({ length }, (_, index) => varsOf(names, (name) => all.get(name)?.[index] ?? all.get(name)?.[0]))
}

/** The values that the option has on known hosts, unless a fact or a task decides them or a condition skips the task. */
export const knownValuesOf = (option: Written, task: Task, draft: Draft): readonly Value[] => {
  const jinja = textsIn([option.value, task.keywords.get(loopKeyword(task) ?? '')?.value])
  const isSetInRun = (name: string) =>
    draft.origins.has(name) || (name !== 'item' && valuesOf(name, draft).length === 0) || isOfTask(name, draft)
  if (deepUses(jinja, draft).names.some(isSetInRun)) return []
  const conditions = conditionsOf(task).map((own) => `{% if ${own} %}yes{% else %}no{% endif %}`)
  return variantsOf(deepUses([...jinja, ...conditions], draft).names, draft).flatMap((vars) =>
    itemsOf(task, vars, draft).flatMap((item) => {
      const { resolve } = scopeWith(vars, item, draft)
      const isReached = conditions.every((value) => resolve('the condition', { value, at: '' }) === 'yes')
      const value = isReached ? resolve('the option', option) : null
      return value === null || value instanceof Missing || value instanceof Hidden ? [] : [value]
    }),
  )
}

/** Why a plan would stop at these values of an option. */
export const stopsAt = (name: string, values: readonly Value[], check: (value: Value) => unknown): readonly string[] =>
  values.flatMap((value) => {
    try {
      check(value)
      return []
    } catch (error) {
      if (!(error instanceof CaravanError || error instanceof JinjaError)) throw error
      const isRefusal = error instanceof Unsupported && error.message !== SHOWN_SECRET
      return isRefusal
        ? `a plan would stop at the value of ${name.split('|')[0]?.replace('@', '')}: ${error.message}`
        : []
    }
  })

/** Releases of Ansible differ here. */
export const mapAsItemIn = (task: Task, draft: Draft): string | undefined => {
  const written = task.keywords.get('with_items')
  const isMap =
    typeof written?.value === 'string' && knownValuesOf(written, task, draft).some((value) => value instanceof Map)
  return isMap ? 'with_items takes this map as one item, as Ansible 2.19 does. For its keys, add | list' : undefined
}

/** Without `match`, the line itself would name its resource in a plan. */
export const secretLineIn = ({ module, options }: Task, draft: Draft): string | undefined => {
  const line = module === 'lineinfile' ? options.get('line') : undefined
  if (line === undefined || ['regexp', 'regex', 'search_string'].some((name) => options.has(name))) return undefined
  const { names } = deepUses(textsIn(line.value), draft, { withVaults: true })
  const isSecret = scopeWith(withSecrets(names, draft), undefined, draft).resolve('the line', line) instanceof Hidden
  return isSecret ? 'a plan would stop at a secret line without a regexp, so give it a match' : undefined
}
