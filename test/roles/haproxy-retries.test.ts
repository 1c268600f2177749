import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import haproxy from '../../roles/haproxy/index.ts'
import { parseConfig } from '../../roles/haproxy/resource/text.ts'
import { fileNeeds } from '../programs/needs.ts'
import { declared, facts, hosts, releasesOf, secretsOf, textOf } from './fixtures.ts'

const test = fileNeeds('haproxy', 'curl')

const HAPROXY = '/usr/sbin/haproxy'

test('for real: retries a failed SELECT, but never a statement that may write', async (t) => {
  const asked = new Map<string, number>()
  const server = createServer(async (request, response) => {
    const body = (await request.toArray()).join('')
    if (request.method === 'POST') asked.set(body, (asked.get(body) ?? 0) + 1)
    response.writeHead(request.method === 'POST' ? 500 : 200).end()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const directory = mkdtempSync(join(tmpdir(), 'caravan-retries-'))
  const secrets = secretsOf(haproxy.secrets)
  const all = declared(haproxy, hosts[0], facts.debian12, {}, { secrets, releases: releasesOf('2.9.27') })
  const backend = parseConfig(textOf(all, '/etc/haproxy/haproxy.cfg')).get('backend crate_http')?.lines ?? []
  const lines = backend.map((line) => (line.startsWith('server-template ') ? `server one 127.0.0.1:${port}` : line))
  const socket = join(directory, 'http')
  const defaults =
    'defaults\n  mode http\n  retries 3\n  timeout connect 3s\n  timeout client 9s\n  timeout server 9s\n'
  const text = `${defaults}frontend all\n  bind unix@${socket}\n  default_backend crate_http\nbackend crate_http\n${lines.join('\n')}\n`
  writeFileSync(join(directory, 'cfg'), text)
  const child = spawn(HAPROXY, ['-db', '-f', join(directory, 'cfg')], { stdio: 'ignore' })
  t.teardown(() => {
    child.kill()
    server.close()
    rmSync(directory, { recursive: true })
  })
  while (!existsSync(socket) && child.exitCode === null) await sleep(20)
  const writes = ['INSERT INTO t SELECT 1', 'UPDATE t SET selected = 1', 'DELETE FROM t'].map((stmt) =>
    JSON.stringify({ stmt }),
  )
  writes.push('{"args":["select"],"stmt":"INSERT INTO t VALUES (?)"}')
  const reads = ['{"stmt":"SELECT 1"}', '{ "stmt": "select v from t" }']
  for (const body of [...writes, ...reads]) {
    const curl = spawn('curl', ['-s', '--unix-socket', socket, '-d', body, 'http://x/_sql'], { stdio: 'ignore' })
    await once(curl, 'close')
  }
  for (const body of writes) t.is(asked.get(body), 1, body)
  for (const body of reads) t.true((asked.get(body) ?? 0) > 1, body)
})
