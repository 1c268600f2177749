import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import test from 'ava'
import { quote, words } from '../../../src/core/remote/shell.ts'
import { MIRROR_PORT, PUBLIC } from '../../../src/lab/config.ts'
import { labDrops, labReset, nodeNamed } from '../../../src/lab/index.ts'
import { ARCH } from '../../../src/lab/mirror/paths.ts'
import { PROGRAMS } from '../../../src/lab/mirror/programs.ts'
import { patiently, playbook, secretLines } from './cluster.ts'
import { staysWithin } from './cost.ts'
import { appliedIn, changedNothing, differing, NODES, on, plannedIn, site, treeOf } from './machines.ts'
import { watchProcesses } from './processes.ts'

const DIRECTORIES = '/etc /usr /opt /srv /root /var/lib'
const project = join(import.meta.dirname, '../../..')

const treesOf = async (directories = DIRECTORIES): Promise<ReadonlyMap<string, string>> => {
  const trees = await Promise.all(NODES.map(async (name) => [name, await treeOf(name, directories)] as const))
  return new Map(trees.flatMap(([name, tree]) => [...tree].map(([path, state]) => [`${name}:${path}`, state])))
}

/**
 * Runs a command that sees this computer as it is, but whose writes go to a layer of its own, whatever others write at
 * the same time; what is in that layer at the end is printed to stderr. `canary` proves that it would be seen.
 */
const layered = (canary: string): readonly string[] => {
  const mayWrite = [join(project, '.caravan'), join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'caravan')]
  const script = `
set -e
# no layer lies over this one, and the mounts are this process's own
mount -t tmpfs none /mnt
number=0
for path in ${words(mayWrite)}; do
  number=$((number + 1)); mkdir /mnt/kept-$number; mount --rbind "$path" /mnt/kept-$number
done
for path in ${words(['/etc', '/home', '/opt', '/srv', '/usr', '/var', homedir(), tmpdir(), project])}; do
  layer=/mnt/layers$path; mkdir -p "$layer/upper" "$layer/work"
  mount -t overlay none -o "lowerdir=$path,upperdir=$layer/upper,workdir=$layer/work" "$path"
done
number=0
for path in ${words(mayWrite)}; do number=$((number + 1)); mount --rbind /mnt/kept-$number "$path"; done
cd ${quote(project)}
: >${quote(canary)}
status=0
"$@" || status=$?
find /mnt/layers -path '*/upper/*' ! -type d -printf 'wrote %P\\n' >&2
exit $status`
  return ['unshare', '--mount', 'sh', '-c', script, 'sh']
}

const without = (all: ReadonlySet<string>, others: ReadonlySet<string>) => [...all].filter((one) => !others.has(one))

const seconds = (n: number) => new Promise((resolve) => setTimeout(resolve, n * 1000))

/** A server of Consul as its publisher's package leaves it: no TLS, no ACLs, data in /opt/consul. */
const theirConsul = (): string => {
  const version = PROGRAMS.find(({ product, use }) => product === 'consul' && use === 'lab')?.version
  const archive = `releases.hashicorp.com/consul/${version}/consul_${version}_linux_${ARCH}.zip`
  return `curl -sSfo /tmp/consul.zip http://${PUBLIC.controller}:${MIRROR_PORT}/${archive}
python3 -m zipfile -e /tmp/consul.zip /usr/bin
chmod 755 /usr/bin/consul
mkdir -p /etc/consul.d /opt/consul
cat >/etc/consul.d/consul.hcl <<'END'
data_dir = "/opt/consul"
server = true
bootstrap_expect = 1
bind_addr = "${nodeNamed('node-1').privateIp}"
END
systemd-run -q --unit=consul /usr/bin/consul agent -config-dir=/etc/consul.d/
until [ -e /opt/consul/raft/raft.db ]; do sleep 0.2; done`
}

test('reports a foreign Consul on one machine, and changes no machine', async (t) => {
  await labReset({ nodes: NODES.length, log: t.log })
  await on('node-1', theirConsul())
  const before = await treesOf('/etc /usr/local /var/lib/dpkg')
  for (const flag of ['--check', '--yes']) {
    const ran = await site([flag, '--roles', 'base,consul'])
    t.is(ran.exit, 1)
    t.is(ran.errors.length, 1)
    t.regex(
      ran.errors.join(),
      /^node-1 › consul › agent consul: it was set up without Caravan \(consul\.service runs, data in \/opt\/consul\)\n.*rm -rf.*\ntry: .*docs\/adopt\.md$/,
    )
  }
  t.deepEqual(differing(before, await treesOf('/etc /usr/local /var/lib/dpkg')), [])
  t.is(await on('node-1', 'systemctl is-active consul'), 'active')
})

test("converges empty machines, one with Hetzner's and one with an unusual Debian 13: --check, a run, and a rerun without changes", async (t) => {
  await labReset({ nodes: NODES.length, log: t.log })
  await labReset({ names: ['node-2'], system: 'hetzner', log: t.log })
  await labReset({ names: ['node-3'], system: 'unusual', log: t.log })
  t.deepEqual(await Promise.all(NODES.map((name) => on(name, '. /etc/os-release; echo "$VERSION_ID"'))), [
    '12',
    '13',
    '13',
  ])
  const drops = (await labDrops()).unicast

  const hosts1 = await treesOf()
  const began = Date.now()
  const check = await site(['--check'], undefined, layered('/var/tmp/canary'))
  const hosts2 = await treesOf()
  // as long without it
  await seconds((Date.now() - began) / 1000)
  const hosts3 = await treesOf()

  t.is(check.exit, 2, [check.stderr, ...check.errors].join('\n'))
  const alive = differing(hosts2, hosts3)
  t.log(`changes by itself on idle hosts: ${alive.join(', ') || 'nothing'}`)
  t.deepEqual(
    differing(hosts1, hosts2).filter((path) => !alive.includes(path)),
    [],
    '--check changed a host',
  )
  const wrote = check.stderr.split('\n').filter((line) => line.startsWith('wrote '))
  t.deepEqual(wrote, ['wrote var/upper/tmp/canary'], '--check wrote to this computer')

  const stopWatching = watchProcesses()
  const run = await site(['--yes'])
  const processes = stopWatching()
  t.is(run.exit, 0, [run.stderr, ...run.errors].join('\n'))
  const [planned, firm, applied] = [plannedIn(check, 'firm', 'provisional'), plannedIn(check, 'firm'), appliedIn(run)]
  t.true(firm.size > 0 && applied.size > 0)
  t.deepEqual(without(applied, planned), [], 'applied, but not in the plan')
  t.deepEqual(without(applied, plannedIn(run, 'firm', 'provisional')), [], 'applied, but never shown')
  t.log(`firm, and then found true: ${without(firm, applied).join(', ') || 'nothing'}`)

  for (const program of ['playbooks/site.mjs', 'consul agent', 'nomad agent'])
    t.true(
      processes.some((text) => text.includes(program)),
      `not seen among processes: ${program}`,
    )
  const secrets = await secretLines()
  t.deepEqual(
    processes.filter((text) => secrets.some((line) => text.includes(line))).map((text) => text.slice(0, 80)),
    [],
    'a secret was in arguments or in an environment',
  )

  for (const name of NODES) {
    t.is(
      await on(name, 'systemctl show -p WantedBy --value nomad | xargs -n 1 | sort | xargs'),
      'docker.service multi-user.target',
    )
    t.is(await on(name, 'iptables -S FORWARD | head -n 1'), '-P FORWARD ACCEPT')
    t.is(
      await on(name, "grep -c '^Commandline:.* unzip .* docker.io' /var/log/apt/history.log"),
      '1',
      'one transaction',
    )
  }

  changedNothing(t, await site(['--yes']))
  t.is((await site(['--check'])).exit, 0, 'whatever was planned is true now')
  t.regex(await patiently(() => playbook('status', '--deep'), 60), /no check fails, 1 warning$/)
  t.is((await labDrops()).unicast - drops, 0, 'the machines wanted to reach what is not in the lab')
})

test('a rerun and status stay within their budgets of processes, script bytes and modules', async (t) => {
  // about 100 of the modules are the age library
  await staysWithin(t, 'site', { processes: 2500, scriptBytes: 475_000, modules: 1150 })
  await staysWithin(t, 'status', { processes: 3800, scriptBytes: 740_000, modules: 1150 })
})
