/** A local mock of Hetzner's API. Its state lasts as long as the process. */
import { createServer, type IncomingMessage, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { type Answer, type Asked, answerTo } from './api.ts'
import type { Project } from './project.ts'

/** Called with each request and its response. */
export type Watch = (asked: Asked, answer: Answer) => void

/** Serves a project on loopback. `url` is the value for HCLOUD_ENDPOINT. */
export const serveProject = async (
  project: Project,
  { port = 0, watch = () => {} }: Readonly<{ port?: number; watch?: Watch }> = {},
): Promise<Readonly<{ url: string; server: Server }>> => {
  const server = createServer(async (request, response) => {
    const asked = await askedBy(request)
    const answer =
      asked === undefined
        ? { status: 400, body: { error: { code: 'json_error', message: 'invalid JSON', details: null } }, headers: {} }
        : answerTo(project, asked)
    if (asked !== undefined) watch(asked, answer)
    response.writeHead(answer.status, { 'content-type': 'application/json', ...answer.headers })
    response.end(answer.body === undefined ? undefined : JSON.stringify(answer.body))
  })
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(port, '127.0.0.1', resolve))
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1`, server }
}

const askedBy = async (request: IncomingMessage): Promise<Asked | undefined> => {
  const { pathname, searchParams } = new URL(request.url ?? '', 'http://localhost')
  const body = await text(request)
  try {
    return {
      method: request.method ?? '',
      path: pathname.replace(/^\/v1/, ''),
      query: searchParams,
      token: request.headers.authorization?.replace(/^Bearer /, '') ?? '',
      body: body === '' ? undefined : JSON.parse(body),
    }
  } catch {
    return undefined
  }
}
