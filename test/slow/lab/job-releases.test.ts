// Releases and settings that harm jobs, from public reports. Each must stop in the plan, or at the first host.
import { readFileSync, writeFileSync } from 'node:fs'
import test, { type ExecutionContext } from 'ava'
import { parse } from 'yaml'
import { labPath } from '../../../src/lab/config.ts'
import { REGISTRY } from '../../../src/lab/mirror/registry.ts'
import { changedHosts, undosOf } from './bad-change.ts'
import { eventually, patiently } from './cluster.ts'
import { FULL, saySkipped, slow } from './full.ts'
import { purge, shownBy, wholeHost } from './jobs.ts'
import { exitsWith, inventoryText, NODES, on, type Ran, site } from './machines.ts'
import { adding, type Edit, hurtHosts, publishShop, shopInventory, siteOfShop, statusWith } from './published-shop.ts'

saySkipped('releases and settings that harm jobs')

test.before((t) => (FULL ? publishShop(t) : undefined))

type Parts = Readonly<{ job?: string; group?: string; task?: string; script?: string; memory?: number }>

/** Declares a job whose task runs the script, and then sleeps. */
const declaring =
  (name: string, { job = '', group = '', task = '', script = ':', memory = 16 }: Parts): Edit =>
  (vars) => {
    const file = labPath(`${name}.nomad.hcl`)
    const config = `image = "${parse(inventoryText()).vars.nomad.checkImage}"\nargs = ["sh", "-c", "${script}; exec sleep 86400"]`
    const body = `driver = "docker"\nkill_timeout = "1s"\nconfig {\n${config}\n}\nresources {\ncpu = 20\nmemory = ${memory}\n}`
    const update = 'update { min_healthy_time = "1s" }'
    writeFileSync(
      file,
      `job "${name}" {\n${job}\ngroup "g" {\n${update}\n${group}\ntask "t" {\n${body}\n${task}\n}\n}\n}`,
    )
    Object.assign(vars.jobs ?? {}, { [name]: { file } })
  }

const all =
  (...edits: readonly Edit[]): Edit =>
  (vars) => {
    for (const edit of edits) edit(vars)
  }

const failsWith = (t: ExecutionContext, ran: Ran, cause: RegExp, changed = 0): void => {
  exitsWith(t, 1, ran)
  t.regex(ran.errors[0] ?? '', cause)
  t.is(changedHosts(ran).length, changed)
  if (changed > 0) t.like(undosOf(ran), [{ end: 'working' }], undosOf(ran)[0]?.message)
}

const JOBS = ['--roles', 'jobs']
const ALLOWED = ['--vars', 'jobs.shop.allowOutage=true']

const deploy = async (name: string, edit: Edit) =>
  site(['deploy', name, '--yes', '--inventory', await shopInventory(edit)], undefined, [], 'job')

// Source: hashicorp/nomad, issues 8093 and 4306
slow('refuses a system job that would evict CrateDB and the shop, also if it grows host by host', async (t) => {
  t.teardown(() => purge('agent'))
  const agent = (memory: number) => declaring('agent', { job: 'type = "system"\npriority = 90', memory })
  const evictions = /job agent would evict (crate.crate\[\d\] on node-\d, ){3}shop.web\[0\] on node-\d, shop.web\[1\]/
  const large = agent(await wholeHost())
  failsWith(t, await siteOfShop(large, ...JOBS), evictions)
  exitsWith(t, 0, await siteOfShop(agent(16), ...JOBS))
  failsWith(t, await deploy('agent', large), evictions)
  t.deepEqual(await hurtHosts(), [])
})

slow('refuses a deploy key a release that stops all instances, unless the job allows an outage', async (t) => {
  const key = labPath('id_ed25519')
  const inventory = await shopInventory((vars) => {
    Object.assign(vars.jobs?.shop ?? {}, { deployKeys: [readFileSync(`${key}.pub`, 'utf8').trim()] })
  })
  t.teardown(async () => {
    await on('node-1', 'nomad var purge caravan/releases/shop')
    await siteOfShop(undefined, ...JOBS, ...ALLOWED)
  })
  exitsWith(t, 0, await site(['--inventory', inventory, '--yes', ...JOBS]))
  const words = [
    'deploy',
    'shop',
    '--yes',
    '--inventory',
    inventory,
    '--deploy-key',
    key,
    '--image',
    `${REGISTRY}/busybox:lab`,
  ]
  failsWith(t, await site(words, undefined, [], 'job'), /would leave shop.lab without a healthy instance/)
  const ran = await site([...words, ...ALLOWED], undefined, [], 'job')
  exitsWith(t, 0, ran)
  t.regex(shownBy(ran).join('\n'), /^outage: shop.lab .*\nreplaces: shop.web\[0\] on node-\d, shop.web\[1\]/m)
})

const pinnedTo = (host: string) => `constraint {\nattribute = "\${node.unique.name}"\nvalue = "${host}"\n}`

// Source: swarmpit/swarmpit, issue 559
slow('keeps a job on the host that has its data', async (t) => {
  t.teardown(() => Promise.all([purge('notes'), ...NODES.map((host) => on(host, 'rm -f /srv/notes/rows'))]))
  const notes = (release: number, more = '') =>
    all(
      adding('nomad', { hostVolumes: { notes: { path: '/srv/notes' } } }),
      declaring('notes', {
        group: `volume "data" {\ntype = "host"\nsource = "notes"\n}\n${more}`,
        task: 'volume_mount {\nvolume = "data"\ndestination = "/data"\n}',
        script: `echo ${release} >>/data/rows`,
      }),
    )
  const rows = () => Promise.all(NODES.map((host) => on(host, 'cat /srv/notes/rows 2>/dev/null || :')))
  exitsWith(t, 0, await siteOfShop(notes(1), '--roles', 'nomad'))
  failsWith(t, await siteOfShop(notes(1), ...JOBS), /would not stay with its data/)
  exitsWith(t, 0, await siteOfShop(notes(1), ...JOBS, '--vars', 'jobs.notes.mayLeave=[notes]'))
  const [host = '', other = ''] = (await rows()).flatMap((text, index) =>
    text === '1' ? NODES.slice(index).concat(NODES) : [],
  )
  const advice = new RegExp(`keep it on ${host}, which has its data`)
  for (const release of [1, 2]) failsWith(t, await siteOfShop(notes(release), ...JOBS), advice)
  await statusWith(advice)
  failsWith(t, await deploy('notes', notes(2, pinnedTo(other))), advice)
  const ran = await siteOfShop(notes(2, pinnedTo(host)), ...JOBS)
  exitsWith(t, 0, ran)
  t.true(shownBy(ran).some((line) => line.startsWith(`replaces: notes.g[0] on ${host}`)))
  t.deepEqual((await rows()).filter(Boolean), ['1\n2'])
})

slow('fails status when a container writes to an anonymous volume inside an empty host volume', async (t) => {
  t.teardown(() => on('node-2', 'docker rm -fv beside'))
  await shopInventory(adding('nomad', { hostVolumes: { notes: { path: '/srv/notes' } } }))
  const image = parse(inventoryText()).vars.nomad.checkImage
  await on(
    'node-2',
    `docker run -d --name beside --network none -v /srv/notes:/db -v /db/data ${image} sh -c 'touch /db/data/row; sleep 600'`,
  )
  t.is((await statusWith(/^✖ node-2: the volume \/srv\/notes is empty, and its container keeps files in/m)).exit, 1)
})

// Source: hashicorp/nomad, issue 8442
slow('stops at the first host that a system job no longer fits, and reports the job without an instance', async (t) => {
  t.teardown(() => purge('edge'))
  const edge = (meta: object, more = '') =>
    all(
      adding('nomad', { settings: { client: { meta } } }),
      declaring('edge', {
        job: `type = "system"\nconstraint {\nattribute = "\${meta.edge}"\nvalue = "yes"\n}\n${more}`,
      }),
    )
  exitsWith(t, 0, await siteOfShop(edge({ edge: 'yes' })))
  failsWith(t, await siteOfShop(edge({ tier: 'edge' })), /the job edge could not start again here.*meta.edge/, 1)
  const narrowed = await siteOfShop(edge({ edge: 'yes' }, pinnedTo('node-2')), ...JOBS)
  exitsWith(t, 0, narrowed)
  t.regex(shownBy(narrowed).join('\n'), /^stops: 2 of edge.g\[0\] on node-1, /m)
  await on('node-2', 'nomad node meta apply edge=no')
  t.teardown(() => on('node-2', 'nomad node meta apply -unset edge'))
  // the client reports that some seconds later, and until then a stopped instance is placed there again
  await eventually('node-2', `[ "$(nomad node status -self -t '{{.Meta.edge}}')" = no ]`, 60)
  await on(
    'node-1',
    `nomad job allocs -t '{{range .}}{{println .ID}}{{end}}' edge | xargs -n 1 nomad alloc stop -detach`,
  )
  t.is((await statusWith(/^✖ .*job edge: it has no instance/m)).exit, 1)
})

// Source: hashicorp/nomad, issue 13526
slow('undoes an allow_caps without the default capabilities at the first host, and accepts dropCaps', async (t) => {
  const settings = { plugin: { docker: { config: { allow_caps: ['sys_ptrace'] } } } }
  const only = ['--roles', 'nomad']
  failsWith(
    t,
    await siteOfShop(adding('nomad', { settings }), ...only),
    /lacks the default capabilities chown.*allow_caps/,
    1,
  )
  exitsWith(t, 0, await siteOfShop(adding('nomad', { dropCaps: ['mknod'] }), ...only, '--limit', 'node-2'))
  // the run has waited for the client, so no container of the trial is left
  t.is(await on('node-2', 'docker ps -aq -f name=^trial-'), '')
  exitsWith(t, 0, await siteOfShop(undefined, ...only))
})

slow('undoes a proxyProtocol that the service rejects at the first host', async (t) => {
  const only = ['--roles', 'haproxy']
  t.teardown(() => siteOfShop(undefined, ...only))
  const publishing =
    (proxyProtocol: boolean): Edit =>
    (vars) =>
      Object.assign(vars.haproxy?.publish ?? {}, { 'tcp/2222': { service: 'shop', proxyProtocol } })
  exitsWith(t, 0, await siteOfShop(publishing(false), ...only))
  failsWith(t, await siteOfShop(publishing(true), ...only), /the service shop rejects the PROXY header/, 1)
  for (const host of NODES)
    t.is(await patiently(() => on(host, `curl -fsS --noproxy '*' http://127.0.0.1:2222/`), 20), 'hello')
})
