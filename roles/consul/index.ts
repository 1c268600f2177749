import {
  defineRole,
  type Finding,
  file,
  type Host,
  ready,
  serversOf,
  servesCertificate,
  service,
  template,
} from '../../core/index.ts'
import { guarded } from '../firewall/guarded.ts'
import { FirewallVars } from '../firewall/vars.ts'
import { agentFiles, CERTIFICATE, peersOf } from './files.ts'
import { consulHealth } from './health.ts'
import { install } from './install.ts'
import { agentIdentity, agentOwnership } from './ownership.ts'
import { ConsulVars, consulPorts, consulSecrets, httpsPort } from './vars.ts'

/** An agent of Consul: a server on the hosts of the group `servers`, a client elsewhere. With TLS, and ACLs that deny. */
export default defineRole(
  'consul',
  ConsulVars,
  (input) => {
    const { host, hosts, cluster } = input
    const installed = install(input)
    const files = agentFiles(input, installed)
    const unit = file('/etc/systemd/system/consul.service', {
      content: template('consul/consul.service.ejs', {
        program: installed.program,
        // an agent is ready once it has found another one, and one alone never does. Source: hashicorp/consul issue 16844
        type: peersOf(host, hosts).length === 0 ? 'exec' : 'notify',
      }),
    })
    return [
      ...guarded('consul', { host, cluster, ports: consulPorts(input) }),
      agentOwnership(input),
      agentIdentity(input),
      ...installed.resources,
      ...files.resources,
      unit,
      service('consul', {
        enabled: true,
        running: true,
        keep: input.vars.keep,
        // whether it found the others is for the gate to say
        noBlock: true,
        restartOn: [...installed.restartOn, unit, ...files.restartOn],
        reloadOn: files.reloadOn,
      }),
      ready('consul shows its certificate', {
        check: servesCertificate(`${host.privateIp}:${httpsPort(cluster)}`, CERTIFICATE),
        within: '60s',
        unit: 'consul.service',
      }),
    ]
  },
  {
    secrets: consulSecrets,
    products: ({ from, version }) => (from === 'release' ? { consul: version } : {}),
    preflight: ({ host, hosts }) => oddServers(host, serversOf(hosts)),
    health: consulHealth,
    ports: consulPorts,
    access: () => [{ topic: 'Consul', open: ['tunnel'] }],
    reads: [FirewallVars],
  },
)

const oddServers = (host: Host, servers: readonly Host[]): readonly Finding[] =>
  servers.length % 2 === 1 || servers[0]?.name !== host.name
    ? []
    : [
        {
          level: 'warning',
          message: `the group servers has ${servers.length} hosts, and an even number tolerates no more failures than one server fewer`,
          hint: 'use 1, 3 or 5 servers; the remaining hosts are clients',
        },
      ]
