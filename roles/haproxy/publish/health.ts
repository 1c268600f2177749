import type { HealthCheck } from '../../../core/index.ts'
import { STATS_PORT } from '../listen.ts'
import type { HaproxyVars } from '../vars.ts'
import { PROGRAM } from './certificates.ts'
import { domainsOf, sitesOf } from './vars.ts'

export const publishHealth = ({ publish }: Pick<HaproxyVars, 'publish'>): readonly HealthCheck[] => [
  ...[...domainsOf(publish).keys()].map(certificateOf),
  ...[...new Set(sitesOf(publish).flatMap(({ service }) => service ?? []))].map(instancesOf),
]

const certificateOf = (domain: string): HealthCheck => ({
  name: `certificate of ${domain}`,
  ask: `${PROGRAM} state '${domain}'`,
  expect: 'valid for another three weeks; renewal starts a month before it expires',
  judge: (_, status) => status === 0,
})

/** Source: HAProxy management guide, "CSV format": 1 pxname, 2 svname, 18 status */
const instancesOf = (service: string): HealthCheck => ({
  name: `instances of ${service}`,
  ask: `curl -qfsS --noproxy '*' --max-time 8 'http://127.0.0.1:${STATS_PORT}/stats;csv' | awk -F, '$1 == "publish_${service}" && $2 ~ /^instance/ && $18 ~ /^UP/ { up++ } END { print up + 0 }'`,
  expect: `at least one that Consul calls healthy: nomad job status, and dig @127.0.0.1 -p 8600 ${service}.service.consul SRV`,
  judge: (answer) => Number(answer) > 0,
})
