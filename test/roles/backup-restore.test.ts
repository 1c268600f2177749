import type { ExecutionContext } from 'ava'
import { fileNeeds } from '../programs/needs.ts'
import { answering, running } from './backup-program.ts'

const test = fileNeeds('curl', 'jq')

const ALLOCATION = { DesiredStatus: 'run', ClientStatus: 'running' }

/** The lists of both APIs, for a cluster whose only node, token and allocation have this id. */
const listsOf = (id: string): Readonly<Record<string, unknown>> => ({
  '/v1/status/leader': 'leader:8300',
  '/v1/acl/token/self': { AccessorID: 'new' },
  '/v1/acl/tokens': [{ AccessorID: id, Name: 'Bootstrap Token', Description: 'Initial Management Token' }],
  '/v1/catalog/nodes': ['new', id].map((ID) => ({ ID, Node: ID })),
  '/v1/nodes': [{ ID: id }],
  '/v1/allocations': [{ ID: id, ...ALLOCATION }],
})

/** Restores a snapshot of other machines. The first request for `failing` gets an error that Nomad 1.11.3 gave. */
const restore = async (t: ExecutionContext, product: string, failing: string) => {
  const served: string[] = []
  let hasFailed = false
  const port = await answering(t, (url) => {
    const [path = ''] = url.split('?')
    if (path === failing && !hasFailed) {
      hasFailed = true
      return [500, 'rpc error: EOF']
    }
    served.push(path)
    const isRestored = served.some((request) => request.endsWith('/snapshot'))
    return [200, JSON.stringify(listsOf(isRestored ? 'old' : 'new')[path] ?? {})]
  })
  const ran = await running(t, { directory: '/mnt/x' }).call(`${product}=http://127.0.0.1:${port} address=leader
mkdir "$work/state"; touch "$own/${product}.curl" "$work/state/${product}.snap"
restore_${product}`)
  return { ...ran, served }
}

for (const [product, failing] of [
  ['nomad', '/v1/acl/token/old'],
  ['nomad', '/v1/node/old/purge'],
  ['nomad', '/v1/allocation/old/stop'],
  ['consul', '/v1/acl/token/old'],
  ['consul', '/v1/catalog/deregister'],
] as const)
  test(`finishes a restore when ${product} fails once at ${failing}`, async (t) => {
    const { code, err, served } = await restore(t, product, failing)
    t.deepEqual({ code, err }, { code: 0, err: '' })
    t.true(served.includes(failing))
    t.is(served.filter((path) => path.endsWith('/snapshot')).length, 1)
  })

test('gives up a step with its reason, and does not run past its failed line', async (t) => {
  const { call } = running(t, { directory: '/mnt/x' })
  const ran = await call('step() { (fail no leader); echo went on; }; insist 0 step; echo finished')
  t.deepEqual(ran, { code: 1, out: [], err: 'no leader' })
})
