/** Finds a project's inventory and its format. The readers in ansible/ are loaded only for an inventory of Ansible. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, relative, resolve, sep } from 'node:path'
import { parseDocument } from 'yaml'
import { InventoryError } from '../errors.ts'
import { withHome } from '../local/directories.ts'
import { projectRoot } from '../local/project.ts'
import { aliasComplaints } from '../text/yaml.ts'

/** A pipe can be read only once, as in `-i <(ansible-inventory --list)`. */
const piped = new Map<string, string>()

export const textOf = (path: string): string => {
  const text = piped.get(path) ?? readFileSync(path, 'utf8')
  if (!statSync(path).isFile()) piped.set(path, text)
  return text
}

export type Setting = Readonly<{ value: string; at: string }>

/** The settings of the project's ansible.cfg, by `section.key`. Source: docs.ansible.com, "Configuration settings" */
export const ansibleConfig = (project = projectRoot): ReadonlyMap<string, Setting> => {
  const file = join(project, 'ansible.cfg')
  const settings = new Map<string, Setting>()
  let section = ''
  for (const [index, line] of (existsSync(file) ? readFileSync(file, 'utf8') : '').split(/\r?\n/).entries()) {
    section = /^\[(\w+)\]/.exec(line)?.[1] ?? section
    const [, key, text = ''] = /^\s*(\w+)\s*[=:](.*)$/.exec(line) ?? []
    const value = text.replace(/\s;.*/, '').trim()
    if (key !== undefined && value !== '') settings.set(`${section}.${key}`, { value, at: `${file}:${index + 1}` })
  }
  return settings
}

const USUAL = ['hosts', 'hosts.ini', 'hosts.yml', 'hosts.yaml', 'inventory', 'inventory.ini', 'inventory.yml']

/** inventory.yaml. If that is missing: the inventory that ansible.cfg names, or one with a usual name. */
export const defaultInventory = (project = projectRoot): string => {
  const own = join(project, 'inventory.yaml')
  if (existsSync(own)) return own
  const named = ansibleConfig(project).get('defaults.inventory')
  if (named !== undefined) return resolve(project, withHome(named.value))
  return USUAL.map((name) => join(project, name)).find(existsSync) ?? own
}

const isMap = (value: unknown): value is Readonly<Record<string, unknown>> => value?.constructor === Object

/** Whether the path is an inventory of Ansible, or a list of hosts such as `web1,web2`. */
export const isAnsible = (path: string): boolean => {
  if (!existsSync(path)) return path.includes(',')
  if (statSync(path).isDirectory()) return true
  try {
    return isAnsibleText(textOf(path), path)
  } catch {
    // the reader reports an unreadable file
    return false
  }
}

const isAnsibleText = (text: string, path: string): boolean => {
  if (/^\uFEFF?hosts:(\s|$)/m.test(text)) return false
  if (/^\uFEFF?(["']?(all|plugin)["']?:(\s|$)|\[[\w.-]+(:\w+)?\]|\$ANSIBLE_VAULT;)|"_meta"\s*:/m.test(text)) return true
  const document = parseDocument(text, { logLevel: 'silent', uniqueKeys: false })
  const value: unknown =
    [...document.errors, ...aliasComplaints(document)].length === 0 ? document.toJS({ maxAliasCount: -1 }) : undefined
  if (!isMap(value))
    return /\bansible_\w+\s*[:=]/.test(text) || (!/\.(ya?ml|json)$/.test(path) && !/^[\w-]+:\s/m.test(text))
  const isGroup = (group: unknown) =>
    isMap(group) && [group.hosts, group.children].some((one) => isMap(one) || typeof one === 'string')
  return !('hosts' in value) && ('all' in value || Object.values(value).some(isGroup))
}

/** @throws InventoryError for an inventory of Ansible, because Caravan never writes to one. */
export const refuseToEdit = (path: string, hint: string): void => {
  if (isAnsible(path))
    throw new InventoryError(`${path} is an inventory of Ansible, which Caravan does not change`, { hint })
}

/** The directories between the project and an inventory. Undefined: it is a file outside of the project. */
const wayTo = (path: string): readonly string[] | undefined => {
  const state = statSync(path, { throwIfNoEntry: false })
  if (!state?.isFile() && !state?.isDirectory()) return []
  const way = relative(projectRoot, state.isFile() ? dirname(path) : path).split(sep)
  return way[0] === '..' ? undefined : way
}

/** The directory of secrets.age and versions.lock. Ansible would read them as inventories in a directory of its own. */
export const homeOf = (path: string): string => (isAnsible(path) && wayTo(path) ? projectRoot : dirname(path))

/** `inventories/staging/hosts` → `staging`. Each directory has its own group_vars and vault, so also its own secrets. */
export const nameByDirectory = (path: string): string =>
  (wayTo(path) ?? [])
    .filter((name) => !/^(ansible|hosts|inventory|inventories|envs?|environments)$/.test(name))
    .join('-')
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .slice(-63)
    .replaceAll(/^-|-$/g, '') || 'caravan'
