// Follows docs/compose-app.md from the packed package, with Pebble as the CA and SeaweedFS as the bucket.
// CARAVAN_ROOM=DIRECTORY keeps the installed project there for the next run.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { stringify } from 'yaml'
import { PUBLIC, STORE_PORT } from '../../../src/lab/config.ts'
import { labReset, labUp } from '../../../src/lab/index.ts'
import { brought } from '../../../src/lab/mirror/brought.ts'
import { startBucket } from '../crate/bucket.ts'
import { exampleImages } from './compose-app/images.ts'
import { CURL, inventoryForLab, wipe } from './compose-app/machine.ts'
import { beginProject, blockOf, follow, inProject } from './compose-app/page.ts'
import { withoutRandom } from './databases/index.ts'
import { FULL, HOUR, saySkipped, slow } from './full.ts'
import { on, treeOf } from './machines.ts'

saySkipped('the page on a Compose application')

const INVENTORY = blockOf('Begin the project', 'yaml')

let room: string
let bucket: Awaited<ReturnType<typeof startBucket>> | undefined

/** The page's inventory, with the lab's machine, domain, CA, bucket and mirrors. */
const writeInventory = (system: string): void => {
  const inventory = inventoryForLab()
  inventory.vars.backup.s3 = {
    url: `http://${PUBLIC.controller}:${STORE_PORT}/backups/${system}`,
    accessKey: 'CARAVAN',
  }
  writeFileSync(join(room, 'project/inventory.yaml'), stringify(inventory))
}

const liveData = async () => ({
  dump: withoutRandom(await on('node-1', 'docker exec gallery-db-1 pg_dumpall -U gallery')),
  uploads: await treeOf('node-1', '/srv/gallery/uploads'),
})

const changesNothing = async (t: ExecutionContext, roundTrips = 1): Promise<void> => {
  const events = (await inProject(room, 'npx caravan site --yes --json'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  t.like(events.find(({ event }) => event === 'summary').hosts.web1, { changed: 0, failed: 0, roundTrips })
}

if (FULL) {
  test.before('installs the package', async (t) => {
    room = process.env.CARAVAN_ROOM ?? mkdtempSync(join(tmpdir(), 'caravan-compose-app-'))
    await labUp({ nodes: 1, log: t.log })
    if (!brought().images.includes('library/postgres:17'))
      await labUp({ nodes: 1, programs: await exampleImages(), log: t.log })
    bucket = await startBucket()
    if (!existsSync(join(room, 'project'))) await beginProject(room)
  })

  test.after.always(async (t) => {
    await bucket?.end()
    if (!process.env.CARAVAN_ROOM) rmSync(room, { recursive: true })
    if (!process.env.CARAVAN_LAB_KEEP) await labReset({ names: ['node-1'], log: t.log })
  })
}

test("the page shows the example's inventory, and the example's only command sets the password", (t) => {
  t.is(readFileSync('examples/compose-app/inventory.yaml', 'utf8'), INVENTORY)
  const roles = ['caddy', 'gallery'].map((role) => readFileSync(`examples/compose-app/roles/${role}/index.ts`, 'utf8'))
  t.deepEqual(roles.join().match(/\bcommand\(.*?,/g), ["command('set the password',"])
})

for (const system of ['bookworm', 'trixie', 'next'])
  slow(`serves the gallery on ${system}, and has the same dump and uploads after the machine is wiped`, async (t) => {
    t.timeout(HOUR)
    await wipe(t, system)
    await inProject(room, 'rm -rf .caravan secrets.age versions.lock ../identity')
    writeInventory(system)
    await follow(room, 'Set up the server')
    await changesNothing(t)
    const upload = `head -c 200000 /dev/urandom >../photo; ${CURL} --data-binary @../photo https://node-1.lab/`
    const names = (await inProject(room, `${upload}; ${upload}; ${upload}`)).trim().split('\n')
    t.regex(await follow(room, 'Back up'), /db on web1 can be restored.*uploads on web1 can be restored/s)
    const saved = await liveData()
    t.true(names.every((name) => saved.dump.includes(name) && saved.uploads.has(`/srv/gallery/uploads/${name}`)))

    await wipe(t, system)
    await follow(room, 'Restore on a new server')
    t.deepEqual(await liveData(), saved)
    t.is(
      await inProject(room, `${CURL} https://node-1.lab/${names.at(-1)} | cmp - ../photo; ${CURL} https://node-1.lab/`),
      '3 pictures\n',
    )
    await changesNothing(t)

    await inProject(room, 'npx caravan secrets rotate db-password --yes')
    t.is(await inProject(room, `${CURL} https://node-1.lab/`), '3 pictures\n')
    // a rotation writes no list of things, so the next run renews the host's
    await changesNothing(t, 2)
    await changesNothing(t)
  })
