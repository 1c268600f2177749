import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { z } from 'zod'
import { defineBuiltInRole } from '../../../../src/core/declare/built-in.ts'
import type { ClusterRole } from '../../../../src/core/declare/cluster.ts'
import { type Play, play } from '../../../../src/core/declare/play.ts'
import { noProviders } from '../../../../src/core/declare/providers.ts'
import { declare, type Resource } from '../../../../src/core/declare/resource.ts'
import { defineRole } from '../../../../src/core/declare/role.ts'
import { ConnectError } from '../../../../src/core/errors.ts'
import type { RunEvent } from '../../../../src/core/events/schema.ts'
import { quote } from '../../../../src/core/remote/shell.ts'
import type { Fleet } from '../../../../src/core/remote/ssh.ts'
import type { Transport } from '../../../../src/core/remote/transport.ts'
import { ready } from '../../../../src/core/resources/run/ready.ts'
import { Secret } from '../../../../src/core/secrets/secret.ts'
import { broken, note, noteType, planned, type ToyHost, toyHost, toyRun } from '../toy.ts'

/** A cluster of toy hosts: one takes part while its file `up` exists, and leads while `leader` exists. */
const toyCluster = (t: ExecutionContext, count: number, within = 1) => {
  const toys = Array.from({ length: count }, (_, index) => toyHost(t, `node-${index + 1}`))
  const dirOf = (name: string) => toys.find(({ host }) => host.name === name)?.dir ?? ''
  const cluster: ClusterRole = {
    name: 'toy',
    within,
    observe: ({ name }) => {
      const dir = quote(dirOf(name))
      return `for f in up leader; do [ ! -e ${dir}/$f ] || echo $f; done`
    },
    parse: (output) => {
      const words = output.split('\n')
      return { healthy: words.includes('up'), voter: words.includes('up'), leader: words.includes('leader') }
    },
    handOver: ({ name }) => `rm ${quote(dirOf(name))}/leader; : >${quote(dirOf('node-2'))}/leader`,
  }
  const write = (name: string, file: string, text = '') => writeFileSync(join(dirOf(name), file), text)
  return {
    toys,
    cluster,
    dirOf,
    write,
    read: (name: string, file: string) => readFileSync(join(dirOf(name), file), 'utf8'),
  }
}

const runCluster = (
  { toys, cluster, dirOf }: ReturnType<typeof toyCluster>,
  resources: (dir: string) => readonly Resource[],
  more: Parameters<typeof toyRun>[2] = {},
  after: readonly Play[] = [],
) => {
  const role = defineRole('toy', z.strictObject({}), ({ host }) => resources(dirOf(host.name)))
  const plays = [play(role, { cluster }), ...after]
  return toyRun(toys, {}, { plays, selected: new Set(plays.keys()), ...more })
}

/** On a slow computer, a wait for the servers has such an event too. */
const applies = (result: Awaited<ReturnType<typeof toyRun>>) =>
  result.events.flatMap((event) =>
    event.event === 'applied' && event.resource !== 'servers of toy' ? [event.host] : [],
  )

// Starting a server: it is up at once, and node-1 leads.
const start = (dir: string) => [note(`${dir}/up`, ''), ...(dir.length > 0 ? [note(`${dir}/config`, '1')] : [])]

const establish = (toy: ReturnType<typeof toyCluster>) => {
  for (const { host } of toy.toys) toy.write(host.name, 'up')
  toy.write('node-1', 'leader')
}
const marked = ({ dir }: ToyHost) => existsSync(join(dir, 'lib/established-toy'))

test('a first boot starts all servers and marks them once the gate has opened', async (t) => {
  const toy = toyCluster(t, 3)
  const result = await runCluster(toy, (dir) => [
    ...start(dir),
    ...(dir === toy.dirOf('node-1') ? [note(`${dir}/leader`, '')] : []),
  ])
  t.deepEqual(
    result.events.filter(({ event }) => event === 'cluster'),
    [{ event: 'cluster', cluster: 'toy', leader: 'node-1', inside: ['node-1', 'node-2', 'node-3'], outside: [] }],
  )
  t.deepEqual(result.errors, [])
  t.is(result.exit, 0)
  t.true(toy.toys.every(marked))
})

test('does not treat an established cluster with unresponsive servers as a first boot', async (t) => {
  const toy = toyCluster(t, 3)
  establish(toy)
  for (const { dir } of toy.toys) {
    mkdirSync(join(dir, 'lib'))
    writeFileSync(join(dir, 'lib/established-toy'), '')
  }
  const toys = toy.toys.map((one) => {
    let leased = false
    const run: Transport['run'] = async (script, options) => {
      if (leased && script.includes('established-toy')) throw new ConnectError('no answer')
      leased ||= script.includes('lease.lock')
      return one.transport.run(script, options)
    }
    return { ...one, transport: { ...one.transport, run } }
  })
  const result = await runCluster({ ...toy, toys }, start)
  t.deepEqual(applies(result), [])
  t.is(result.errors[0], 'the first boot of toy needs all of its servers: node-1, node-2, node-3 missing')
})

test('a first boot without one of its servers starts nothing', async (t) => {
  const toy = toyCluster(t, 3)
  const hosts = toy.toys.slice(0, 2).map(({ host }) => host)
  const result = await runCluster(toy, start, { hosts })
  t.is(result.exit, 1)
  t.is(result.errors[0], 'the first boot of toy needs all of its servers: node-3 missing')
  t.false(existsSync(join(toy.dirOf('node-1'), 'up')))
})

test('aborts a first boot at once when a server fails, and names that server', async (t) => {
  const toy = toyCluster(t, 3, 600)
  const result = await runCluster(toy, (dir) => [
    ...(dir === toy.dirOf('node-2') ? [broken('disk', 'echo no space left; exit 1')] : []),
    ...start(dir),
  ])
  t.is(result.exit, 1)
  const given = 'the first boot of toy needs all of its servers, and node-2 failed'
  t.deepEqual(result.errors, ['apply failed: no space left (exit 1)', given, given])
  t.true(result.summary.seconds < 300, 'nobody waits for a quorum that cannot come')
  t.false(toy.toys.some(marked))
})

test('waits for a slow server during a first boot', async (t) => {
  const toy = toyCluster(t, 3)
  const late = (dir: string) => [ready('late', { check: `[ -e ${dir}/never ]`, within: '1s' })]
  const result = await runCluster(toy, (dir) => [
    ...start(dir),
    ...(dir === toy.dirOf('node-1') ? [note(`${dir}/leader`, '')] : []),
    ...(dir === toy.dirOf('node-2') ? late(dir) : []),
  ])
  t.is(result.exit, 1)
  t.is(result.errors.length, 1)
  t.deepEqual(toy.toys.map(marked), [true, false, true])
})

test('a first boot whose gate stays closed leaves no mark, and the next run completes it', async (t) => {
  const toy = toyCluster(t, 3)
  const first = await runCluster(toy, start)
  t.is(first.exit, 1)
  t.is(first.errors[0], 'the cluster has no leader (waited 1 s)')
  t.false(toy.toys.some(marked))
  const check = await runCluster(toy, start, { check: true })
  t.is(check.exit, 2)
  t.deepEqual(planned(check), ['wait gate toy'])
  t.is((await runCluster(toy, start)).exit, 1, 'a run waits, then fails')
  toy.write('node-1', 'leader')
  t.is((await runCluster(toy, start)).exit, 0)
  t.true(toy.toys.every(marked))
})

test('marks a cluster that an earlier run left unmarked, and changes nothing', async (t) => {
  const toy = toyCluster(t, 3)
  establish(toy)
  const resources = (dir: string) => [note(`${dir}/up`, '')]
  t.is((await runCluster(toy, resources, { check: true })).exit, 0)
  t.false(toy.toys.some(marked), 'a check writes nothing')
  const partly = await runCluster(toy, resources, { hosts: toy.toys.slice(0, 2).map(({ host }) => host) })
  t.is(partly.exit, 0)
  t.false(toy.toys.some(marked), 'not all of its servers were asked')
  t.is((await runCluster(toy, resources)).exit, 0)
  t.true(toy.toys.every(marked))
  const after = await runCluster(toy, resources)
  t.deepEqual(
    Object.values(after.summary.hosts).map(({ roundTrips }) => roundTrips),
    [2, 2, 2],
    'the facts, since nothing is cached here, and the probe',
  )
})

test('waits for an election and warns of it, and reports drift when no leader is elected', async (t) => {
  const toy = toyCluster(t, 3, 5)
  establish(toy)
  const resources = (dir: string) => [note(`${dir}/up`, '')]
  t.is((await runCluster(toy, resources)).exit, 0)
  rmSync(join(toy.dirOf('node-1'), 'leader'))
  const probed = new Set<string>()
  const electAfterProbes = (event: RunEvent): void => {
    if (event.event === 'phaseEnd' && event.phase === 'probe' && probed.add(event.host).size === 3)
      toy.write('node-2', 'leader')
  }
  const during = await runCluster(toy, resources, { check: true, emit: electAfterProbes })
  t.deepEqual([during.exit, planned(during)], [0, []])
  t.like(
    during.events.findLast(({ event }) => event === 'warning'),
    {
      message: 'toy has recovered during this run: the cluster has no leader',
    },
  )
  rmSync(join(toy.dirOf('node-2'), 'leader'))
  const without = await runCluster({ ...toy, cluster: { ...toy.cluster, within: 1 } }, resources, { check: true })
  t.deepEqual([without.exit, planned(without)], [2, ['wait gate toy']])
})

test('changes an established cluster one server at a time, the leader last, after a handover', async (t) => {
  const toy = toyCluster(t, 3)
  establish(toy)
  const result = await runCluster(toy, (dir) => [note(`${dir}/config`, '2')])
  t.is(result.exit, 0)
  t.deepEqual(applies(result), ['node-2', 'node-3', 'node-1'])
  t.false(existsSync(join(toy.dirOf('node-1'), 'leader')), 'node-1 handed over')
  t.true(toy.toys.every(marked), 'a cluster that was adopted is marked')
})

test('adopts a foreign cluster by changing all its servers together, since they are incompatible', async (t) => {
  const toy = toyCluster(t, 3)
  establish(toy)
  // one for all, since the cluster does not know on which host it is asked
  const sign = join(toy.dirOf('node-1'), 'sign')
  const cluster = { ...toy.cluster, sign }
  const alone = await runCluster({ ...toy, cluster }, (dir) => [note(`${dir}/config`, '2')], {
    hosts: toy.toys.slice(0, 2).map(({ host }) => host),
  })
  t.is(alone.errors[0], 'the first boot of toy needs all of its servers: node-3 missing')
  const result = await runCluster({ ...toy, cluster }, (dir) => [note(`${dir}/config`, '2'), note(sign, 'x')])
  t.deepEqual(result.errors, [])
  t.true(existsSync(join(toy.dirOf('node-1'), 'leader')), 'nobody handed over')
  t.true(toy.toys.every(marked))
  rmSync(sign)
  const later = await runCluster({ ...toy, cluster }, (dir) => [note(`${dir}/config`, '3')])
  t.deepEqual(applies(later), ['node-2', 'node-3', 'node-1'], 'a removed file does not make the agent foreign')
})

test('fixes a failed server first, before it disrupts the other servers', async (t) => {
  const toy = toyCluster(t, 3)
  establish(toy)
  rmSync(join(toy.dirOf('node-3'), 'up'))
  const result = await runCluster(toy, start)
  t.is(result.exit, 0)
  t.deepEqual([...new Set(applies(result))], ['node-3', 'node-2', 'node-1'])
})

/** An established cluster of three whose last server is out, and the hosts that are not. */
const oneOut = (t: ExecutionContext) => {
  const toy = toyCluster(t, 3)
  establish(toy)
  rmSync(join(toy.dirOf('node-3'), 'up'))
  return { toy, hosts: toy.toys.slice(0, 2).map(({ host }) => host) }
}

test('disrupts no server while another server stays down', async (t) => {
  const { toy, hosts } = oneOut(t)
  const result = await runCluster(toy, (dir) => [note(`${dir}/config`, '2')], { hosts })
  t.is(result.exit, 1)
  t.is(
    result.errors[0],
    'node-2 cannot be disrupted: the cluster misses node-3, and 1 of 3 voters are not a quorum (waited 1 s)',
  )
  t.deepEqual(result.errors.slice(1), ['not changed, because the play stopped at node-2'])
  t.deepEqual(applies(result), [])
})

test('does not wait for an unreachable server', async (t) => {
  const toy = toyCluster(t, 3, 600)
  establish(toy)
  const fleet: Fleet = {
    transport: ({ name }) => toy.toys.find(({ host }) => host.name === name)?.transport as Transport,
    connect: async ({ name }) => {
      if (name === 'node-3') throw new ConnectError('nobody answers')
    },
    ask: async () => {},
    login: () => [],
    dial: () => t.fail() as never,
    close: async () => {},
  }
  const result = await runCluster(toy, (dir) => [note(`${dir}/config`, '2')], { fleet })
  t.is(result.exit, 1)
  t.deepEqual(result.errors, [
    'nobody answers',
    'node-2 cannot be disrupted: the cluster misses node-3, and 1 of 3 voters are not a quorum',
    'not changed, because the play stopped at node-2',
  ])
  t.deepEqual(applies(result), [])
})

const calm = (path: string, text: string) =>
  declare({ ...noteType, name: 'calm', restarts: { nonDisruptive: () => true } }, path, { text })

test('applies non-disruptive changes one at a time, without a handover, while a server is down', async (t) => {
  const { toy, hosts } = oneOut(t)
  const result = await runCluster(toy, (dir) => [calm(`${dir}/config`, '2')], { hosts })
  t.deepEqual(result.errors, [])
  t.is(result.exit, 0)
  t.deepEqual(applies(result), ['node-2', 'node-1'])
  t.true(existsSync(join(toy.dirOf('node-1'), 'leader')))
  const both = await runCluster(toy, (dir) => [calm(`${dir}/config`, '3'), note(`${dir}/program`, '3')], { hosts })
  t.is(both.exit, 1, 'beside a change that may end one it waits')
  t.deepEqual(applies(both), [])
})

test('fixes a cluster without quorum server by server, and does not wait for a quorum in between', async (t) => {
  const toy = toyCluster(t, 3)
  establish(toy)
  t.is((await runCluster(toy, (dir) => [note(`${dir}/config`, '1')])).exit, 0)
  for (const { dir } of toy.toys) rmSync(join(dir, 'up'))
  rmSync(join(toy.dirOf('node-1'), 'leader'), { force: true })
  rmSync(join(toy.dirOf('node-2'), 'leader'), { force: true })
  const result = await runCluster(toy, (dir) => [
    ...start(dir),
    ...(dir === toy.dirOf('node-3') ? [note(`${dir}/leader`, '')] : []),
  ])
  t.deepEqual(result.errors, [])
  t.deepEqual([...new Set(applies(result))], ['node-1', 'node-2', 'node-3'])
})

test('reports the latest state of an unchanged server', async (t) => {
  const toy = toyCluster(t, 3)
  toy.write('node-1', 'up')
  toy.write('node-1', 'config', '1')
  const result = await runCluster(toy, (dir) => [
    ...start(dir),
    ...(dir === toy.dirOf('node-3') ? [note(`${toy.dirOf('node-1')}/leader`, '')] : []),
  ])
  t.deepEqual([...new Set(applies(result))].sort(), ['node-2', 'node-3'])
  const told = result.events.find(({ event }) => event === 'cluster')
  t.like(told, { leader: 'node-1', outside: [] })
})

test('reports no state of the cluster when a role fails before the probe', async (t) => {
  const toy = toyCluster(t, 3)
  establish(toy)
  const result = await runCluster(toy, () => {
    throw new Error('a mistake')
  })
  t.is(result.exit, 1)
  t.deepEqual(
    result.events.filter(({ event }) => event === 'cluster'),
    [],
  )
})

test("keeps later plays behind a closed gate when one server's role fails before the probe", async (t) => {
  const toy = toyCluster(t, 3)
  const later = defineRole('later', z.strictObject({}), ({ host }) => [note(`${toy.dirOf(host.name)}/later`, '')])
  const resources = (dir: string) => {
    if (dir === toy.dirOf('node-3')) throw new Error('a mistake')
    return []
  }
  t.deepEqual(applies(await runCluster(toy, resources, {}, [play(later)])), [])
})

test('never prints a secret in the script that queries a server', async (t) => {
  const toy = toyCluster(t, 1)
  establish(toy)
  const token = Secret.of('toy-token', 'b8a5d2c4-not-told')
  const secrets = { value: () => token, ca: () => t.fail() as never, other: () => undefined, recipients: [] }
  const cluster: ClusterRole = {
    ...toy.cluster,
    observe: (host, given) => {
      const own = given.value('toy-token')
      return Secret.of('question', `: ${own.reveal()}\n${toy.cluster.observe(host, given)}`, [own])
    },
    handOver: (_, given) => Secret.of('hand-over', `: ${given.value('toy-token').reveal()}`),
  }
  const result = await runCluster(
    { ...toy, cluster },
    () => [broken('loud', `echo it says ${token.reveal()}; exit 1`)],
    { providers: { ...noProviders, secrets: () => secrets } },
  )
  t.deepEqual(result.errors, ['apply failed: it says [secret toy-token] (exit 1)'])
  t.true(toy.toys[0]?.scripts.some((script) => script.includes(token.reveal())))
  t.false(JSON.stringify(result.events).includes(token.reveal()))
})

test('a serial play stops at its first failure', async (t) => {
  const toy = toyCluster(t, 3)
  establish(toy)
  const result = await runCluster(toy, (dir) => [
    note(`${dir}/config`, '2'),
    ...(dir === toy.dirOf('node-2') ? [broken('disk', 'echo no space left; exit 1')] : []),
  ])
  t.is(result.exit, 1)
  t.deepEqual([...new Set(applies(result))], ['node-2'])
  t.is(result.errors.filter((message) => message.startsWith('not changed, because')).length, 2)
})

test('a serial play of Caravan changes new hosts in parallel where no program can stop, then the rest in turn', async (t) => {
  const toys = [1, 2, 3, 4].map((number) => toyHost(t, `node-${number}`))
  const [first, second, third, last] = toys.map(({ dir }) => dir)
  const lock = quote(`${first}/lock`)
  // each of the first two waits until the other begins
  const meet = (dir: string, other = '') => ({
    ...noteType,
    apply: () =>
      `: >${quote(`${dir}/new`)}; for i in $(seq 50); do [ ! -f ${quote(`${other}/new`)} ] || exit 0; sleep 0.1; done; exit 1`,
    restarts: { nonDisruptive: () => true },
  })
  const alone = {
    ...noteType,
    apply: ({ id }: { id: string }) => `mkdir ${lock} || exit 1; sleep 0.2; rmdir ${lock}; : >${quote(id)}`,
  }
  const role = (fails: string | undefined) =>
    defineBuiltInRole('toy', z.strictObject({}), ({ host }) => {
      const dir = toys.find((toy) => toy.host.name === host.name)?.dir ?? ''
      const type = dir === first ? meet(dir, second) : dir === second ? meet(dir, first) : alone
      return [declare(type, `${dir}/new`, { text: '' }), ...(dir === fails ? [broken('disk', 'exit 1')] : [])]
    })
  const runSerial = (fails?: string) =>
    toyRun(toys, {}, { plays: [play(role(fails), { serial: true })], selected: new Set([0]) })
  const result = await runSerial()
  t.deepEqual([result.exit, result.errors], [0, []])
  t.deepEqual(applies(result).slice(2), ['node-3', 'node-4'])
  for (const { dir } of toys.slice(2)) rmSync(join(dir, 'new'))
  const stopped = await runSerial(third)
  t.deepEqual(stopped.errors.slice(1), ['not changed, because the play stopped at node-3'])
  t.false(existsSync(join(last ?? '', 'new')))
})

test('stops the play when a change takes a server down', async (t) => {
  const toy = toyCluster(t, 3)
  establish(toy)
  const result = await runCluster(toy, (dir) => [note(`${dir}/config`, '2'), broken('crash', `rm -f ${dir}/up`)])
  t.is(result.exit, 1)
  t.is(result.errors[0], 'node-2 is not a voter of the cluster (waited 1 s)')
  t.true(existsSync(join(toy.dirOf('node-1'), 'up')))
  t.true(existsSync(join(toy.dirOf('node-3'), 'up')))
})

test('skips and reports a play whose required gate stayed closed', async (t) => {
  const toy = toyCluster(t, 3)
  const extra = toyHost(t, 'node-4')
  const dirOf = (name: string) => (name === 'node-4' ? extra.dir : toy.dirOf(name))
  const later = play(
    defineRole('later', z.strictObject({}), ({ host }) => [note(`${dirOf(host.name)}/later`, '1')]),
    { needs: ['toy'] },
  )
  const inventory = { ...toy, toys: [...toy.toys, extra] }
  const role = defineRole('toy', z.strictObject({}), ({ host }) => start(toy.dirOf(host.name)))
  const plays = [play(role, { cluster: toy.cluster, on: 'servers' }), later]
  const hosts = inventory.toys.map(({ host }) => (host.name === 'node-4' ? host : { ...host, groups: ['servers'] }))
  const result = await toyRun(
    inventory.toys,
    {},
    {
      plays,
      selected: new Set([0, 1]),
      hosts,
      inventory: {
        file: 'i',
        cluster: { name: 'toy', datacenter: 'dc1', network: '127.0.0.0/8', expose: 'private' },
        hosts,
        groups: {},
        versions: { set: 'current' },
        downloads: { by: 'host', keys: {} },
      },
    },
  )
  t.is(result.exit, 1)
  t.true(result.errors.includes('skipped: the gate of toy is closed'), result.errors.join('\n'))
  t.false(existsSync(join(extra.dir, 'later')))
})

test('reports voters outside the inventory in every run, and does not disrupt the last servers', async (t) => {
  const toy = toyCluster(t, 3)
  establish(toy)
  const own = toy.toys.map(({ host }) => host.privateIp)
  const cluster: ClusterRole = {
    ...toy.cluster,
    parse: (output, host) => ({ ...toy.cluster.parse(output, host), voters: [...own, '10.0.0.8', '10.0.0.9'] }),
    removeVoter: (address) => `toy remove ${address}`,
  }
  const resources = (text: string) => (dir: string) => [note(`${dir}/config`, text)]
  const refused = await runCluster({ ...toy, cluster }, resources('2'))
  t.is(refused.exit, 1)
  t.regex(refused.errors[0] ?? '', /^node-2 cannot be disrupted: the cluster misses 10.0.0.8, 10.0.0.9, and 2 of 5/)
  for (const { dir } of toy.toys) writeFileSync(join(dir, 'config'), '2')
  const idle = await runCluster({ ...toy, cluster }, resources('2'))
  t.is(idle.exit, 0)
  t.deepEqual(
    idle.events.flatMap((event) => (event.event === 'warning' ? [event.hint] : [])),
    ['8', '9'].map((last) => `add it to the inventory; or, if it is gone for good: toy remove 10.0.0.${last}`),
  )
})

test('reports a failed member outside the inventory, with a hint to remove it', async (t) => {
  const toy = toyCluster(t, 3)
  establish(toy)
  const cluster: ClusterRole = {
    ...toy.cluster,
    parse: (output, host) => ({
      ...toy.cluster.parse(output, host),
      members: [{ name: 'old', address: '10.0.0.9', state: 'failed' }],
    }),
    forgetMember: (name) => `toy forget ${name}`,
  }
  const { exit, events } = await runCluster({ ...toy, cluster }, (dir) => [note(`${dir}/up`, '')])
  t.is(exit, 0)
  t.deepEqual(
    events.flatMap((event) => (event.event === 'warning' ? [[event.message, event.hint]] : [])),
    [
      [
        'old (10.0.0.9) is a member of toy that has failed, and not in the inventory',
        'add it to the inventory; or, if it is gone for good: toy forget old',
      ],
    ],
  )
})

test('fails when a server stays out of its cluster, even if the play changed nothing there', async (t) => {
  const toy = toyCluster(t, 3)
  establish(toy)
  toy.write('node-2', 'config', '2')
  toy.write('node-3', 'config', '2')
  rmSync(join(toy.dirOf('node-3'), 'up'))
  const result = await runCluster(toy, (dir) => [calm(`${dir}/config`, '2')])
  t.deepEqual(applies(result), ['node-1'])
  t.like(
    result.events.find(({ event }) => event === 'cluster'),
    { outside: ['node-3'] },
  )
  t.deepEqual([result.exit, result.errors[0]], [1, 'node-3 is not a voter of the cluster (waited 1 s)'])
})

test('warns and continues when there are fewer than three servers', async (t) => {
  const toy = toyCluster(t, 1)
  establish(toy)
  const result = await runCluster(toy, (dir) => [note(`${dir}/config`, '2')])
  t.is(result.exit, 0)
  t.true(result.events.some((event) => event.event === 'warning' && event.message.includes('fewer than three servers')))
})
