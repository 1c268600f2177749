/** The work of `ansibleVars`. Source: docs.ansible.com, "Understanding variable precedence" */
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Host } from '../../declare/host.ts'
import { inPackageOrProject } from '../../local/project.ts'
import { MORE_VARS, type TemplateData } from '../../templates/jinja/values.ts'
import type { AnsibleVarsInput, AnsibleVarsOptions } from '../ansible-vars.ts'
import { varsAt, varsInFile } from './load.ts'
import { type Site, scopeOf, siteOf } from './scope.ts'
import { layered, type Vars, wrong } from './value.ts'
import { vaultOf } from './vault-password.ts'

export const templateVars = (
  { host, hosts }: AnsibleVarsInput,
  { roles = [], files = [] }: AnsibleVarsOptions,
): TemplateData => {
  const site = siteFor(host, hosts)
  const directories = roles.map((role) => inPackageOrProject(role))
  for (const directory of directories) if (!existsSync(directory)) throw wrong(directory, 'this role does not exist')
  const ofRoles = (kind: string) => directories.flatMap((role) => once(site, join(role, kind, 'main'), varsAt))
  const ofFiles = files.flatMap((file) =>
    once(site, inPackageOrProject(file), (path) => [varsInFile(path, site.vault)]),
  )
  const path = directories.at(-1)
  const special = path && { role_path: path, role_name: basename(path), ansible_role_name: basename(path) }
  const names: Vars = new Map(Object.entries(special ?? {}).map(([key, value]) => [key, { value, at: '' }]))
  const [below, above] = [layered(ofRoles('defaults')), layered([...ofFiles, ...ofRoles('vars'), names])]
  return {
    [MORE_VARS]: (data) =>
      scopeOf(site, host.name, { facts: host.facts, factsOf: host.factsOf, below, above, data }).get,
  }
}

/** A file is read once for all hosts. */
const once = (
  site: Site,
  path: string,
  read: (path: string, vault: Site['vault']) => readonly Vars[],
): readonly Vars[] => {
  if (!site.files.has(path)) site.files.set(path, read(path, site.vault))
  return site.files.get(path) ?? []
}

const plainSites = new WeakMap<readonly Host[], Site>()

/** The hosts of an inventory.yaml have their groups and `ansible_host`. */
export const siteFor = (host: Host, hosts: readonly Host[]): Site => {
  const known = siteOf(host) ?? plainSites.get(hosts)
  if (known !== undefined) return known
  const loaded = hosts.map(({ name, groups, address }) => {
    const vars = new Map([['ansible_host', { value: address, at: 'inventory.yaml' }]])
    return { name, at: '', groups, vars, locked: undefined }
  })
  const membersOf = (group: string) => hosts.filter(({ groups }) => groups.includes(group)).map(({ name }) => name)
  const site: Site = {
    hosts: new Map(loaded.map((entry) => [entry.name, entry])),
    groups: Object.fromEntries(hosts.flatMap(({ groups }) => groups).map((group) => [group, membersOf(group)])),
    directory: undefined,
    extra: new Map(),
    vault: vaultOf({}),
    files: new Map(),
  }
  plainSites.set(hosts, site)
  return site
}
