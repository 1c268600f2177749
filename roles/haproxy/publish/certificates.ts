import {
  absent,
  command,
  consulApi,
  consulPolicy,
  consulTokens,
  derivedIdentity,
  derivedUuid,
  directory,
  file,
  type Host,
  isServer,
  onOne,
  packages,
  type Resource,
  type RoleInput,
  Secret,
  serversOf,
  service,
  template,
  varsOf,
} from '../../../core/index.ts'
import { BackupVars, place } from '../../backup/vars.ts'
import type { HaproxyVars } from '../vars.ts'
import { CERTIFICATES, CERTIFICATES_KEY, DNS_TOKEN, OWN, SERVED } from './config.ts'
import { accountKeyFrom } from './keys.ts'
import { domainsOf, type Publish } from './vars.ts'

type Input = RoleInput<HaproxyVars>

const SETTINGS = '/etc/caravan-certificates'
export const PROGRAM = '/usr/local/lib/caravan/certificates'
const UNIT = '/etc/systemd/system/caravan-certificates'

/** HAProxy needs the certificate directory and a self-signed certificate before it can load its configuration. */
export const beforeConfig = (input: Input): readonly Resource[] =>
  domainsOf(input.vars.publish).size === 0
    ? []
    : [
        ...packages(['openssl']),
        // HAProxy reads them as root, before it drops privileges
        directory(CERTIFICATES, { mode: '0700', secret: true }),
        directory(SERVED, { mode: '0700', secret: true }),
        command('haproxy has a certificate of its own', {
          unless: `[ -s ${OWN} ]`,
          run: `umask 077
new=$(mktemp -d ${CERTIFICATES}/new.XXXXXX) || exit
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 3650 -subj '/CN=no certificate yet' -keyout "$new/key" -out "$new/certificate" &&
  cat "$new/key" "$new/certificate" >"$new/both" && mv "$new/both" ${OWN}
status=$?
rm -rf "$new"
exit $status`,
        }),
      ]

/** The service that gets certificates from the authority and shares them among hosts. */
export const certificates = (input: Input): readonly Resource[] => {
  const { host, hosts, vars } = input
  // even if the server itself publishes nothing
  const access = isServer(host) && hosts.some((one) => publishedOn(one).length > 0) ? accessToConsul(input) : []
  if (domainsOf(vars.publish).size === 0) return [...access, ...off(input)]
  const files = [program(input), ...settings(input)]
  const unit = file(`${UNIT}.service`, { content: template('haproxy/caravan-certificates.service.ejs') })
  const timer = file(`${UNIT}.timer`, { content: template('haproxy/caravan-certificates.timer.ejs') })
  return [
    ...packages(['lego', 'age', 'curl']),
    directory('/usr/local/lib/caravan'),
    directory(SETTINGS, { mode: '0700' }),
    ...files,
    ...access,
    command('no certificate of a former domain', {
      unless: `[ -z "$(${PROGRAM} former ${publishedNames(input)})" ]`,
      run: `${PROGRAM} forget ${publishedNames(input)}`,
    }),
    unit,
    timer,
    // the service also runs when its timer starts
    service('caravan-certificates.timer', { enabled: true, running: true, restartOn: [...files, unit, timer] }),
  ]
}

/** The script contains no secrets. Source: lego's documentation, "Command Line" */
const program = ({ host, hosts, vars, secrets }: Input): Resource => {
  const [first = ''] = [...domainsOf(vars.publish).keys()].map((name) => name.replace(/^\*\./, ''))
  const { directory: authority, email } = vars.acme
  return file(PROGRAM, {
    content: template('haproxy/certificates.sh.ejs', {
      node: host.name,
      directory: authority,
      // Source: RFC 2142, 5
      email: email ?? `hostmaster@${first}`,
      thumbprint: accountKeyFrom(secrets.value(CERTIFICATES_KEY)).thumbprint,
      backup: hasBackups(host) ? '/usr/local/lib/caravan/backup' : '',
      asks: !hasBackups(host) || isServer(host) || !serversOf(hosts).some((one) => publishedOn(one).length > 0) ? 1 : 0,
    }),
    mode: '0755',
    validate: 'sh -n "$1"',
  })
}

/** With backups, a new cluster may soon be restored, including its certificates. Only servers can detect that. */
const hasBackups = (host: Host): boolean => place(varsOf(host, BackupVars)) !== undefined

const settings = ({ vars, secrets }: Input): readonly Resource[] => {
  const key = secrets.value(CERTIFICATES_KEY)
  const domains = domainsOf(vars.publish)
  const { ca } = vars.acme
  return [
    file(`${SETTINGS}/domains`, { content: [...domains].map(([name, kind]) => `${kind} ${name}\n`).join('') }),
    file(`${SETTINGS}/account.pem`, { content: accountKeyFrom(key).pem }),
    file(`${SETTINGS}/identity`, { content: lineOf(derivedIdentity(key, 'certificates in Consul')) }),
    file(`${SETTINGS}/consul.curl`, { content: curlAccess('X-Consul-Token: ', tokenFrom(key)) }),
    [...domains.values()].includes('dns')
      ? file(`${SETTINGS}/dns.curl`, { content: curlAccess('Authorization: Bearer ', secrets.value(DNS_TOKEN)) })
      : absent(`${SETTINGS}/dns.curl`),
    ca === undefined ? absent(`${SETTINGS}/authority.pem`) : file(`${SETTINGS}/authority.pem`, { source: ca }),
  ]
}

const publishedOn = ({ vars }: Host): readonly string[] => [
  ...domainsOf((vars.haproxy?.publish ?? {}) as Publish).keys(),
]

/**
 * Two `sh` words: this host's domains, and those of all hosts. File names and keys spell a wildcard `_.example.org`.
 */
const publishedNames = ({ host, hosts }: Input): string =>
  [publishedOn(host), hosts.flatMap(publishedOn)]
    .map((domains) => `'${[...new Set(domains)].sort().join(' ').replaceAll('*', '_')}'`)
    .join(' ')

const lineOf = (secret: Secret): Secret => Secret.of(secret.name, `${secret.reveal()}\n`, [secret])

const tokenFrom = (key: Secret): Secret => derivedUuid(key, 'consul token for certificates')

// Source: curl(1), "--config"
const curlAccess = (header: string, token: Secret): Secret =>
  Secret.of(
    `how ${token.name} is told`,
    `silent\nshow-error\nnoproxy = "*"\nconnect-timeout = 5\nmax-time = 30\nheader = "${header}${token.reveal()}"\n`,
    [token],
  )

/** Source: Consul's documentation, "ACL Rules", "Key/Value Rules", "Session Rules" */
const accessToConsul = ({ hosts, secrets }: Input): readonly Resource[] => {
  const other = secrets.other(CERTIFICATES_KEY)
  const api = consulApi(secrets.value('consul-management-token'))
  const serving = hosts.filter((host) => publishedOn(host).length > 0)
  return onOne(
    consulPolicy('caravan-certificates', {
      api,
      description: 'Shares certificates',
      rules: [
        'key_prefix "caravan/certificates/" { policy = "write" }\n',
        ...serving.map(({ name }) => `session "${name}" { policy = "write" }\n`),
      ].join(''),
    }),
    ...consulTokens('Certificates of published domains', {
      api,
      secret: tokenFrom(secrets.value(CERTIFICATES_KEY)),
      other: other && { ...other, secret: tokenFrom(other.secret) },
      policies: ['caravan-certificates'],
    }),
  )
}

/**
 * Removes the host's certificates and their service. Also deletes certificates from Consul that no other host serves.
 */
const off = (input: Input): readonly Resource[] => [
  command('no certificates of former domains', {
    unless: `[ ! -e ${SETTINGS} ]`,
    run: `systemctl disable --now caravan-certificates.timer caravan-certificates.service 2>/dev/null
systemctl reset-failed caravan-certificates.service 2>/dev/null || :
[ ! -x ${PROGRAM} ] || ${PROGRAM} forget ${publishedNames(input)} || exit
rm -f ${PROGRAM} ${UNIT}.service ${UNIT}.timer
rm -rf ${CERTIFICATES}
systemctl daemon-reload
rm -rf ${SETTINGS}`,
    loses: [CERTIFICATES, SETTINGS],
  }),
]
