/** An Ansible inventory as an `Inventory`. Nothing imports this folder statically, so that other runs do not load it. */
import { join } from 'node:path'
import type { Host } from '../../declare/host.ts'
import { InventoryError } from '../../errors.ts'
import { projectRoot } from '../../local/project.ts'
import { networkIn, privateIpIn } from '../network.ts'
import type { YamlPath } from '../places.ts'
import { type Inventory, type InventoryOptions, networkProblems, overrideProblems, pathIn } from '../read.ts'
import { keysAt } from '../schema-problems.ts'
import { ansibleConfig, homeOf, nameByDirectory } from '../source.ts'
import { schemasOf } from '../vars.ts'
import { CONNECTION_VARS, connectionOf } from './connection.ts'
import { extraVarsOf, unreadIn } from './extra-vars.ts'
import { type LoadedHost, load } from './load.ts'
import { givenTo, roleVarsOf } from './role-vars.ts'
import { isSetting, refuseDiffering, settingsOf } from './settings.ts'
import { layered, type Value, type Vars, wrong } from './value.ts'

export { withExtraVars } from './extra-vars.ts'

export type AnsibleOptions = InventoryOptions &
  Readonly<{
    /** The texts of `--extra-vars`. */
    extraVars?: readonly string[] | undefined
    /** `--user` and `--private-key`. As in Ansible, the inventory wins. */
    user?: string | undefined
    identityFile?: string | undefined
    /** True: the sudo password is typed, so that of the inventory is not required. */
    asksSudo?: boolean | undefined
    /** The lab's inventory, whose machines stand in for the hosts. */
    lab?: Inventory | undefined
  }>

export type ReadAnsible = Readonly<{
  inventory: Inventory
  warnings: readonly string[]
  /** The vars that no role of the playbook has. */
  ignored: readonly string[]
  /** Encrypted files of vars, which are not read. */
  vaults: readonly string[]
}>

/** @throws InventoryError */
export const readAnsible = (file: string, options: AnsibleOptions): ReadAnsible => {
  const { hosts: listed, groups, written, vaults, warnings } = load(file, [projectRoot, join(projectRoot, 'playbooks')])
  const extra = extraVarsOf(options.extraVars ?? [])
  const defaults = defaultsOf(options)
  const loaded = listed.map((host) => ({ ...host, vars: layered([defaults, host.vars, extra]) }))
  const { cluster, versions, downloads } = wholeOf(file, loaded, options)
  const used = new Set(CONNECTION_VARS)
  const hosts = loaded.map((host, index) => hostOf(host, cluster.network, used, options, options.lab?.hosts[index]))
  const isRead = (name: string) => used.has(name) || isSetting(name)
  const { lab } = options
  const inventory: Inventory = {
    ...{ file, hosts, groups, ansible: { written }, home: homeOf(lab?.file ?? file) },
    ...{ cluster, versions, downloads },
    ...(lab && { versions: lab.versions, downloads: lab.downloads }),
    ...(lab && { cluster: { ...cluster, name: lab.cluster.name, network: cluster.network && lab.cluster.network } }),
  }
  const overruled = hosts.find(({ ssh }) => !lab && options.user !== undefined && ssh.user !== options.user)
  return {
    ...{ inventory: Object.freeze(inventory), vaults },
    ignored: [...new Set(loaded.flatMap(({ vars }) => [...vars.keys()]))].filter((name) => !isRead(name)).sort(),
    warnings: [
      ...warnings,
      ...unreadIn(extra, isRead),
      ...(overruled
        ? [`ansible_user wins over --user, as for ${overruled.name}: pass -e ansible_user=${options.user}`]
        : []),
    ],
  }
}

/** The settings of ansible.cfg that are the defaults of vars. */
const CONFIGURED = {
  'defaults.remote_user': 'ansible_user',
  'defaults.remote_port': 'ansible_port',
  'defaults.private_key_file': 'ansible_private_key_file',
  'defaults.host_key_checking': 'ansible_host_key_checking',
  'defaults.transport': 'ansible_connection',
  'ssh_connection.ssh_args': 'ansible_ssh_args',
  'ssh_connection.ssh_common_args': 'ansible_ssh_common_args',
  'privilege_escalation.become_method': 'ansible_become_method',
}

const defaultsOf = ({ user, identityFile }: AnsibleOptions): Vars => {
  const config = ansibleConfig()
  const merging = config.get('defaults.hash_behaviour')
  if (merging?.value === 'merge')
    throw wrong(
      merging.at,
      'hash_behaviour = merge is not supported',
      'a var replaces an earlier one completely: write whole values, and remove the setting',
    )
  const all: (readonly [string, Value | undefined])[] = [
    ...Object.entries(CONFIGURED).map(([key, name]) => [name, config.get(key)] as const),
    ['ansible_user', user === undefined ? undefined : { value: user, at: '--user' }],
    ['ansible_private_key_file', identityFile === undefined ? undefined : { value: identityFile, at: '--private-key' }],
  ]
  return new Map(all.flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])))
}

/** The settings of the whole inventory, with the checks of inventory.yaml. */
const wholeOf = (file: string, loaded: readonly LoadedHost[], options: AnsibleOptions) => {
  refuseDiffering(loaded)
  const hosts = Object.fromEntries(loaded.map(({ name, vars }) => [name, settingsOf(vars)]))
  const { cluster: given, people, versions, downloads, written } = settingsOf(loaded[0]?.vars ?? new Map())
  const network = networkIn({ cluster: given, hosts }, written.network !== undefined)
  const cluster = { ...given, name: written.name ?? nameByDirectory(file), network, ...(people && { people }) }
  const placeOf = ([section, name, key]: YamlPath): string =>
    (section === 'hosts'
      ? loaded.find((host) => host.name === name)?.vars.get(key === 'slot' ? 'caravan_slot' : 'caravan_private_ip')
      : loaded[0]?.vars.get('caravan_cluster')
    )?.at ?? file
  const problems = [...networkProblems({ cluster, hosts }, placeOf), ...overrideProblems(options)]
  if (problems.length > 0) throw new InventoryError(problems.join('\n'))
  return { cluster, versions, downloads }
}

const hostOf = (
  { name, at, groups, vars }: LoadedHost,
  network: string,
  used: Set<string>,
  { roles, overrides = [], asksSudo = false }: AnsibleOptions,
  machine: Host | undefined,
): Host => {
  const { privateIp: given, slot, hostKeys = [], sudoPasswordFile } = settingsOf(vars)
  const privateIp = privateIpIn(network, given)
  const { address = name, ...ssh } = connectionOf(vars, asksSudo || sudoPasswordFile !== undefined)
  const ofRoles = [...schemasOf(roles)].map(([role, schema]) => {
    const own = givenTo(role, schema, vars)
    for (const value of own.values()) used.add(value.name).add(value.name.split('.')[0] ?? '')
    const ofLab = Object.entries(machine?.vars[role] ?? {}).flatMap(([key, value]) =>
      keysAt(schema, []).includes(key) && !own.has(key) ? [{ role, key, value }] : [],
    )
    return [role, roleVarsOf(role, schema, own, [...ofLab, ...overrides], at)]
  })
  const none = { user: undefined, port: undefined, identityFile: undefined }
  return Object.freeze({
    ...{ name, address, privateIp, slot, groups, vars: Object.fromEntries(ofRoles) },
    ssh: { ...none, hostKeys, sudoPasswordFile: pathIn(join(projectRoot, 'inventory.yaml'), sudoPasswordFile), ...ssh },
    ...(machine && { address: machine.address, ssh: machine.ssh, privateIp: privateIp && machine.privateIp }),
  })
}
