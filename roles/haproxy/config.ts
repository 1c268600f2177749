import { createHash } from 'node:crypto'
import {
  type Cluster,
  type Host,
  passwordHash,
  type Resource,
  Secret,
  type Secrets,
  template,
  varsOf,
} from '../../core/index.ts'
import { CrateVars, USED_AFTER_LEAVING } from '../crate/vars.ts'
import { metricsAddress } from '../monitoring/vars.ts'
import { aliveAs, endpointOf, listeningOf, STATS_PORT } from './listen.ts'
import { publishSections } from './publish/config.ts'
import { publishBinds } from './publish/ports.ts'
import { haproxyConfig } from './resource/haproxy-config.ts'
import type { HaproxyVars } from './vars.ts'

export const CONFIG = '/etc/haproxy/haproxy.cfg'
export const PASSWORD = 'dataplaneapi-password'
export const SALT = 'dataplaneapi-salt'

type Input = Readonly<{ host: Host; cluster: Cluster; vars: HaproxyVars; secrets: Secrets }>

/** The text of haproxy.cfg, and the revision that HAProxy reports once it has loaded it. */
export type ConfigText = Readonly<{ content: string | Secret; revision: string }>

export const configText = (input: Input): ConfigText => {
  const { host, vars, cluster, secrets } = input
  const crate = varsOf(host, CrateVars)
  const asked = vars.dataplaneapi || cluster.expose === 'management'
  const data = {
    ...vars,
    ...listeningOf(input),
    httpService: vars.httpService ?? crate.httpService,
    pgService: vars.pgService ?? crate.pgService,
    metrics: metricsAddress(host, 'haproxy'),
    alive: aliveAs(crate).join(),
    // of those seconds Consul, a question a second and its repetition take three
    obsolete: `${USED_AFTER_LEAVING - 3}s`,
    hash: asked ? passwordHash(secrets.value(PASSWORD), secrets.value(SALT)) : undefined,
  }
  const rendered = (revision: string): string | Secret =>
    withExtra(joined(template('haproxy/haproxy.cfg.ejs', { ...data, revision }), publishSections(input)), vars.extra)
  const text = rendered('none')
  // without its address a host's is the same as that of all others, whose plans are shown together then
  const revision = createHash('sha256')
    .update((text instanceof Secret ? text.reveal() : text).replaceAll(host.privateIp, '(private)'))
    .digest('hex')
    .slice(0, 16)
  return { content: rendered(revision), revision }
}

const withExtra = (text: string | Secret, extra: string): string | Secret => {
  if (extra === '') return text
  // as the section was called when these lines were written
  const more = extra.replaceAll(/^(\s*frontend )stats(?=\s|$)/gm, '$1caravan_stats')
  return joined(text, more)
}

/** Both texts, one after the other; a secret where one of them is. */
const joined = (one: string | Secret, other: string | Secret): string | Secret => {
  if (other === '') return one
  const all = [one, other]
  const text = all.map((part) => (part instanceof Secret ? part.reveal() : part)).join('\n')
  const secrets = all.filter((part) => part instanceof Secret)
  const [first] = secrets
  return first === undefined
    ? text
    : Secret.of(
        first.name,
        text,
        secrets.flatMap(({ parts }) => parts),
      )
}

/** haproxy.cfg, which others may change too. Source: haproxy(1), -c */
export const config = ({ vars }: Input, { content }: ConfigText): Resource =>
  haproxyConfig(CONFIG, {
    content,
    group: 'haproxy',
    mode: '0640',
    foreign: vars.foreign,
    own: ['backend caravan_revision'],
    // from 3.3 on HAProxy refuses a frontend with the name of a backend
    formerly: {
      'frontend to_crate_http': 'frontend crate_http',
      'frontend to_crate_pg': 'frontend crate_pg',
      // many have a `listen stats` of their own
      'frontend caravan_stats': 'frontend stats',
      'backend caravan_revision': 'backend revision',
    },
    validate: VALIDATE,
  })

// HAProxy spends most of a check on loading all CAs for its HTTP client. A file that does not configure that client is
// first checked without them. Before 2.6 the setting is unknown, and the plain check decides.
const VALIDATE = `! grep -q httpclient "$1" &&
  printf 'global\\n httpclient.ssl.verify none\\n' | /usr/sbin/haproxy -c -f "$1" -f /dev/stdin >/dev/null 2>&1 ||
  /usr/sbin/haproxy -c -f "$1"`

/** Succeeds where HAProxy runs this configuration and listens where it says. Source: ss(8) */
export const runsConfig = (input: Input, { revision }: ConfigText): string => {
  const { http, pg } = listeningOf(input)
  const sockets = [...http, ...pg, ...publishBinds(input.vars)].map((bind) => {
    const { address, port } = endpointOf(bind)
    const filter = address === '*' ? `sport = :${port}` : `src ${address}:${port}`
    const [place = ''] = bind.split(' ')
    return `! grep -qE '^ *bind ${place.replaceAll(/[*.[\]]/g, '\\$&')}( |$)' ${CONFIG} || ss -Hltn '${filter}' | grep -q . || { echo 'nothing listens on ${place}'; exit 1; }`
  })
  return [
    `loaded=$(curl -qsS --noproxy '*' --max-time 3 http://127.0.0.1:${STATS_PORT}/caravan) || exit`,
    `[ "$loaded" = ${revision} ] || { echo 'HAProxy runs with another configuration: see journalctl -u haproxy'; exit 1; }`,
    ...sockets,
  ].join('\n')
}
