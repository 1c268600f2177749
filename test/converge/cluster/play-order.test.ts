import { existsSync, writeFileSync } from 'node:fs'
import test, { type ExecutionContext } from 'ava'
import { z } from 'zod'
import type { ClusterRole } from '../../../core/declare/cluster.ts'
import { type Play, play } from '../../../core/declare/play.ts'
import type { Resource } from '../../../core/declare/resource.ts'
import { defineRole } from '../../../core/declare/role.ts'
import { broken, note, toyHost, toyRun } from '../toy.ts'

/** One server, which votes once its file `up` exists, and leads once `leader` exists. */
const world = (t: ExecutionContext) => {
  const toy = toyHost(t)
  const { dir } = toy
  const cluster: ClusterRole = {
    name: 'toy',
    within: 1,
    observe: () => `ls ${dir}`,
    parse: (output) => {
      const has = (name: string) => output.split('\n').includes(name)
      return { healthy: has('up'), voter: has('up'), leader: has('leader') }
    },
  }
  const role = (name: string, resource: Resource) => defineRole(name, z.strictObject({}), () => [resource])
  const writes = (name: string, file = name) => role(name, note(`${dir}/${file}`, ''))
  const agent = writes('toy', 'up')
  const run = async (plays: readonly Play[], selected = [...plays.keys()]) => {
    const { events, errors } = await toyRun([toy], {}, { plays, selected: new Set(selected) })
    const applied = events.flatMap((event) =>
      event.event === 'applied' ? (event.resource.split('/').at(-1) ?? []) : [],
    )
    return { applied, errors, marked: existsSync(`${dir}/lib/established-toy`) }
  }
  return { dir, role, writes, agent, boot: play(agent, { cluster }), run }
}

test('a first boot runs postponed plays in their order, after the start and before the gate', async (t) => {
  const { writes, agent, boot, run } = world(t)
  const postponed = { atFirstBootAfter: agent }
  // the gate can open only after the second play
  const plays = [play(writes('one'), postponed), play(writes('leader'), postponed), boot, play(writes('last'))]
  t.deepEqual(await run(plays), { applied: ['up', 'one', 'leader', 'last'], errors: [], marked: true })
})

test('waits at the gate when a postponed play is the last one', async (t) => {
  const { writes, agent, boot, run } = world(t)
  t.deepEqual(await run([play(writes('one'), { atFirstBootAfter: agent }), boot]), {
    applied: ['up', 'one'],
    errors: ['the cluster has no leader (waited 1 s)'],
    marked: false,
  })
})

test('other plays still wait for the gate', async (t) => {
  const { writes, agent, boot, run } = world(t)
  const plays = [play(writes('one'), { atFirstBootAfter: agent }), boot, play(writes('leader'))]
  t.like(await run(plays), { applied: ['up', 'one'], marked: false })
})

test('a postponed play that needs the cluster waits for its gate', async (t) => {
  const { writes, agent, boot, run } = world(t)
  const { applied } = await run([play(writes('leader'), { atFirstBootAfter: agent, needs: ['toy'] }), boot])
  t.deepEqual(applied, ['up'])
})

test('postpones a play behind a later part of the role', async (t) => {
  const { dir, writes, boot, run } = world(t)
  const acl = writes('toy', 'acl')
  const elected = {
    ...boot,
    role: { ...boot.role, resources: () => ['up', 'leader'].map((name) => note(`${dir}/${name}`, '')) },
  }
  const { applied } = await run([play(writes('one'), { atFirstBootAfter: acl }), elected, play(acl)])
  t.deepEqual(applied, ['up', 'leader', 'acl', 'one'])
})

test('an established cluster keeps the order of the playbook', async (t) => {
  const { dir, writes, agent, boot, run } = world(t)
  writeFileSync(`${dir}/leader`, '')
  const { applied } = await run([play(writes('one'), { atFirstBootAfter: agent }), boot])
  t.deepEqual(applied, ['one', 'up'])
})

test("a play never passes another role's play, which may depend on it", async (t) => {
  const { writes, agent, boot, run } = world(t)
  const { applied } = await run([play(writes('one'), { atFirstBootAfter: agent }), play(writes('leader')), boot])
  t.deepEqual(applied, ['one', 'leader', 'up'])
})

test('runs a play whose cluster is not selected', async (t) => {
  const { writes, agent, boot, run } = world(t)
  const result = await run([play(writes('one'), { atFirstBootAfter: agent }), boot], [0])
  t.deepEqual(result, { applied: ['one'], errors: [], marked: false })
})

test('the next run completes a first boot whose postponed play failed', async (t) => {
  const { dir, role, writes, agent, boot, run } = world(t)
  const postponed = { atFirstBootAfter: agent }
  const first = await run([play(role('one', broken('disk', 'echo full; exit 1')), postponed), boot])
  t.like(first, { errors: ['apply failed: full (exit 1)'], marked: false })
  writeFileSync(`${dir}/leader`, '')
  t.deepEqual(await run([play(writes('one'), postponed), boot]), { applied: ['one'], errors: [], marked: true })
})
