// Jobs of the inventory on a real Nomad.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { workOf } from '../../core/converge/apply.ts'
import { makePlan } from '../../core/converge/plan.ts'
import { probeAgain } from '../../core/converge/probe.ts'
import { warningsOf } from '../../core/converge/warnings.ts'
import { describe, identityOf, type Resource } from '../../core/declare/resource.ts'
import { localTransport } from '../../core/remote/local.ts'
import { Secret } from '../../core/secrets/secret.ts'
import { sitesOf } from '../../roles/haproxy/index.ts'
import { adviceFor } from '../../roles/jobs/advice.ts'
import { inventoryJob } from '../../roles/jobs/resource/inventory-job.ts'
import { orphanedJobs } from '../../roles/jobs/resource/orphans.ts'
import { realNomad } from '../hashicorp/nomad/real-nomad.ts'
import { fileNeeds } from '../programs/needs.ts'
import { sandbox, unobserved } from '../resources/law.ts'
import { fragment } from '../resources/sh.ts'
import { hosts } from './fixtures.ts'

const test = fileNeeds('nomad', 'curl')

let nomad: Awaited<ReturnType<typeof realNomad>>
test.before(async () => {
  nomad = await realNomad()
})
test.after.always(() => nomad.stop())

const api = (path: string, method = 'GET', body?: object) =>
  fetch(`${nomad.url}/v1/${path}`, { method, body: JSON.stringify(body) }).then((answer) => answer.json().catch(String))

const plan = async (resources: readonly Resource[]) => {
  const entries = resources.map((resource) => ({ play: 0, role: 'jobs', identity: identityOf(resource), resource }))
  const { haves } = await probeAgain(hosts[0], localTransport(), resources)
  const { planned = [], problems = [] } = makePlan([{ host: 'a', entries, haves }]).get('a') ?? {}
  const lines = planned.map(({ resource, changes }) => `${describe(resource)}: ${changes.map((one) => one.property)}`)
  return {
    lines: [...lines, ...problems.map(({ message }) => message)],
    works: workOf(0, entries, planned),
    warnings: entries.flatMap((entry) => warningsOf(entry, haves)),
  }
}

/** Applies the plan, and returns its lines. The last line is the failure, if there is one. */
const converge = async (resources: readonly Resource[]): Promise<readonly string[]> => {
  const { lines, works } = await plan(resources)
  for (const { resource, have, changes } of works) {
    const { type, id, want } = resource
    const { code, stderr } = await fragment(await type.apply({ id, want, have, changes, upload: async () => '' }))
    if (code !== 0) return [...lines, stderr.trim()]
  }
  return lines
}

type Given = Partial<Parameters<typeof inventoryJob>[1]> & Readonly<{ job?: string; group?: string; task?: string }>

const SERVICE = 'update {\nmin_healthy_time = "1s"\nprogress_deadline = "0"\nauto_revert = true\n}'
const BATCH = { job: 'type = "batch"', group: 'reschedule {\nattempts = 0\n}' }

/** A job whose task runs the variable `script`, in a file beside `app.conf`. */
const jobOf = (t: ExecutionContext, id: string, script: string, given: Given = {}) => {
  const { job = '', group = SERVICE, task = '', ...options } = given
  const file = join(sandbox(t), 'job.nomad.hcl')
  writeFileSync(join(file, '../app.conf'), TEXT)
  writeFileSync(
    file,
    `variable "script" {}
job "${id.split('/').at(-1)}" {
  ${job}
  meta { own = "kept" }
  group "g" {
    ${group}
    restart { attempts = 0 }
    task "t" {
      driver = "raw_exec"
      config {
        command = "/bin/sh"
        args    = ["-c", var.script]
      }
      ${task}
      resources {
        cpu    = 20
        memory = 32
      }
    }
  }
}`,
  )
  const usual = { access: { url: nomad.url }, items: {}, within: 120, retry: false, advise: () => [] }
  const { submitted, judged } = inventoryJob(id, { ...usual, file, vars: { script }, ...options })
  return [...submitted, ...judged]
}

const TEXT = `"\\ \${a} $\${b} %{c} $$ <&> \b ü\n`
const RUNS = 'exec sleep 600'

test('passes variables and file() as text, and plans only what differs', async (t) => {
  const declared = (script: string) => jobOf(t, 'text', script, { task: 'meta { conf = file("./app.conf") }' })
  const script = `${RUNS} # "$a <&>`
  t.deepEqual(await converge(declared(script)), ['jobVariables text: mark', 'nomadJob text: job'])
  t.like((await api('job/text')) as object, {
    TaskGroups: [{ Tasks: [{ Meta: { conf: TEXT }, Config: { args: ['-c', script] } }] }],
  })
  t.deepEqual((await plan(declared(script))).lines, [])
  t.deepEqual((await plan(declared(RUNS))).lines, ['nomadJob text: g.t.Config.args[1]'])
  await api('job/text/scale', 'POST', { Count: 2, Target: { Group: 'g' } })
  t.deepEqual((await plan(declared(script))).lines, ['nomadJob text: g.Count'])
})

test('rolls a job for a new secret, also after a cut run, and keeps foreign items', async (t) => {
  const declared = (value: string) => jobOf(t, 'staging/keys', RUNS, { items: { KEY: Secret.of('key', value) } })
  const items = async () => ((await api('var/nomad/jobs/keys?namespace=staging')) as { Items: object }).Items
  await api('var/nomad/jobs/keys?namespace=staging', 'PUT', { Items: { FOREIGN: 'x' } })
  await converge(declared(TEXT))
  t.deepEqual([await items(), (await plan(declared(TEXT))).lines], [{ FOREIGN: 'x', KEY: TEXT }, []])
  t.deepEqual(await converge(declared('2')), ['jobVariables staging/keys: item KEY', 'nomadJob staging/keys: secrets'])
  t.like((await api('job/keys?namespace=staging')) as object, { Version: 1, Meta: { own: 'kept' } })
  t.is(((await api('job/keys/allocations?namespace=staging')) as unknown[]).length, 2)
  t.deepEqual((await plan(declared('2'))).lines, [])
  await converge(declared('3').slice(0, 1))
  t.deepEqual((await plan(declared('3'))).lines, ['nomadJob staging/keys: secrets'])
  await converge(jobOf(t, 'staging/keys', RUNS))
  t.deepEqual([await items(), (await plan(jobOf(t, 'staging/keys', RUNS))).lines], [{ FOREIGN: 'x' }, []])
})

test('runs a batch job once, even after Nomad forgot it, and retries only on request', async (t) => {
  const path = join(sandbox(t), 'runs')
  const declared = (retry = false) => jobOf(t, 'once', `test -e ${path} && echo run >>${path}`, { ...BATCH, retry })
  t.regex((await converge(declared())).at(-1) ?? '', /^once failed/)
  t.regex((await plan(declared())).lines.join(), /the deployment of once failed: .*Exit Code: 1/)
  writeFileSync(path, '')
  t.is((await converge(declared(true)))[0], 'nomadJob once: attempt')
  await api('job/once?purge=true', 'DELETE')
  t.deepEqual([await converge(declared(true)), readFileSync(path, 'utf8')], [[], 'run\n'])
  t.is((await fragment(await unobserved(declared()[2] as Resource))).code, 0, 'a wait after another change passes')
})

test('does not submit a rolled-back release again, and still applies other changes', async (t) => {
  await converge(jobOf(t, 'back', RUNS))
  const bad = jobOf(t, 'back', 'exit 1')
  t.is((await converge(bad)).length, 2)
  t.regex((await plan(bad)).lines.join(), /^the deployment of back failed: .*rolling back/)
  const other = jobOf(t, 'other', 'true', BATCH)
  const lines = await converge([...other, ...bad])
  t.deepEqual(lines.slice(-2), ['nomadDeployment back is deployed: deployment', 'Nomad rolled back back'])
  t.deepEqual(
    (await plan([...other, ...jobOf(t, 'back', RUNS)])).lines.filter((line) => line.includes('Job')),
    [],
  )
})

test('reports a job that left the inventory until it is stopped', async (t) => {
  const declared = jobOf(t, 'left', RUNS, { job: 'namespace = "staging"' })
  await converge(declared)
  const hints = async (...kept: readonly Resource[]) => {
    const texts = kept.map(({ id, want }) => ({ id, ...want }))
    const { warnings } = await plan([orphanedJobs({ url: nomad.url }, texts)])
    return warnings.flatMap(({ hint }) => (hint.endsWith('left') ? [hint] : []))
  }
  t.deepEqual(await hints(declared[1] as Resource), [])
  t.deepEqual(await hints(), ['npx caravan nomad job stop -namespace staging left'])
  await api('job/left?namespace=staging', 'DELETE')
  t.deepEqual(await hints(), [])
})

test('warns where a published job loses requests', async (t) => {
  const advise = adviceFor('shop', 'shop.nomad.hcl', sitesOf({ 'shop.example.com': { service: 'shop' } }), 10)
  const warned = async (group: string, task = '', service = 'shop') => {
    const [, job] = jobOf(t, 'shop', RUNS, { group: `service { name = "${service}" }\n${group}`, task, advise })
    return (await plan([job as Resource])).warnings.map(({ name, hint }) => name ?? hint)
  }
  const [delay, canary] = ['shutdown_delay = "9s"', (more: string) => `update {\ncanary = 1\n${more}\n}`]
  t.deepEqual(await warned(''), ['shop-outage', 'shop-shutdown-delay'])
  t.deepEqual(await warned('', '', 'unpublished'), [])
  t.deepEqual(await warned('count = 2', delay), [])
  t.deepEqual(await warned(`${delay}\ncount = 2\nupdate { max_parallel = 2 }`), ['shop-outage'])
  t.deepEqual(await warned(`${delay}\n${canary('auto_promote = true')}`), [])
  t.deepEqual(await warned(`${delay}\n${canary('')}`), ['shop-canary', 'npx caravan nomad job promote shop'])
  t.deepEqual(await warned(`${delay}\ncount = 11`), ['shop-slots'])
  const template = 'template {\ndestination = "a"\ndata = "{{ nomadVar 1 }}"\n}'
  t.deepEqual(await warned(`${delay}\ncount = 2`, template), ['shop-restart'])
})
