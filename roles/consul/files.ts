import {
  type Cluster,
  certificate,
  directory,
  file,
  type Host,
  type HostWithFacts,
  isServer,
  noOthersIn,
  publicNamesOf,
  type Resource,
  type RoleInput,
  type Secret,
  serversOf,
  template,
} from '../../core/index.ts'
import { isMonitored } from '../monitoring/vars.ts'
import type { Installation } from './install.ts'
import { type ConsulVars, httpsPort } from './vars.ts'

type Input = Pick<RoleInput<ConsulVars>, 'host' | 'hosts' | 'cluster' | 'vars' | 'secrets'>

export const CONFIG = '/etc/consul.d'
export const JOIN = `${CONFIG}/consul-join.hcl`
export const DATA = '/opt/consul'
export const CERTIFICATE = `${CONFIG}/tls/agent.pem`
export const TOKENS = `${CONFIG}/consul-tokens.hcl`
// what the agent reads is not its own to change
export const OURS = { group: 'consul', mode: '0640' }
const PRIVATE = { group: 'consul', mode: '0750' }

export type AgentFiles = Readonly<{
  resources: readonly Resource[]
  /** Read at start alone. */
  restartOn: readonly Resource[]
  /** Read again on a reload. */
  reloadOn: readonly Resource[]
}>

/** The other servers that an agent looks for when it starts. Without itself, so that being ready means having found one. */
export const peersOf = (host: Host, hosts: readonly Host[]): readonly string[] =>
  serversOf(hosts)
    .filter(({ name }) => name !== host.name)
    .map(({ privateIp }) => privateIp)

/** Everything in /etc/consul.d. Source: consul's documentation, "Agents configuration file reference". */
export const agentFiles = (input: Input, { program }: Installation): AgentFiles => {
  const { secrets, vars } = input
  const ca = file(`${CONFIG}/tls/ca.pem`, { ...OURS, content: secrets.ca('consul-ca').trusted })
  const identity = certificateFor(input)
  const [main, joining, further] = configFiles(input, program)
  return {
    resources: [
      noOthersIn(CONFIG, {
        role: 'consul',
        endings: ['.hcl', '.json'],
        except: [main.id, joining.id, further.id, TOKENS, ...keptBy(vars)],
      }),
      directory(CONFIG, PRIVATE),
      directory(`${CONFIG}/tls`, PRIVATE),
      directory(DATA, { ...PRIVATE, owner: 'consul', purge: true }),
      ca,
      identity,
      main,
      joining,
      further,
    ],
    // what is in consul-join.hcl matters only to an agent that starts for the first time, or again anyway
    restartOn: [main, further],
    reloadOn: [ca, identity],
  }
}

/** The paths of the foreign files that stay: the agent reads them too, so ours are tried beside them. */
export const keptBy = ({ keep }: ConsulVars): readonly string[] => keep.map((name) => `${CONFIG}/${name}`)

/** Each is tried together with those before it, in the order in which the agent reads them. */
const configFiles = (input: Input, program: string) => {
  const { host, hosts, vars, secrets } = input
  const checked = (name: string, content: string | Secret, siblings: readonly string[] = []) =>
    file(`${CONFIG}/${name}`, {
      ...OURS,
      content,
      validate: `${program} validate -quiet "\${1%/*}"`,
      siblings: [...siblings, ...keptBy(vars)],
    })
  const main = checked('consul.hcl', template('consul/consul.hcl.ejs', settingsOf(input)))
  const joining = checked(
    'consul-join.hcl',
    template('consul/consul-join.hcl.ejs', {
      key: secrets.value('consul-gossip-key'),
      peers: peersOf(host, hosts),
      expect: isServer(host) ? serversOf(hosts).length : null,
      // what others call bootstrapping: the first leader makes it a token
      management: isServer(host) ? secrets.value('consul-management-token') : null,
    }),
    [main.id],
  )
  // read after the others, so that it wins
  const settings = `${JSON.stringify(vars.settings, null, 2)}\n`
  const further = checked('settings.json', settings, [main.id, joining.id, TOKENS])
  return [main, joining, further] as const
}

const certificateFor = ({ host, cluster, secrets }: Input) => {
  const { datacenter, expose } = cluster
  // Source: `consul tls cert create`; servers of other names are refused by verify_server_hostname
  const own = isServer(host)
    ? [`server.${datacenter}.consul`, `${host.name}.server.${datacenter}.consul`]
    : [`client.${datacenter}.consul`]
  return certificate(CERTIFICATE, {
    ...OURS,
    subject: own[0] as string,
    names: [...own, 'localhost', '127.0.0.1', host.privateIp, ...(expose === 'management' ? publicNamesOf(host) : [])],
    ca: secrets.ca('consul-ca'),
  })
}

const settingsOf = ({ host, cluster, vars }: Input) => ({
  datacenter: cluster.datacenter,
  name: host.name,
  server: isServer(host),
  address: host.privateIp,
  https: { port: httpsPort(cluster), addresses: httpsAddresses(host, cluster) },
  raftMultiplier: vars.raftMultiplier,
  metrics: isMonitored(host),
})

/** In management the loopback has the same port without TLS. */
const httpsAddresses = ({ privateIp, facts }: HostWithFacts, { expose }: Cluster): string => {
  if (expose === 'private') return `127.0.0.1 ${privateIp}`
  const { publicInterface } = facts
  // it is a pattern. Source: hashicorp/go-sockaddr, template
  return publicInterface === undefined ? privateIp : `${privateIp} {{ GetInterfaceIP "^${publicInterface}$" }}`
}
