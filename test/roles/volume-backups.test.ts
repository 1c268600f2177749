// The role's program with the real restic. Dumps need Docker, so test/lab/volumes.test.ts has them.
import { spawnSync } from 'node:child_process'
import test, { type ExecutionContext } from 'ava'
import { derivedIdentity, quote, Secret, type Secrets } from '../../core/index.ts'
import { VOLUME_PROGRAM, volumeBackups } from '../../roles/backup/volumes/index.ts'
import { needs } from '../programs/needs.ts'
import { privateHost } from '../resources/private-host.ts'
import { sh } from '../resources/sh.ts'
import { declared, facts, hosts, input, names, secretsOf, textOf } from './fixtures.ts'

const SECRETS = secretsOf(volumeBackups.secrets)
const DIRECTORY = { directory: '/mnt/backups', keep: 2, keepDaily: 0, keepWeekly: 0 }
const UPLOADS = '/mnt/uploads'

type Given = Readonly<{ volumes?: object; vars?: Record<string, unknown>; slot?: number; secrets?: Secrets }>

const hostWith = ({ volumes = { uploads: { backup: true, path: UPLOADS } }, slot = 0 }: Given) => ({
  ...hosts[0],
  slot,
  vars: { storage: { volumes } },
})

const resourcesOf = (given: Given = {}) =>
  declared(volumeBackups, hostWith(given), facts.debian12, given.vars ?? DIRECTORY, {
    secrets: given.secrets ?? SECRETS,
  })

test('stops the timer and removes the keys when no volume has backup', (t) => {
  t.deepEqual(names(resourcesOf({ volumes: { uploads: {}, cache: { backup: false } } })), [
    'service caravan-volumes.timer',
    'absent /etc/caravan-volumes',
  ])
})

test("rejects backup without a location, on CrateDB's volume, and with a dump that cannot be loaded", (t) => {
  t.throws(() => resourcesOf({ vars: {} }), { message: /uploads has backup, but this host has no location/ })
  t.throws(() => resourcesOf({ volumes: { 'crate-data': { backup: true } } }), { message: /CrateDB's files/ })
  t.throws(() => resourcesOf({ volumes: { sql: { backup: { dump: 'pg_dump' } } } }), { message: /load/ })
})

needs('shellcheck')('writes a program that passes shellcheck', (t) => {
  const program = textOf(resourcesOf(), VOLUME_PROGRAM)
  t.like(spawnSync('shellcheck', ['-'], { input: program, encoding: 'utf8' }), { status: 0, stdout: '' })
})

const problemsIn = (text: string, status = 0) =>
  volumeBackups
    .health(input(volumeBackups, hostWith({}), facts.debian12, DIRECTORY))
    .flatMap(({ read, judge, remedy }) => {
      const answer = read?.(text) ?? text
      return judge(answer, status) ? [] : [`${remedy?.[0]}: ${answer}`]
    })

const WELL = { backups: [{ name: 'a' }], age: 60, awaitsRestore: false, isRestoring: false, failure: '' }

for (const [state, problems] of [
  [{}, []],
  [{ age: 13 * 3600 }, ['backup: it has had no backup for 13 h']],
  [{ age: -3600 }, ['backup: its backup a has a date in the future']],
  [{ failure: 'full' }, ['backup: its last backup failed: full']],
  [{ isRestoring: true, failure: 'refused' }, ['restore: a restore has not ended']],
] as const)
  test(`status judges a volume with ${JSON.stringify(state)}`, (t) => {
    t.deepEqual(problemsIn(JSON.stringify({ ...WELL, ...state })), [...problems])
  })

test('status reports a location that cannot be read', (t) => {
  t.deepEqual(problemsIn('/mnt/backups does not exist', 1), ['backup: /mnt/backups does not exist'])
})

/** A host with the role's files. `run` returns a script's output, or `failed:` and its error. */
const machine = async (t: ExecutionContext) => {
  const { options } = await privateHost(t)
  const run = async (script: string) => {
    const { code, stdout, stderr } = await sh(`set -e; PATH=/usr/local/lib/caravan:$PATH\n${script}`, options)
    return code === 0 ? stdout.trim() : `failed: ${stderr.trim()}`
  }
  const install = async (given: Given = {}) => {
    const resources = resourcesOf(given)
    for (const { type, id } of resources) {
      if (type.name === 'directory') await run(`mkdir -p ${id}`)
      if (type.name === 'file') await run(`printf %s ${quote(textOf(resources, id))} >${id}; chmod 700 ${id}`)
    }
  }
  await run(`mkdir /mnt/backups ${UPLOADS}`)
  await install()
  return { run, install }
}

const withRestic = needs('private-host', 'restic', 'jq')
const LISTING = `cd ${UPLOADS}; find . -printf '%p %y %m %U %l\\n' -type f -exec sha256sum {} + | sort`

withRestic('restores a lost volume, and takes no backup of the new directory before that', async (t) => {
  const { run } = await machine(t)
  await run(
    `cd ${UPLOADS}; mkdir 'a b'; echo 1 >'a b/[x]*'; echo 2 >'a b/x'; ln -s /etc link; chown -hR 1000 .; chmod 750 .`,
  )
  const saved = await run(LISTING)
  t.regex(await run('volumes now uploads first'), /^\d+$/)

  await run(`rm -r ${UPLOADS}; mkdir ${UPLOADS}; echo newer >${UPLOADS}/file; ln -s /mnt/backups '${UPLOADS}/a b'`)
  t.regex(await run('volumes now uploads second'), /^failed: it is new, and its backups have the earlier data/)
  t.deepEqual(problemsIn(await run('volumes state uploads')), ['restore: it is new, and lacks the data of its backups'])
  t.is(await run("volumes path uploads first 'a b/x'"), `failed: ${UPLOADS}/a b is not a directory`)
  await run(`rm '${UPLOADS}/a b'`)
  t.is(await run(`cat "$(volumes path uploads first 'a b/[x]*')"; ls '${UPLOADS}/a b'`), '1\n[x]*.first')

  t.is(await run('volumes stage uploads first >/dev/null; cat "$(volumes swap uploads first)/file"'), 'newer')
  t.is(await run(LISTING), saved)
  t.deepEqual(problemsIn(await run('volumes state uploads')), [])
})

withRestic("expires old backups across a rotation, and rejects another slot's password and damaged data", async (t) => {
  const { run, install } = await machine(t)
  await run(`head -c 1M /dev/urandom >${UPLOADS}/file; volumes now uploads first`)
  await install({ slot: 1 })
  await run('ln -s uploads.0 /mnt/backups/volumes-caravan/uploads.1')
  t.regex(await run('volumes state uploads'), /^failed: \S+: Fatal: wrong password/)

  const identities = [derivedIdentity(SECRETS.value('backup-encryption-key'), 'backups')]
  const secrets = { ...SECRETS, identities, value: (name: string) => Secret.of(name, 'a new key') }
  await install({ secrets, vars: { ...DIRECTORY, keep: 1 } })
  t.true(Number(await run('volumes now uploads second')) < 10_000)
  t.is(await run("volumes restic uploads snapshots --json | jq -c 'map(.tags)'"), '[["name=second","whole"]]')

  await run('dd if=/dev/zero bs=1 count=9 seek=99 conv=notrunc of=$(find /mnt/backups -size +900k)')
  t.regex(await run('volumes verify uploads second'), /^failed: .*verification failed/)
  await install()
  t.regex(await run('volumes state uploads'), /^failed: .*wrong password/)
})
