import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { poll } from '../../../core/local/poll.ts'
import { locate } from '../../programs/known.ts'
import { freePort } from '../../remote/sshd.ts'

// Without these lists, Nomad would ask the metadata addresses of clouds, and this computer's Consul, Vault and Docker
const OPTIONS = {
  'driver.allowlist': 'raw_exec',
  'fingerprint.allowlist': 'arch,cgroup,cpu,host,memory,network,nomad,signal,storage',
}

/** The settings of an agent that contacts nothing. */
export const ON_LOOPBACK = {
  disable_update_check: true,
  consul: { auto_advertise: false, server_auto_join: false, client_auto_join: false },
  client: { cpu_total_compute: 4000, options: OPTIONS },
}

/** A real Nomad with the namespace `staging`. It is server and client on loopback, and runs tasks without isolation. */
export const realNomad = async (client: object = {}) => {
  const directory = mkdtempSync(join(tmpdir(), 'caravan-nomad-'))
  const ports = { http: await freePort(), rpc: await freePort(), serf: await freePort() }
  writeFileSync(
    join(directory, 'a.json'),
    JSON.stringify({ ...ON_LOOPBACK, ports, client: { ...ON_LOOPBACK.client, ...client } }),
  )
  // it ends with this process, also where that is killed, and -dev ends its tasks with it. Source: setpriv(1)
  const words = ['--pdeathsig', 'INT', locate('nomad') ?? 'nomad', 'agent', '-dev', `-config=${directory}`]
  const agent = spawn('setpriv', words, { stdio: 'ignore', env: { ...process.env, TMPDIR: directory } })
  const ended = once(agent, 'exit')
  const stop = async () => agent.kill('SIGINT') && ended.then(() => rmSync(directory, { recursive: true }))
  const url = `http://127.0.0.1:${ports.http}`
  await poll(Date.now() + 120_000, async () => {
    const nodes = await fetch(`${url}/v1/nodes`).then((answer) => answer.text(), String)
    return nodes.includes('"Status":"ready"') || undefined
  })
  await fetch(`${url}/v1/namespace/staging`, { method: 'POST', body: '{"Name":"staging"}' })
  return { url, stop }
}
