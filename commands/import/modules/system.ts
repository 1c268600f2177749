import { unsupported } from '../../../core/imported/stop.ts'
import { type Code, call, literal, script, several } from '../write/code.ts'
import type { Mapping, Mappings, Options } from '../write/options.ts'
import { guarded, lasting } from './common.ts'

/** The setting stays in Ansible's file, which would otherwise override that of `sysctl()` at boot. */
const sysctl: Mapping = (task) => {
  task.expect('ignoreerrors', 'false')
  const [skipsReload, sets] = [task.flag('reload', false), task.flag('sysctl_set')]
  const unlessSet = sets === undefined ? skipsReload : `${skipsReload} && !${sets}`
  const setting = (value: Code | undefined) =>
    call('sysctlLine', task.need('text', 'name|key'), {
      value,
      file: task.read('path', 'sysctl_file'),
      onlyAtBoot: skipsReload === undefined || sets === 'true' ? undefined : unlessSet,
    })
  task.ignore('value|val')
  return task.choose('state', 'present', {
    present: () => setting(task.need('text', 'value|val')),
    absent: () => setting(undefined),
  })
}

const ufwRule = (task: Options): Code => {
  task.expect('delete', 'false')
  const pair = (word: string, name: string) => (task.has(name) ? [literal(word), task.need('text', name)] : [])
  const words = [
    task.need('text', 'rule'),
    ...(task.has('direction') ? [task.need('text', 'direction')] : []),
    ...pair('on', 'interface|if'),
    ...[literal('from'), task.readOr('text', 'from_ip|from|src', 'any'), ...pair('port', 'from_port')],
    ...[literal('to'), task.readOr('text', 'to_ip|to|dest', 'any'), ...pair('port', 'to_port|port')],
    ...[...pair('proto', 'proto|protocol'), ...pair('app', 'name|app'), ...pair('comment', 'comment')],
  ]
  const unless = script`found=$(LC_ALL=C ufw --dry-run ${`[${words}]`}) && ! echo "$found" | grep -qv ^Skipping`
  return lasting(task, script`ufw ${`[${words}]`}`, unless)
}

const ufwPolicy = (task: Options): Code => {
  const chain = task.choose('direction', 'incoming', { incoming: '"INPUT"', outgoing: '"OUTPUT"', routed: '"FORWARD"' })
  const target = task.choose('default|policy', '', { allow: '"ACCEPT"', deny: '"DROP"', reject: '"REJECT"' })
  const run = script`ufw default ${task.need('text', 'default|policy')} ${task.readOr('text', 'direction', 'incoming')}`
  return lasting(task, run, script`grep -q ^DEFAULT_${chain}_POLICY=.${target} /etc/default/ufw`, 'policy')
}

const ufwState = (task: Options, verb: string, status: string) => () =>
  lasting(task, literal(`ufw --force ${verb}`), literal(`LC_ALL=C ufw status | grep -qx 'Status: ${status}'`), verb)

export const SYSTEM: Mappings = {
  sysctl,

  hostname: (task) => {
    task.expect('use', 'systemd', 'debian')
    return call('hostname', task.need('text', 'name'))
  },

  timezone: (task) => {
    const zone = task.need('text', 'name')
    return lasting(
      task,
      script`timedatectl set-timezone ${zone}`,
      script`[ "$(timedatectl show -p Timezone --value)" = ${zone} ]`,
    )
  },

  locale_gen: (task) => {
    task.expect('state', 'present')
    const run = script`line=$(grep -m 1 ^${'name'}' ' /usr/share/i18n/SUPPORTED) && sed -i "s/^# *$line/$line/" /etc/locale.gen && locale-gen`
    return `${task.need('list', 'name')}.map((name) => ${lasting(task, run, script`[ -z "$(LC_ALL=${'name'} locale 2>&1 >/dev/null)" ]`)})`
  },

  modprobe: (task) => {
    const name = task.need('text', 'name')
    const loaded = () => lasting(task, script`modprobe ${name}`, script`test -e "/sys/module/$(echo ${name} | tr - _)"`)
    return task.choose('state', 'present', {
      present: () =>
        task.choose('persistent', 'disabled', { disabled: loaded, present: () => call('kernelModule', name) }),
      absent: () =>
        guarded(task, script`modprobe -r ${name}`, script`! grep -q "^$(echo ${name} | tr - _) " /proc/modules`),
    })
  },

  mount: (task) => {
    task.expect('state', 'mounted')
    if (/^\/dev\/([sv]d|xvd|nvme)/.test(task.raw('src')))
      unsupported('the name of the device may change at a boot', 'give mount() its UUID')
    return call('mount', task.need('path', 'path|name'), {
      source: task.need('text', 'src'),
      fsType: task.need('text', 'fstype'),
      options: task.read('list', 'opts'),
      dump: task.has('dump') ? task.choose('dump', '0', { 0: '0', 1: '1' }) : undefined,
      pass: task.has('passno') ? task.choose('passno', '0', { 0: '0', 1: '1', 2: '2' }) : undefined,
    })
  },

  alternatives: (task) => {
    task.expect('state', 'selected')
    const [name, path] = [task.need('text', 'name'), task.need('path', 'path')]
    const install = () => {
      const run = script`update-alternatives --install ${task.need('path', 'link')} ${name} ${path} ${task.readOr('text', 'priority', '50')}`
      return lasting(task, run, script`update-alternatives --list ${name} | grep -qxF ${path}`, 'install')
    }
    const unless = script`[ "$(readlink /etc/alternatives/${name})" = ${path} ]`
    return several(
      task.has('link') && install(),
      guarded(task, script`update-alternatives --set ${name} ${path}`, unless),
    )
  },

  apache2_module: (task) => {
    const name = task.need('text', 'name')
    task.ignore('identifier', 'ignore_configcheck')
    return task.choose('state', 'present', {
      present: () => lasting(task, script`a2enmod ${name}`, script`test -e /etc/apache2/mods-enabled/${name}.load`),
      absent: () => guarded(task, script`a2dismod ${name}`, script`test ! -e /etc/apache2/mods-enabled/${name}.load`),
    })
  },

  ufw: (task) => {
    const states = { enabled: ufwState(task, 'enable', 'active'), disabled: ufwState(task, 'disable', 'inactive') }
    return several(
      task.has('rule') && ufwRule(task),
      task.has('default|policy') && ufwPolicy(task),
      task.has('state') && task.choose('state', '', states),
    )
  },
}
