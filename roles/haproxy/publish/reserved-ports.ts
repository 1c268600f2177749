import { PORTS } from '../../shared/metrics.ts'
import { tcpPortsBoundBy } from '../extra-binds.ts'
import { type Problem, type Publish, tcpPortsOf } from './vars.ts'

type Bind = 'httpBind' | 'httpsBind' | 'pgBind'
type Vars = Readonly<{ publish: Publish; extra: string } & { [Name in Bind]?: readonly string[] | undefined }>

/** Ports and ranges by their user. */
type Reserved = Readonly<Record<string, readonly (number | string)[]>>

// A published port binds all addresses, so listeners on loopback count. So do roles that are off, because a later run
// may turn them on. Source: the templates of these roles
const OF_CLUSTER: Reserved = {
  "the hosts' SSH": [22],
  'published domains': [80, 443],
  CoreDNS: [53, 8054, 8055],
  Consul: [8300, 8301, '8500-8503', 8600],
  Nomad: ['4646-4648'],
  "Nomad's dynamic ports, 20000 to 32000": ['20000-32000'],
  "HAProxy's statistics": [8404],
  'the Data Plane API': [5555],
  monitoring: [...Object.values(PORTS), 9093],
}

const portsOfBinds = (binds: readonly string[]) => binds.flatMap((bind) => tcpPortsBoundBy(`bind ${bind}`))

const ofVars = ({ httpBind, httpsBind, pgBind, extra }: Vars): Reserved => ({
  'CrateDB (haproxy.httpBind)': httpBind ? portsOfBinds(httpBind) : [4200],
  'CrateDB (haproxy.httpsBind)': httpsBind ? portsOfBinds(httpsBind) : [4443],
  'CrateDB (haproxy.pgBind)': pgBind ? portsOfBinds(pgBind) : [5432],
  'a bind in haproxy.extra': tcpPortsBoundBy(extra),
})

export const includesPort = (portOrRange: number | string, port: number): boolean => {
  const [first = 0, last = first] = `${portOrRange}`.split('-').map(Number)
  return first <= port && port <= last
}

/** The conflicts of published TCP ports that the vars alone show, so that the error has the inventory's line. */
export const reservedPortProblems = (vars: Vars): readonly Problem[] =>
  tcpPortsOf(vars.publish).flatMap(({ key, port }) =>
    Object.entries({ ...OF_CLUSTER, ...ofVars(vars) })
      .filter(([, ranges]) => ranges.some((range) => includesPort(range, port)))
      .map(([user]) => ({ key, message: `port ${port} is reserved for ${user}: publish another port` })),
  )
