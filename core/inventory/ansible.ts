import { isIP } from 'node:net'
import { InventoryError } from '../errors.ts'

type Group = Readonly<Record<string, unknown>>
type Entry = readonly [pattern: string, address: string | undefined]

const isGroup = (value: unknown): value is Group => typeof value === 'object' && value !== null && !Array.isArray(value)

const addressIn = (vars: unknown): string | undefined => {
  if (!isGroup(vars)) return undefined
  return vars.ansible_connection === 'local' ? 'localhost' : (vars.ansible_host ?? vars.ansible_ssh_host)?.toString()
}

const entriesInYaml = (group: unknown): readonly Entry[] => {
  if (!isGroup(group)) return []
  // `ansible-inventory --list` prints names in lists, and their vars in `_meta.hostvars`
  const hosts = group.hosts ?? group.hostvars
  const listed = Array.isArray(hosts) ? hosts.map((name): Entry => [String(name), undefined]) : []
  return [
    ...(isGroup(hosts) ? Object.entries(hosts).map(([name, vars]): Entry => [name, addressIn(vars)]) : listed),
    ...(isGroup(group.children) ? Object.values(group.children).flatMap(entriesInYaml) : []),
  ]
}

/** Reads sections such as `[web]`, but not `[web:vars]`. */
const entriesInIni = (text: string): readonly Entry[] => {
  let hasMachines = true
  return text.split(/\r?\n/).flatMap((line): readonly Entry[] => {
    const section = /^\s*\[([^\]]*)\]\s*(?:[#;].*)?$/.exec(line)?.[1]
    if (section !== undefined) hasMachines = !section.includes(':')
    const [pattern, ...vars] = line
      .replace(/(^\s*;|(^|\s)#).*/, '')
      .trim()
      .split(/\s+/)
    if (section !== undefined || !hasMachines || !pattern) return []
    return [[pattern, addressIn(Object.fromEntries(vars.map((word) => word.replaceAll(/["']/g, '').split('='))))]]
  })
}

/** The hint lists at most this many machines. More would fill the screen. */
const MOST = 100

/** `web-[08:10]` → `web-08`, `web-09`, `web-10`. Supports letters and steps. Returns at most MOST + 1 names. */
const expanded = (pattern: string): readonly string[] => {
  const [, head = '', first = '', last = '', step = '1', tail = ''] =
    /^(.*?)\[(\d+|[a-z]):(\d+|[a-z])(?::(\d+))?\](.*)$/i.exec(pattern) ?? []
  if (first === '') return [pattern]
  const isNumber = /\d/.test(first)
  const [from, to] = isNumber ? [Number(first), Number(last)] : [first.charCodeAt(0), last.charCodeAt(0)]
  const length = Math.min(MOST + 1, Math.max(0, Math.floor((to - from) / (Number(step) || 1)) + 1)) || 0
  const names = Array.from({ length }, (_, index) => {
    const value = from + index * (Number(step) || 1)
    return isNumber ? String(value).padStart(first.startsWith('0') ? first.length : 0, '0') : String.fromCharCode(value)
  })
  const ends = expanded(tail)
  return names.flatMap((name) => ends.map((end) => `${head}${name}${end}`)).slice(0, MOST + 1)
}

/** Each machine's address, once. A machine may be in several groups, with its address in only one. */
const addressesOf = (entries: readonly Entry[]): readonly string[] => {
  const known = new Map<string, string | undefined>()
  for (const [pattern, address] of entries)
    for (const host of expanded(pattern)) {
      const name = host.replace(/^(?:([^:]+)|\[(.+)\]):\d+$/, '$1$2')
      known.set(name, known.get(name) ?? address)
    }
  const all = [...known].map(([name, address]) => address ?? name)
  return [...new Set(all)].filter(isRemote)
}

const isRemote = (address: string): boolean =>
  (/^\w[\w.-]*$/.test(address) || isIP(address) === 6) && !/^(localhost|127\.[\d.]+|::1)$/.test(address)

/**
 * Rejects an Ansible inventory, with a hint on how to convert it.
 * @throws InventoryError
 * Source: docs.ansible.com, "How to build your inventory"
 */
export const refuseAnsible = (file: string, text: string, value: unknown): void => {
  const groups = isGroup(value) && !('hosts' in value) ? Object.values(value) : []
  const isYaml = groups.some((group) => isGroup(group) && [group.hosts, group.children, group.hostvars].some(isGroup))
  const isIni = !isGroup(value) && /^\uFEFF?\[[\w.-]+(:\w+)?\][ \t]*([#;].*)?$|[ \t]ansible_\w+=/m.test(text)
  const isHetzner =
    isGroup(value) && /^(hetzner\.hcloud\.)?hcloud$/.test(typeof value.plugin === 'string' ? value.plugin : '')
  if (!isYaml && !isIni && !isHetzner) return
  const machines = isHetzner ? [] : addressesOf(isYaml ? groups.flatMap(entriesInYaml) : entriesInIni(text))
  const named = machines.length > MOST ? 'ADDRESSES' : machines.join(',') || 'ADDRESSES'
  const flag = isHetzner ? '--hetzner NAMES_OR_LABEL' : `--hosts ${named}`
  throw new InventoryError(`${file}: this is an inventory of Ansible, which Caravan does not read`, {
    hint: `npx zx playbooks/setup.mjs ${flag} writes one of Caravan's from its machines`,
  })
}
