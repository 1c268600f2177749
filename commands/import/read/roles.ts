/** Finds roles. Source: docs.ansible.com, "Storing and finding roles" */
import { globSync, readdirSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { ansibleConfig } from '../../../core/inventory/ansible-config.ts'
import { withHome } from '../../../core/local/directories.ts'
import { isDirectory, isFile, yamlAt } from './yaml.ts'

export const isRole = (directory: string): boolean =>
  ['tasks', 'meta', 'handlers', 'defaults'].some((folder) => yamlAt(join(directory, folder, 'main')) !== undefined)

/** A repository of roles may have a meta/main.yml of its own, for Galaxy. */
const holdsRoles = (directory: string): boolean =>
  isDirectory(join(directory, 'roles')) ||
  (!isDirectory(join(directory, 'tasks')) &&
    globSync('{*,!(tests|molecule)/roles/*}', { cwd: directory }).some((name) => isRole(join(directory, name))))

export const isOnlyRole = (directory: string): boolean => isRole(directory) && !holdsRoles(directory)

export const SKIPPED = /^(\.|node_modules$|molecule$|site-packages$)/

/** A repository may link a name to itself, so that its roles can call each other as `team/base`. */
const leadsBack = (directory: string, name: string): boolean =>
  isDirectory(resolve(directory, name)) && realpathSync(resolve(directory, name)) === realpathSync(directory)

/** The directory itself if it is a role, and else all roles below it. */
export const rolesIn = (directory: string): readonly string[] => {
  if (isOnlyRole(directory)) return [directory]
  return readdirSync(directory, { withFileTypes: true })
    .filter((entry) => !SKIPPED.test(entry.name) && (entry.isDirectory() || isRole(join(directory, entry.name))))
    .filter(({ name }) => !leadsBack(directory, name))
    .flatMap(({ name }) => rolesIn(join(directory, name)))
    .sort()
}

export const ancestorsOf = (directory: string): readonly string[] =>
  dirname(directory) === directory ? [] : [directory, ...ancestorsOf(dirname(directory))]

const configuredPaths = (from: string): readonly string[] => {
  const project = ancestorsOf(from).find((directory) => isFile(join(directory, 'ansible.cfg')))
  const { value = '~/.ansible/roles:/etc/ansible/roles', base = '.' } =
    ansibleConfig(project).get('defaults.roles_path') ?? {}
  return value.split(':').map((path) => resolve(base, withHome(path)))
}

/** `from`: the directory of the playbook, or that which holds the calling role. */
export const findRole = (name: string, from: string): string | undefined => {
  const inCollection = name.replace(/^(\w+)\.(\w+)\.(\w+)$/, 'collections/ansible_collections/$1/$2/roles/$3')
  const around = ancestorsOf(from).filter((directory) => directory.endsWith('/roles'))
  return [
    ...[join(from, 'roles'), ...configuredPaths(from), from, ...around].map((base) =>
      resolve(base, isDirectory(base) && leadsBack(base, dirname(name)) ? basename(name) : name),
    ),
    ...(inCollection === name ? [] : [from, withHome('~/.ansible')].map((base) => resolve(base, inCollection))),
  ].find((path) => isRole(path) || ['tasks', 'vars'].some((folder) => isDirectory(join(path, folder))))
}

/** The files in these folders of a role. */
export const filesOf = (role: string, ...folders: readonly string[]): readonly string[] =>
  folders
    .flatMap((folder) => globSync(`${folder}/**`, { cwd: role }).sort())
    .map((name) => join(role, name))
    .filter(isFile)
