import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { fileNeeds } from '../programs/needs.ts'
import { project } from './project.ts'

const test = fileNeeds('hcloud')

test('the official command line works with the local project', async (t) => {
  const { url, state, hetzner } = await project(t, { isStrict: false })
  const env = { PATH: process.env.PATH, HOME: '/nonexistent', HCLOUD_TOKEN: 'writer', HCLOUD_ENDPOINT: url }
  const hcloud = async (line: string) => (await promisify(execFile)('hcloud', line.split(' '), { env })).stdout

  await hcloud('network create --name prod --ip-range 10.33.0.0/16')
  await hcloud('network add-subnet prod --network-zone eu-central --type cloud --ip-range 10.33.0.0/24')
  await hcloud('server create --name node-1 --type cx23 --image debian-12 --location nbg1 --network prod')
  t.regex(await hcloud('server list'), /node-1 +running +198\.51\.100\.1 .* 10\.33\.0\.2 \(prod\)/)
  t.regex(await hcloud('server describe node-1'), /Server Type:\s+cx23/)
  await hcloud('firewall create --name ssh')
  await hcloud('firewall add-rule ssh --direction in --protocol tcp --port 22 --source-ips 2001:DB8::/32')
  t.regex(await hcloud('firewall describe ssh'), /Port:\s+22\n\s+Source IPs:\s+2001:db8::\/32/)
  await t.throwsAsync(hcloud('server create --name node-2 --type cx23 --image debian-12 --location ash'), {
    message: /unsupported location for server type \(invalid_input\)/,
  })
  await hcloud('server delete node-1')
  t.deepEqual(await hetzner.list('servers'), [])
  t.is(state.things.networks?.length, 1)
})
