import { join } from 'node:path'
import { inspect } from 'node:util'
import { Vault } from 'ansible-vault'
import test, { type ExecutionContext } from 'ava'
import { refuseUnusableVars } from '../../../commands/shared/selection.ts'
import type { Host } from '../../../core/declare/host.ts'
import { ownVarsOf } from '../../../core/declare/role.ts'
import { defineRole, play, type Secret, z } from '../../../core/index.ts'
import { type AnsibleOptions, readAnsible } from '../../../core/inventory/ansible/index.ts'
import { ansibleVars, secretText } from '../../../core/inventory/ansible-vars.ts'
import { renderTemplate } from '../../../core/templates/jinja/index.ts'
import { machines } from '../../../testing/index.ts'
import { directoryWith } from './files.ts'

const app = defineRole(
  'app',
  z.strictObject({
    name: z.string().default('localhost'),
    allowFrom: z.string().default('0.0.0.0/0'),
    port: z.int().default(80),
    site: z.string().meta({ from: 'domain' }).default('none'),
    password: secretText.optional(),
  }),
  () => [],
)

const encrypted = (text: string) => new Vault({ password: 'open' }).encryptSync(text, 'prod')

const read = (t: ExecutionContext, files: Readonly<Record<string, string>>, more: Partial<AnsibleOptions> = {}) => {
  const directory = directoryWith(t, { hosts: '[web]\na\n[db]\nb', pass: 'open\n', ...files })
  const options = { roles: [app], roleNames: ['app'], vaultPasswordFile: join(directory, 'pass'), ...more }
  const { inventory, warnings } = readAnsible(join(directory, 'hosts'), options)
  const { hosts } = inventory
  const refuse = () => refuseUnusableVars([play(app)], hosts, inventory)
  return { directory, hosts, host: hosts[0] as Host, warnings, refuse }
}

test('resolves Jinja in the vars of a role and of the connection, and takes a var by its own name', (t) => {
  const { host } = read(t, {
    'group_vars/all.yml': `domain: shop.test
app: "{{ {'name': 'www.' ~ domain} }}"
app_port: "{{ 8000 + groups.all | length }}"
app_allow_from: "{{ hostvars[groups.db[0]].ansible_host }}"
ansible_host: "{{ inventory_hostname }}.{{ domain }}"`,
  })
  t.deepEqual(host.vars.app, { name: 'www.shop.test', allowFrom: 'b.shop.test', port: 8002, site: 'shop.test' })
  t.is(host.address, 'a.shop.test')
})

test('resolves a var with a fact once the host has reported it', (t) => {
  const { host, refuse } = read(t, { 'group_vars/all.yml': 'app_name: "{{ ansible_distribution_release }}"' })
  t.notThrows(refuse)
  t.is(ownVarsOf(app, { ...host, facts: machines.debian12 } as Host).name, 'bookworm')
})

test('warns about vars that nearly match those of a role', (t) => {
  const { warnings } = read(t, { 'group_vars/all.yml': 'app_allow_form: x\nport: 1\napp_repository: y' })
  t.deepEqual(
    warnings.map((warning) => warning.replace(/.*all\.yml:/, '')),
    [
      '1: app_allow_form does not reach the role app (did you mean "app_allow_from"?)',
      "2: port does not reach the role app: set app_port, or name it with .meta({ from: 'port' })",
    ],
  )
})

const chain = (length: number, value: (next: string) => string) =>
  `${Array.from({ length }, (_, index) => `v${index}: ${value(`"{{ v${index + 1} }}"`)}\n`).join('')}v${length}: x\napp_name: "{{ v0 }}"`

for (const [title, text, message] of [
  ['refer to each other too deeply', chain(60, (next) => next), /more than 50 deep/],
  ['multiply lists', chain(30, (next) => `[${next}, ${next}]`), /more than 200000 values/],
  ['multiply text', chain(30, (next) => (next + next).replace('""', '')), /more than 4000000/],
] as const)
  test(`rejects vars that ${title}`, (t) => {
    t.throws(read(t, { 'group_vars/web.yml': text }).refuse, { message })
  })

test('reads vaults with the password, and gives their text to a role only as a secret', (t) => {
  const { host, hosts, refuse } = read(t, {
    'group_vars/all/vault.yml': encrypted('vault_password: hunter2\napp_port: 81'),
    'group_vars/all/vars.yml': `app_password: "{{ vault_password }}"\nansible_become_pass: !vault ${JSON.stringify(encrypted('sudo2'))}`,
    'host_vars/b.yml': 'app_name: "x{{ vault_password | upper }}"',
  })
  t.is(ownVarsOf(app, host).password?.reveal(), 'hunter2')
  t.is(ownVarsOf(app, host).port, 81)
  t.is(host.ssh.sudoPassword?.(), 'sudo2')
  t.throws(refuse, {
    message: /^\S+b\.yml:1: app_name holds a secret from a vault, and the role takes it as plain text$/,
  })
  t.notRegex(inspect(hosts, { depth: null }), /hunter2|sudo2/i)
})

test('stops with a wrong vault password', (t) => {
  const { refuse } = read(t, { 'host_vars/a.yml': encrypted('app_allow_from: 10.0.0.1'), pass: 'wrong' })
  t.throws(refuse, { message: /a\.yml: the vault password is wrong/ })
})

test("gives a template the vars of roles, files and the inventory in Ansible's order", (t) => {
  const { directory, host, hosts } = read(
    t,
    {
      'roles/r/defaults/main.yml': 'a: default\nb: default\nlabel: "{{ item }}-{{ b }}"',
      'group_vars/all.yml': 'b: inventory\nc: inventory',
      'play.yml': 'c: file\nd: file',
      'roles/r/vars/main.yml': 'd: role\ne: role',
      'host_vars/a.yml': encrypted('token: hunter2'),
      'roles/r/templates/x.j2': '{{ [a, b, c, d, e, f, label, role_name] | join(" ") }} {% include "y.j2" %}',
      'roles/r/templates/y.j2': '{{ group_names }} {{ token is defined }}',
      'secret.j2': '{{ token }}',
      'fact.j2': '{{ ansible_mounts | default([]) }}',
    },
    { extraVars: ['f=extra'] },
  )
  const options = { roles: [join(directory, 'roles/r')], files: [join(directory, 'play.yml')] }
  const vars = ansibleVars({ host: { ...host, facts: machines.debian12 }, hosts }, options)
  const rendered = (name: string) => renderTemplate(join(directory, name), { ...vars, e: 'data', f: 'data', item: 1 })
  t.is(rendered('roles/r/templates/x.j2'), "default inventory file role data extra 1-inventory r ['web'] True")
  t.is((rendered('secret.j2') as Secret).reveal(), 'hunter2')
  t.throws(() => rendered('fact.j2'), { message: /ansible_mounts is not a var, and not among Caravan's facts/ })
})
