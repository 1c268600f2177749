import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type ExecutionContext } from 'ava'
import { localTransport } from '../../../core/remote/local.ts'
import { ASK, accessOf, answersIn } from '../../../core/resources/http/client.ts'
import { patient } from '../sh.ts'

const BOTH = 'prefetch /a /b; ask /a; report; ask /b; report'

const asking = async (t: ExecutionContext, script: string, listener: RequestListener) => {
  let connections = 0
  const server = createServer(listener).on('connection', () => connections++)
  t.teardown(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const { stdout } = await localTransport().run(`set -e\n${patient(ASK)}${accessOf({ url })}${script}`)
  return { answers: answersIn('http', `${stdout}`).map(({ status, text }) => `${status} ${text}`), connections }
}

for (const body of ['', '*', ' $(exit 1) "\' \\\n\nx '])
  test(`gets ${JSON.stringify(body)} twice over one connection`, async (t) => {
    const seen = await asking(t, BOTH, ({ url }, response) => response.writeHead(url === '/a' ? 404 : 200).end(body))
    t.deepEqual(seen, { answers: [`404 ${body}`, `200 ${body}`], connections: 1 })
  })

test('an answer that contains the separator cannot pose as the next one', async (t) => {
  const { answers } = await asking(t, BOTH, ({ url }, response) => response.end(url === '/a' ? 'a\x1e403\x1eno' : 'b'))
  t.deepEqual(answers, ['200 a\x1e403\x1eno', '200 b'])
})

test('returns the second response when the first request fails', async (t) => {
  const { answers } = await asking(t, BOTH, ({ url }, response) =>
    url === '/a' ? response.destroy() : response.end('b'),
  )
  t.regex(answers.join('\n'), /^0 .*\n200 b$/)
})

test('discards a response fetched before another request', async (t) => {
  let state = 'old'
  const { answers } = await asking(t, 'prefetch /a /b; ask /a PUT; ask /a; report', ({ method }, response) => {
    if (method === 'PUT') state = 'new'
    response.end(state)
  })
  t.deepEqual(answers, ['200 new'])
})
