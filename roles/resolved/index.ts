import {
  defineRole,
  directory,
  type Finding,
  file,
  keptFiles,
  notOverruled,
  play,
  ready,
  service,
  template,
  z,
} from '../../core/index.ts'
import { CorednsVars } from '../coredns/index.ts'
import { resolvedHealth, resolves } from './health.ts'

export const ResolvedVars = z.strictObject({
  publicName: CorednsVars.shape.publicName.meta({ description: 'A public name that the host must resolve' }),
  resolver: z.enum(['systemd-resolved', 'external']).default('systemd-resolved').meta({
    description: 'external: something else resolves names for programs of the host; leave it alone, without a warning',
  }),
  keep: keptFiles,
})

/**
 * Lets programs on the host resolve Consul names. If systemd-resolved is installed, its global server becomes the
 * node's CoreDNS.
 * Source: resolved.conf(5), systemd-resolved.service(8) "Protocols and routing".
 */
const resolved = defineRole(
  'resolved',
  ResolvedVars,
  ({ host, vars }) => {
    if (!host.facts.resolved || vars.resolver === 'external') return []
    const content = template('resolved/caravan.conf.ejs', { address: host.privateIp })
    const conf = file('/etc/systemd/resolved.conf.d/90-caravan.conf', { content })
    const answers = (name: string) =>
      ready(`systemd-resolved answers ${name}`, {
        check: resolves(name),
        within: '30s',
        unit: 'systemd-resolved.service',
      })
    return [
      notOverruled(
        'systemd/resolved.conf',
        content,
        'remove it there, or declare another resolver: vars: { resolved: { resolver: external } }',
      ),
      directory('/etc/systemd/resolved.conf.d'),
      conf,
      service('systemd-resolved', { enabled: true, running: true, keep: vars.keep, restartOn: [conf] }),
      answers('consul.service.consul'),
      answers(vars.publicName),
    ]
  },
  {
    preflight: ({ host, vars }) => (host.facts.resolved || vars.resolver === 'external' ? [] : [notManaged]),
    isOff: ({ vars }) => vars.resolver === 'external',
    builtOn: ['coredns'],
    health: resolvedHealth,
  },
)
export default resolved

export const plays = [play(resolved)]

const notManaged: Finding = {
  level: 'warning',
  message: 'programs of the host cannot resolve names of Consul: systemd-resolved is not installed',
  hint: 'install systemd-resolved, or declare another resolver: vars: { resolved: { resolver: external } }',
}
