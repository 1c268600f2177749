/** Ansible's connection settings. Source: docs.ansible.com, "Connecting to hosts: behavioral inventory parameters" */
import { resolve } from 'node:path'
import type { SshSettings } from '../../declare/host.ts'
import { InventoryError } from '../../errors.ts'
import { withHome } from '../../local/directories.ts'
import { projectRoot } from '../../local/project.ts'
import { hostSchema } from '../schema.ts'
import { checkSchema } from '../schema-problems.ts'
import { wordsOf } from './python.ts'
import { obstacleIn, unmarked, type Vars, wrong } from './value.ts'
import { scalarOf } from './yaml.ts'

/** The names of each setting, after `ansible_`. A later one wins. Source: plugins/connection/ssh.py, become/sudo.py */
const NAMES = {
  address: ['host', 'ssh_host'],
  user: ['user', 'ssh_user'],
  port: ['port', 'ssh_port'],
  identityFile: ['private_key_file', 'ssh_private_key_file'],
  connection: ['connection'],
  shell: ['shell_type'],
  checksKeys: ['host_key_checking', 'ssh_host_key_checking'],
  become: ['become'],
  method: ['become_method'],
  becomeUser: ['become_user', 'sudo_user'],
  sudoPassword: ['become_password', 'become_pass', 'sudo_pass', 'sudo_password'],
  password: ['password', 'ssh_pass', 'ssh_password'],
  program: ['ssh_private_key', 'ssh_executable', 'become_exe', 'become_flags', 'sudo_exe', 'sudo_flags'],
  args: ['ssh_args'],
  commonArgs: ['ssh_common_args'],
  extraArgs: ['ssh_extra_args'],
} as const

export const CONNECTION_VARS = Object.values(NAMES).flatMap((names) => names.map((name) => `ansible_${name}`))

type Setting = Readonly<{ name: string; text: string; at: string }>
export type Connection = Partial<SshSettings> & Readonly<{ address?: string }>

/** The settings that the vars give. One that Caravan cannot honour fails only a run that connects to the host. */
export const connectionOf = (vars: Vars, hasSudoPassword: boolean): Connection => {
  const problems: InventoryError[] = []
  const tried = (work: () => Connection): Connection => {
    try {
      return work()
    } catch (error) {
      if (!(error instanceof InventoryError)) throw error
      problems.push(error)
      return {}
    }
  }
  const get = (key: keyof typeof NAMES) => settingOf(vars, key)
  const address = tried(() => checked('address', get('address')))
  const parts = [
    problems[0] === undefined ? address : { unknownAddress: problems[0].message },
    tried(() => refuseOthers(get)),
    ...(['user', 'port', 'identityFile'] as const).map((key) => tried(() => checked(key, get(key)))),
    tried(() => (isNo(get('checksKeys')) ? { acceptsNewKey: true } : {})),
    ...(['args', 'commonArgs', 'extraArgs'] as const).map((key) => tried(() => fromArguments(get(key)))),
    tried(() => {
      const password = hasSudoPassword ? undefined : get('sudoPassword')
      return password === undefined ? {} : { sudoPassword: () => password.text }
    }),
  ]
  const [first] = problems
  return Object.assign({}, ...parts, first && { refused: { message: first.message, hint: first.details.hint } })
}

const LEAVE_OUT = "leave the host out, as in --limit '!NAME'"

const settingOf = (vars: Vars, key: keyof typeof NAMES): Setting | undefined => {
  const name = NAMES[key].map((one) => `ansible_${one}`).findLast((one) => (vars.get(one)?.value ?? '') !== '')
  const given = vars.get(name ?? '')
  if (name === undefined || given === undefined) return undefined
  const obstacle = key === 'password' ? undefined : obstacleIn(given.value)
  const hint =
    key === 'sudoPassword'
      ? 'type it with -K, or set caravan_sudo_password_file'
      : `write the value itself, or pass -e ${name}=VALUE`
  if (obstacle !== undefined) throw wrong(given.at, `${name} ${obstacle}`, hint)
  return { name, at: given.at, text: String(unmarked(given.value)) }
}

const isNo = (setting: Setting | undefined): boolean => !(scalarOf(setting?.text.toLowerCase() ?? 'yes') ?? true)

const refuseOthers = (get: (key: keyof typeof NAMES) => Setting | undefined): Connection => {
  const allow = (setting: Setting | undefined, allowed: RegExp, why: string, hint = LEAVE_OUT) => {
    if (setting !== undefined && !allowed.test(setting.text.replace(/^ansible\.(builtin|legacy)\./, '')))
      throw wrong(setting.at, `${setting.name}: ${setting.text} is not supported, because ${why}`, hint)
  }
  allow(get('connection'), /^(ssh|smart|paramiko(_ssh)?)$/, 'Caravan connects only with SSH')
  allow(get('shell'), /^(sh|csh|fish)$/, 'Caravan requires a host with sh')
  allow(get('method'), /^sudo$/, 'Caravan becomes root only with sudo')
  allow(get('becomeUser'), /^root$/, 'Caravan works as root', 'set it in the plays of Ansible instead')
  if (isNo(get('become')) && get('user')?.text !== 'root')
    allow(get('become'), /^$/, 'Caravan works as root', 'allow it for this run: -e ansible_become=true')
  const [password, program] = [get('password'), get('program')]
  if (password !== undefined)
    throw wrong(
      password.at,
      `${password.name} is not supported, because Caravan stores no SSH password`,
      `log in with a key, or type the password at the prompt of ssh: -e ${password.name}=`,
    )
  if (program !== undefined)
    throw wrong(program.at, `${program.name} is not supported`, `run without it: -e ${program.name}=`)
  return {}
}

const checked = (key: 'address' | 'user' | 'port' | 'identityFile', setting: Setting | undefined): Connection => {
  if (setting === undefined) return {}
  const { name, text, at } = setting
  const value = key === 'port' && /^\d+$/.test(text) ? Number(text) : text
  const [problem] = checkSchema(hostSchema.pick({ [key]: true } as { address: true }), { [key]: value }).problems
  if (problem !== undefined) throw wrong(at, problem.message.replace(key, name))
  return { [key]: key === 'identityFile' ? resolve(projectRoot, withHome(text)) : value }
}

/** Options that tune a connection, or that Caravan's own settings make needless. */
const TUNING =
  /^(control(master|persist|path)|serveralive\w+|connect(timeout|ionattempts)|compression|tcpkeepalive|forward(agent|x11)|loglevel|batchmode|identitiesonly|preferredauthentications|(password|pubkey|kbdinteractive|gssapi)authentication)=|^userknownhostsfile=\/dev\/null$|^stricthostkeychecking=(yes|ask)$|^-[ACq]$/i
const JUMP = String.raw`[\w[][\w.@:,[\]-]*`

const fromArguments = (setting: Setting | undefined): Connection => {
  if (setting === undefined) return {}
  const words = [...wordsOf(setting.text, setting.at)]
  const found: Connection[] = []
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [, flag, attached] = /^-([oJ])(.*)$/s.exec(word) ?? []
    const value = flag === undefined ? word : attached || (words.shift() ?? '')
    const option = flag === 'J' ? `ProxyJump=${value}` : value.replace(/^(\w+)[ =]+/, '$1=')
    // the usual ProxyCommand is a jump host. No command is run.
    const jump = new RegExp(
      `^ProxyJump=(${JUMP})$|^ProxyCommand=ssh (?:-q )?(?:-W %h:%p (?:-q )?(${JUMP})|(${JUMP}) -W %h:%p)$`,
      'i',
    ).exec(option)
    if (jump) found.push({ jump: jump.slice(1).join('') })
    else if (/^StrictHostKeyChecking=(no|off|false|accept-new)$/i.test(option)) found.push({ acceptsNewKey: true })
    else if (!TUNING.test(option))
      throw wrong(
        setting.at,
        `${setting.name}: ${option.split('=')[0]} is not supported`,
        `put it into ~/.ssh/config, which Ansible reads too; or run without it: -e ${setting.name}=`,
      )
  }
  return Object.assign({}, ...found)
}
