import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { projectRoot } from '../../core/local/project.ts'
import { REGISTRY } from '../../lab/mirror/registry.ts'
import { eventually } from './cluster.ts'
import { purge } from './jobs.ts'
import { converged, planOf, site } from './machines.ts'

const IMAGE = `hello.image=${REGISTRY}/busybox:lab`
const page = readFileSync(join(projectRoot, 'docs/nomad-job.md'), 'utf8')

/** Writes the example of docs/nomad-job.md as the page says, until the test is over. */
const written = (t: ExecutionContext, path: string, language: string): void => {
  const after = page.slice(page.indexOf(`\`${path}\``))
  const code = new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\`$`, 'ms').exec(after)?.[1]
  if (code === undefined) throw new Error(`docs/nomad-job.md has no ${path}`)
  const file = join(projectRoot, path)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, code, { flag: 'wx' })
  t.teardown(() => rmSync(path.startsWith('playbooks/') ? file : dirname(file), { recursive: true }))
}

/** What all of its containers answer. */
const answers = `dig +short @127.0.0.1 -p 8600 hello.service.consul SRV | while read -r _ _ port name; do
  curl -sf -m 5 "http://$(dig +short @127.0.0.1 -p 8600 "$name"):$port/"; echo
done | sort | uniq -c | tr -s ' '`

test('runs the job from docs/nomad-job.md, and plans a change only when something differs', async (t) => {
  await converged(t)
  written(t, 'templates/hello/hello.nomad.hcl.ejs', 'hcl')
  written(t, 'roles/hello/index.ts', 'ts')
  written(t, 'playbooks/hello.mjs', 'js')
  const hello = (...args: readonly string[]) => site(['--vars', IMAGE, ...args], () => {}, [], 'hello')
  try {
    const first = await hello('--yes')
    t.is(first.exit, 0, first.errors.join('\n'))
    t.is(await eventually('node-1', answers, 30), '2 hello')
    const again = await hello('--yes')
    t.is(again.exit, 0, again.errors.join('\n'))
    t.is(again.summary?.hosts['node-1']?.changed, 0)
    const other = await hello('--check', '--vars', 'hello.text=goodbye')
    t.is(other.exit, 2)
    t.deepEqual(planOf(other, 'node-1'), ['firm nomadJob hello: web.server.Template.EmbeddedTmpl'])
  } finally {
    await purge('hello')
    await eventually('node-1', '! docker ps | grep server-', 30)
  }
})
