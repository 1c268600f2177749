// Three machines with Hetzner's Debian, from the guided set-up on. The tests build on each other.
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { labProject } from '../../../src/lab/hetzner/machines.ts'
import { serveProject } from '../../../src/lab/hetzner/server.ts'
import { labDir, labReset } from '../../../src/lab/index.ts'
import { agePackages, patiently } from './cluster.ts'
import { FULL, HOUR, saySkipped, slow } from './full.ts'
import { changedNothing, exitsWith, NODES, on, site } from './machines.ts'
import { needTmux, terminal } from './tmux.ts'

saySkipped("a whole cluster on Hetzner's Debian")

const inventory = join(labDir(), 'setup-inventory.yaml')
const run = (playbook: string, ...words: readonly string[]) => {
  process.env.CARAVAN_AGE_IDENTITY = join(labDir(), 'age-identity.txt')
  // as the set-up suggests, because without --lab that file is an environment with secrets of its own
  return site(['--lab', '--inventory', inventory, ...words], undefined, [], playbook)
}

if (FULL && !process.env.CARAVAN_LAB_KEEP) test.after.always((t) => labReset({ log: t.log }))

slow('sets up a healthy cluster from the servers of a project, without a warning about DNS', async (t) => {
  t.timeout(HOUR)
  needTmux()
  await labReset({ nodes: NODES.length, system: 'hetzner', log: t.log })
  const { url, server } = await serveProject(await labProject({ tokens: { lab: 'write' }, seconds: 0.1 }))
  t.teardown(() => {
    server.close()
    server.closeAllConnections()
  })
  rmSync(inventory, { force: true })
  const env = `HCLOUD_ENDPOINT=${url} HCLOUD_TOKEN=lab CARAVAN_SLOW=${process.env.CARAVAN_SLOW ?? 1}`
  const person = terminal(
    `${env} node_modules/.bin/node node_modules/.bin/zx playbooks/setup.mjs --for cluster --lab --fresh`,
  )
  t.teardown(person.close)
  await person.sees('? Which machines?', { seconds: 120 })
  person.press('Up', 'Enter')
  for (const question of [
    'Servers',
    'SSH user',
    'Private key',
    'Private network',
    'Names',
    'Number of servers',
    'Pages',
  ]) {
    await person.sees(`? ${question}`, { seconds: 120 })
    person.press('Enter')
  }
  for (const question of ['setup-inventory.yaml? (y/N)', 'Apply these changes?']) {
    await person.sees(question, { seconds: 300 })
    person.type('y')
  }
  await person.sees('exit status: ', { seconds: 1800 })
  t.regex(person.screen(), /exit status: 0/)
  t.notRegex(person.screen(), /cannot resolve|another run is needed/)
})

slow('changes nothing in a rerun, and passes status --deep after a reboot of all hosts', async (t) => {
  t.timeout(HOUR)
  // it also caches the facts, without which a run takes a second round trip
  exitsWith(t, 0, await run('site', '--check'))
  const rerun = await run('site', '--yes')
  changedNothing(t, rerun)
  t.notRegex(rerun.stdout, /cannot resolve/)
  exitsWith(t, 0, await run('reboot', '--yes', ...NODES))
  const { stdout } = await patiently(async () => {
    const ran = await run('status', '--deep')
    if (ran.exit !== 0) throw new Error(ran.stdout.replaceAll(/^.*"well":true.*\n/gm, ''))
    return ran
  }, 600)
  t.is(stdout.match(/"check":"getent: consul\.service\.consul","well":true.*"came":"10\./g)?.length, NODES.length)
  t.notRegex(stdout, /"event":"warning".*resolv/)
  exitsWith(t, 0, await run('site', '--check'))
})

slow('keeps nightly upgrades from the packages of the cluster, and status reports the waiting fix', async (t) => {
  await agePackages('node-1')
  await on(
    'node-1',
    "sed -i '/^Package: \\(runc\\|udev\\|unzip\\)$/,/^$/s/^\\(Version: .*\\)-.*/\\1-0/' /var/lib/dpkg/status",
  )
  const selected = async () =>
    /^Packages that will be upgraded: (.*)$/m
      .exec(await on('node-1', 'unattended-upgrade --dry-run --verbose 2>&1'))?.[1]
      ?.split(' ') ?? []
  const guarded = await selected()
  t.true(guarded.includes('unzip'), guarded.join())
  t.notRegex(guarded.join(), /containerd|docker|haproxy|runc|udev/)
  t.regex(
    (await run('status', '--roles', 'base', '--limit', 'node-1')).stdout,
    /security fixes wait for a rollout: [^"]*udev/,
  )

  await on('node-1', 'rm /etc/apt/apt.conf.d/90caravan-cluster')
  t.true((await selected()).includes('runc'), 'the guard is what keeps them out')
})
