import { execFile } from 'node:child_process'
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import type { Cluster } from '../../core/declare/host.ts'
import { isSecret } from '../../core/secrets/secret.ts'
import haproxy from '../../roles/haproxy/index.ts'
import { accountKeyFrom } from '../../roles/haproxy/publish/keys.ts'
import { needs } from '../programs/needs.ts'
import { sandbox } from '../resources/law.ts'
import { declared, facts, hosts, releasesOf, secretsOf, textOf } from './fixtures.ts'
import { type RealConsul, realConsul } from './real-consul.ts'

const MANAGEMENT = 'c0a80000-0000-4000-8000-000000000001'
const cluster: Cluster = { name: 'caravan', datacenter: 'dc1', network: '10.33.0.0/16', expose: 'private' }
const secrets = secretsOf(haproxy.secrets)
const { thumbprint } = accountKeyFrom(secrets.value('certificates-key'))

type Ran = Readonly<{ code: number; out: string }>
type Node = Readonly<{
  root: string
  /** Runs the program with these words. */
  call: (...words: readonly string[]) => Promise<Ran>
  served: () => readonly string[]
  /** How often the authority was asked, and HAProxy reloaded. */
  asked: () => number
  reloads: () => number
}>

// `lego --path DIRECTORY --domains DOMAIN … run`, with an authority whose certificates last as long as `days` says
const LEGO = `
while [ $# -gt 0 ]; do case $1 in --path) path=$2 ;; --domains) domain=$2 ;; esac; shift; done
echo "$domain" >>"$ROOT/asked"
ls "$path"/accounts/*/*/keys/*.key >/dev/null || exit 9
if [ -s "$ROOT/refusal" ]; then cat "$ROOT/refusal"; exit 1; fi
mkdir -p "$path/certificates"
name=$path/certificates/$(echo "$domain" | sed 's/^\\*/_/')
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days "$(cat "$ROOT/days")" -subj "/CN=$domain" -keyout "$name.key" -out "$name.crt" 2>/dev/null`

/** A host that serves these domains: the real program, with directories of its own and an authority that is none. */
const node = (
  t: ExecutionContext,
  consul: RealConsul,
  publish: Record<string, unknown>,
  leads: Readonly<{ port: number }> | undefined,
): Node => {
  const root = sandbox(t)
  const own = { ...hosts[0], vars: { haproxy: { publish } } }
  const all = declared(haproxy, own, facts.debian12, { publish }, { cluster, secrets, releases: releasesOf('2.9.27') })
  for (const name of ['bin', 'served', 'settings', 'run']) mkdirSync(join(root, name))
  for (const { id, want } of all.filter(({ id }) => id.startsWith('/etc/caravan-certificates/')))
    if (want.content !== undefined)
      writeFileSync(
        join(root, 'settings', id.split('/').at(-1) ?? ''),
        isSecret(want.content) ? want.content.reveal() : want.content,
      )
  const commands = {
    lego: LEGO,
    systemctl: 'case "$*" in reload*) echo x >>"$ROOT/reloads" ;; esac',
    getent: leads === undefined ? 'exit 2' : '[ "$1" != ahostsv4 ] || echo "127.0.0.1 STREAM $2"',
  }
  for (const [name, script] of Object.entries(commands)) {
    writeFileSync(join(root, 'bin', name), `#!/bin/sh\n${script}\n`)
    chmodSync(join(root, 'bin', name), 0o755)
  }
  writeFileSync(join(root, 'days'), '90')
  const program = textOf(all, '/usr/local/lib/caravan/certificates')
    .replaceAll('/etc/caravan-certificates', join(root, 'settings'))
    .replaceAll('/etc/haproxy/caravan-certificates/served', join(root, 'served'))
    .replaceAll('/run/', `${root}/run/`)
    .replaceAll('http://127.0.0.1:8500', consul.url)
    .replaceAll(':80:', `:${leads?.port}:`)
    .replaceAll('"http://$1/', `"http://$1:${leads?.port}/`)
  const path = join(root, 'program')
  writeFileSync(path, program)
  const lines = (name: string) =>
    existsSync(join(root, name)) ? readFileSync(join(root, name), 'utf8').split('\n').length - 1 : 0
  return {
    root,
    call: (...words) =>
      new Promise((resolve) => {
        const env = { PATH: `${root}/bin:${process.env.PATH}`, ROOT: root }
        execFile('sh', [path, ...words], { env }, (error, stdout, stderr) =>
          resolve({ code: error ? Number(error.code) : 0, out: `${stdout}${stderr}`.trim() }),
        )
      }),
    served: () => readdirSync(join(root, 'served')).sort(),
    asked: () => lines('asked'),
    reloads: () => lines('reloads'),
  }
}

/** What answers challenges, as HAProxy does on each host. */
const challenged = async (t: ExecutionContext, thumb = thumbprint): Promise<{ port: number }> => {
  const server = createServer(({ url = '' }, response) => response.end(`${url.split('/').at(-1)}.${thumb}`))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => server.close())
  return { port: (server.address() as AddressInfo).port }
}

const started = async (t: ExecutionContext): Promise<RealConsul> => {
  const consul = await realConsul(t, MANAGEMENT)
  const all = declared(
    haproxy,
    { ...hosts[0], vars: { haproxy: { publish: SHOP } } },
    facts.debian12,
    { publish: SHOP },
    {
      cluster,
      secrets,
      releases: releasesOf('2.9.27'),
      hosts: [{ ...hosts[0], vars: { haproxy: { publish: SHOP } } }],
    },
  )
  for (const { type, want } of all.filter(({ type }) => type.name === 'http')) {
    const { method, path, body } = want.apply(undefined)
    const { status } = await consul.ask(MANAGEMENT, path, method, revealedIn(body))
    t.is(status, 200, `${type.name} ${path}`)
  }
  return consul
}

const revealedIn = (body: Record<string, unknown>): unknown =>
  Object.fromEntries(Object.entries(body).map(([name, value]) => [name, isSecret(value) ? value.reveal() : value]))

const SHOP = { 'shop.example.com': { service: 'shop' } }

needs(
  'consul',
  'age',
  'curl',
  'openssl',
)('for real: one host requests the certificate, all serve it, and a new host reuses it', async (t) => {
  const consul = await started(t)
  const port = await challenged(t)
  const nodes = [1, 2, 3].map(() => node(t, consul, SHOP, port))
  const ran = await Promise.all(nodes.map(({ call }) => call('run')))
  t.deepEqual(
    ran.map(({ code }) => code),
    [0, 0, 0],
    JSON.stringify(ran),
  )
  t.is(
    nodes.reduce((sum, { asked }) => sum + asked(), 0),
    1,
    JSON.stringify(ran),
  )
  const contents = [...nodes, node(t, consul, SHOP, port)]
  t.is((await contents[3]?.call('run'))?.code, 0)
  const texts = contents.map(({ root }) => readFileSync(join(root, 'served/shop.example.com.pem'), 'utf8'))
  t.is(new Set(texts).size, 1)
  t.regex(texts[0] ?? '', /^# from https:\/\/acme-v02\S+\n-----BEGIN .*PRIVATE KEY-----.*BEGIN CERTIFICATE/s)
  t.is(contents[3]?.asked(), 0)
  for (const { root, reloads } of contents) {
    t.is(statSync(join(root, 'served/shop.example.com.pem')).mode & 0o777, 0o600)
    t.is(reloads(), 1)
    t.deepEqual(readdirSync(join(root, 'run')), ['caravan-certificates.lock'])
  }
  const { body } = await consul.ask(MANAGEMENT, '/v1/kv/caravan/certificates/pem/shop.example.com?raw')
  t.regex(String(body), /^age-encryption\.org/)
})

needs(
  'consul',
  'age',
  'curl',
  'openssl',
)('for real: renews a certificate in the last third of its life, and deletes a removed domain', async (t) => {
  const consul = await started(t)
  const port = await challenged(t)
  const [one, other] = [node(t, consul, SHOP, port), node(t, consul, SHOP, port)]
  const all = async () => [await one.call('run'), await other.call('run')]
  await all()
  await all()
  t.is(one.asked() + other.asked(), 1)
  await consul.ask(MANAGEMENT, '/v1/kv/caravan/certificates/problem/shop.example.com', 'PUT', 'late')
  t.regex((await other.call('state', 'shop.example.com')).out, /^until \d{4}-\d\d-\d\d$/)

  const file = join(one.root, 'served/shop.example.com.pem')
  const first = readFileSync(file, 'utf8')
  writeFileSync(join(one.root, 'refusal'), '2026/12/24 07:01:30 Could not create client: no answer')
  const refused = await one.call('renew', 'shop.example.com')
  t.is(refused.code, 1)
  t.regex(refused.out, /shop\.example\.com: the authority refuses: Could not create client: no answer$/)
  writeFileSync(join(one.root, 'refusal'), '')
  // authorities shorten the life of their certificates
  writeFileSync(join(one.root, 'days'), '45')
  t.is((await one.call('renew', 'shop.example.com')).code, 0)
  t.not(readFileSync(file, 'utf8'), first)
  await other.call('run')
  t.is(readFileSync(join(other.root, 'served/shop.example.com.pem'), 'utf8'), readFileSync(file, 'utf8'))

  const words = ['', '']
  t.is((await one.call('former', 'shop.example.com', 'shop.example.com')).out, '')
  t.deepEqual((await one.call('former', ...words)).out.split('\n'), [file, 'caravan/certificates/pem/shop.example.com'])
  t.is((await one.call('forget', ...words)).code, 0)
  t.deepEqual(one.served(), [])
  const { status } = await consul.ask(MANAGEMENT, '/v1/kv/caravan/certificates?recurse')
  t.is(status, 404)
})

needs(
  'consul',
  'age',
  'curl',
  'openssl',
)('for real: reports why a domain gets no certificate, and continues with other domains', async (t) => {
  const consul = await started(t)
  const why = async (own: Node) => {
    const ran = await own.call('run')
    t.is(ran.code, 0, ran.out)
    const { code, out } = await own.call('state', 'shop.example.com')
    t.is(code, 1)
    return out
  }
  t.regex(
    await why(node(t, consul, SHOP, undefined)),
    /^no certificate yet, so browsers warn: has no address in DNS: make an A record/,
  )
  t.regex(
    await why(node(t, consul, SHOP, await challenged(t, 'other'))),
    /DNS says 127\.0\.0\.1, and another server answers there/,
  )
  t.regex(await why(node(t, consul, SHOP, { port: 1 })), /DNS says 127\.0\.0\.1, where nothing answers on port 80/)

  const restored = node(t, consul, SHOP, await challenged(t))
  const program = join(restored.root, 'program')
  const backup = join(restored.root, 'bin/backup')
  writeFileSync(backup, '#!/bin/sh\n[ "$1" != whole ] || { echo "this cluster is empty: restore one" >&2; exit 1; }\n')
  chmodSync(backup, 0o755)
  writeFileSync(program, readFileSync(program, 'utf8').replace(/^backup=.*/m, `backup=${backup}`))
  t.regex(await why(restored), /the authority is not asked: this cluster is empty: restore one$/)
  t.is(restored.asked(), 0)

  const limited = node(t, consul, SHOP, await challenged(t))
  const refuse = (text: string) => writeFileSync(join(limited.root, 'refusal'), text)
  refuse(
    'acme: error: 429 :: POST :: urn:ietf:params:acme:error:rateLimited :: too many certificates already issued, url:',
  )
  t.regex(
    await why(limited),
    /the authority has a limit, and it is reached: rateLimited :: too many certificates already issued$/,
  )
  refuse('')
  await limited.call('run')
  t.is(limited.asked(), 1, 'it was asked again at once')

  const late = node(t, consul, { 'late.example.com': { service: 'shop' } }, await challenged(t))
  writeFileSync(
    join(late.root, 'refusal'),
    'tls: failed to verify certificate: x509: certificate has expired or is not yet valid',
  )
  await late.call('run')
  t.regex(
    (await late.call('state', 'late.example.com')).out,
    /the clock of node-1 is wrong, or the authority's certificate: tls/,
  )

  const both = node(t, consul, { ...SHOP, 'site.example.com': { service: 'site' } }, await challenged(t))
  await both.call('run')
  t.deepEqual(both.served(), ['site.example.com.pem'])
})

needs(
  'consul',
  'age',
  'curl',
  'openssl',
)('for real: names a host that is off but still in DNS, and retries once its record is gone', async (t) => {
  const consul = await started(t)
  const { root, call, asked, served } = node(t, consul, SHOP, await challenged(t))
  const inDns = (addresses: string) =>
    writeFileSync(join(root, 'bin/getent'), `#!/bin/sh\nprintf '%s\\n' ${addresses}\n`)
  inDns('127.0.0.1 127.0.0.2')
  writeFileSync(join(root, 'refusal'), 'urn:ietf:params:acme:error:connection :: context deadline exceeded')
  await call('run')
  t.regex(
    (await call('state', 'shop.example.com')).out,
    /127\.0\.0\.2 is in DNS and does not answer the authority: start/,
  )
  writeFileSync(join(root, 'refusal'), '')
  await call('run')
  t.is(asked(), 3, 'it waits while nothing has changed')
  inDns('127.0.0.1')
  await call('run')
  t.deepEqual(served(), ['shop.example.com.pem'])
})

needs('curl')("adds the DNS challenge to the domain's Hetzner zone, and removes it again", async (t) => {
  const asked: string[] = []
  const server = createServer(async (request, response) => {
    const body = (await request.toArray()).join('')
    asked.push([request.method, request.url, request.headers.authorization, body].join(' ').trim())
    const isZone = /^\/v1\/zones\/example\.com($|\/)/.test(request.url ?? '')
    response.writeHead(isZone ? 201 : 404).end('{}')
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const publish = { '*.shop.example.com': { service: 'shop', certificate: 'dns' } }
  const own = node(t, { url } as RealConsul, publish, undefined)
  const program = join(own.root, 'program')
  writeFileSync(program, readFileSync(program, 'utf8').replace('https://api.hetzner.cloud', url))
  const name = '_acme-challenge.shop.example.com.'
  t.is((await own.call('present', name, 'proof')).code, 0)
  t.is((await own.call('cleanup', name, 'proof')).code, 0)
  const token = `Bearer ${secrets.value('hetzner-dns-token').reveal()}`
  const records = '/v1/zones/example.com/rrsets/_acme-challenge.shop/TXT/actions'
  const zones = [`GET /v1/zones/shop.example.com ${token}`, `GET /v1/zones/example.com ${token}`]
  const sent = `${token} {"records":[{"value":"\\"proof\\""}]}`
  t.deepEqual(asked, [
    ...zones,
    `POST ${records}/add_records ${sent}`,
    ...zones,
    `POST ${records}/remove_records ${sent}`,
  ])
  const elsewhere = await own.call('present', '_acme-challenge.example.org.', 'proof')
  t.is(elsewhere.code, 1)
  t.regex(elsewhere.out, /the project of hetzner-dns-token has no zone for _acme-challenge\.example\.org/)
})
