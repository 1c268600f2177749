import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import test, { type ExecutionContext } from 'ava'
import { openArchive } from '../../commands/backup/archive.ts'
import { labReset, labUp } from '../../lab/index.ts'
import { OLD, oldIdentity } from '../commands/backup/backups.ts'
import {
  content,
  cutOff,
  fill,
  holdTimers,
  month,
  PLACE,
  PROGRAM,
  provideKey,
  sql,
  startStore,
  trigger,
} from './backups.ts'
import { askConsul, patiently, playbook, secret } from './cluster.ts'
import { HOUR, saySkipped, slow } from './full.ts'
import { converged, NODES, on } from './machines.ts'

saySkipped('a month of backups, restores that are cut off, and all three machines wiped')

let store: Awaited<ReturnType<typeof startStore>>

test.before('sets up a cluster with a backup store', async (t) => {
  await labUp({ nodes: NODES.length, log: t.log })
  store = await startStore()
  await provideKey(t)
  await holdTimers()
  await converged(t, '--vars', PLACE)
})

test.after.always('without it', async (t) => {
  store.end()
  await converged(t, '--roles', 'backup')
  t.is(
    await on('node-1', 'ls /etc/caravan-backup 2>&1 || :; systemctl is-active caravan-backup.timer || :').then((text) =>
      text.split('\n').at(-1),
    ),
    'inactive',
  )
})

const names = async (): Promise<readonly string[]> => (await playbook('backup', 'list')).split('\n').filter(Boolean)

/** What a playbook prints that fails. */
const refusalOf = async (t: ExecutionContext, name: string, ...args: readonly string[]): Promise<string> =>
  (await t.throwsAsync<Error & { stderr: string }>(playbook(name, ...args)))?.stderr ?? ''

test('one server takes a restorable backup, and one changed byte is detected', async (t) => {
  const token = await secret('consul-management-token')
  t.regex(await askConsul('node-1', token, '/v1/kv/backup-test', '-X PUT -d 1'), /200$/)
  t.regex(await playbook('status', '--verbose', '--roles', 'backup', '--vars', PLACE), /\d min without one/)
  await trigger('caravan-backup')
  const [name = '', ...others] = await names()
  t.deepEqual(others, [])
  t.regex(await playbook('backup', 'verify'), new RegExp(`^${name} can be restored\n  keys in Consul: [1-9]`))
  const status = await playbook('status', '--verbose', '--roles', 'backup', '--vars', PLACE)
  t.regex(status, /newest backup +\d+ min old: lab-/)
  t.regex(status, /proved by a restore +\d+ min old: lab-/)
  t.regex(await refusalOf(t, 'restore'), /the cluster lab has data that would be replaced: [1-9]\d* keys? in Consul/)

  const [file = ''] = globSync(`${store.room}/backups/lab/${name}.age._S3rver_object`)
  const bytes = readFileSync(file)
  bytes.writeUInt8(bytes.readUInt8(bytes.length - 100) ^ 1, bytes.length - 100)
  writeFileSync(file, bytes)
  const damaged = await refusalOf(t, 'backup', 'verify', name)
  t.regex(damaged, new RegExp(`the backup ${name} is damaged: its content has changed`))
  await askConsul('node-1', token, '/v1/kv/backup-test', '-X DELETE')
})

test('current agents read backups from older versions', async (t) => {
  for (const { name, encrypted } of OLD) {
    const opened = Buffer.from((await openArchive(name, encrypted, oldIdentity(t))).content).toString('base64')
    const told = await on('node-1', `base64 -d <<'END' | ${PROGRAM} verify\n${opened}\nEND`)
    t.is(told, 'keys in Consul: 1\njobs in Nomad: 1\nvariables in Nomad: 1', name)
  }
})

slow('keeps hourly, daily and weekly backups of a month, and the oldest one can be restored', async (t) => {
  t.timeout(2 * HOUR)
  await fill('of old', 'one', 'two', 'three')
  const before = await names()
  const taken = await month('node-1')
  const kept = (await names()).filter((name) => !before.includes(name))
  t.log(`${taken.length} taken, ${kept.length} kept: ${kept.join(' ')}`)
  t.is(taken.length, 31 * 24)
  // the newest 28, then the last one of 11 or 12 more days and of 2 or 3 more weeks
  t.deepEqual(kept.slice(-26), taken.slice(-26), 'the newest ones')
  t.true(kept.length >= 40 && kept.length <= 44, `${kept.length}`)
  const [oldest = ''] = kept
  t.true(taken.indexOf(oldest) <= 7 * 24, oldest)
  t.regex(await playbook('backup', 'verify', oldest), /tables in CrateDB: \d/)
  await sql('DROP TABLE kept')
})

test('replaces nothing when the store fails or a table in the backup lacks a shard', async (t) => {
  await fill('good', 'one', 'two', 'three')
  await playbook('backup', 'now')
  const good = (await names()).at(-1) ?? ''
  const before = await names()
  store.become('down')
  t.regex(await refusalOf(t, 'backup', 'now'), /answers 503 ServiceUnavailable/)
  t.regex(await refusalOf(t, 'backup', 'list'), /answers 503 ServiceUnavailable/)
  t.regex(await refusalOf(t, 'restore', '--over', 'lab'), /answers 503 ServiceUnavailable/)
  store.become('full')
  t.regex(await refusalOf(t, 'backup', 'now'), /answers 403 QuotaExceeded/)
  store.become('well')
  t.deepEqual(await names(), before)

  const [shard = ''] = globSync(`${store.room}/backups/lab/crate-lab/indices/${good}/doc.kept/0.json._S3rver_object`)
  const rows = readFileSync(shard)
  rmSync(shard)
  t.regex(await refusalOf(t, 'backup', 'verify', good), /failed to restore 1 of \d+ shards/)
  await fill('newer', 'four')
  t.regex(await refusalOf(t, 'restore', good, '--over', 'lab'), /nothing was replaced/)
  t.is(await content(), 'newer, newer, kept, 4 rows')
  writeFileSync(shard, rows)
})

test('status reports why a drill failed, until one succeeds', async (t) => {
  await fill('drilled', 'five')
  const status = () => playbook('status', '--verbose', '--roles', 'backup', '--vars', PLACE)
  store.become('no shards')
  await trigger('caravan-backup-drill')
  store.become('well')
  const { stdout } = await t.throwsAsync<Error & { stdout: string }>(status())
  t.regex(stdout.replaceAll(/\s+/g, ' '), /the last drill failed: .*shards.* npx caravan backup --lab.* verify/)
  await trigger('caravan-backup-drill')
  t.regex(await status(), new RegExp(`proved by a restore +\\d+ min old: ${(await names()).at(-1)?.slice(0, 12)}`))
})

slow('recovers all data when a restore is interrupted at five different points', async (t) => {
  t.timeout(2 * HOUR)
  await fill('of old', 'one', 'two', 'three')
  await playbook('backup', 'now')
  const first = (await names()).at(-1) ?? ''
  const there = await content()
  const moments: readonly (readonly [after: RegExp, seconds: number])[] = [
    [/can be restored/, 1],
    [/holds the previous data/, 2],
    [/holds the previous data/, 12],
    [/keys and jobs are back/, 1],
    [/keys and jobs are back/, 4],
  ]
  for (const [after, seconds] of moments) {
    await fill('of today', `${after.source} ${seconds}`)
    const told = await cutOff([first, '--over', 'lab'], after, seconds)
    t.notRegex(told, /restored in/, 'it ended before it was cut off')
    // a timer in the middle of it
    await trigger('caravan-backup')
    const [, kept] = /(lab-\S+) holds the previous data/.exec(told) ?? []
    // the program on the host may still be at work, for which a restore has to wait
    const again = await patiently(() => playbook('restore', '--over', 'lab', ...(kept ? [] : [first])), 600)
    t.log(told, again)
    t.regex(again, new RegExp(`^${first} can be restored`, 'm'))
    await patiently(async () => t.is(await content(), there), 60)
    if (kept) t.true((await names()).includes(kept))
  }
  await patiently(() => playbook('status'), 120)
})

slow('`site` and `restore` recover keys, jobs, variables and rows after all machines are wiped', async (t) => {
  await fill('of old', 'one', 'two', 'three')
  const there = await content()
  await playbook('backup', 'now')
  await labReset({ nodes: NODES.length, log: t.log })
  await holdTimers()
  await converged(t, '--vars', PLACE)
  // an empty cluster takes no backup in the place of the good one
  await t.throwsAsync(on('node-1', `${PROGRAM} now`), { message: /this cluster is empty/ })
  // nor one that has something, but was made anew
  await askConsul('node-1', await secret('consul-management-token'), '/v1/kv/early', '-X PUT -d 1')
  await t.throwsAsync(on('node-1', `${PROGRAM} now`), { message: /this cluster was made anew/ })
  const told = await playbook('restore', '--over', 'lab')
  t.log(told)
  t.regex(told, /restored in .*: 1 key in Consul, 1 job in Nomad besides CrateDB, \d tables? in CrateDB/)
  t.is(await content(), there)
  const again = await converged(t, '--vars', PLACE)
  for (const [name, { changed }] of Object.entries(again.summary?.hosts ?? {})) t.is(changed, 0, name)
  await playbook('backup', 'now')
  await patiently(() => playbook('status'), 120)
})
