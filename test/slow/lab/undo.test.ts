// Bad changes of the real nginx, systemd and Compose are undone. curl judges from outside.
import { readFileSync } from 'node:fs'
import test from 'ava'
import { quote } from '../../../src/core/remote/shell.ts'
import { labUp } from '../../../src/lab/index.ts'
import { WITHOUT_CONTAINERS } from '../../laws/trials/compose.ts'
import { eventually } from './cluster.ts'
import { FULL, saySkipped, slow } from './full.ts'
import { siteWith } from './own-inventory.ts'
import { type Call, shell } from './server-faults/commands.ts'
import { pageAt, siteWithUndo, startSite } from './server-faults/undoing.ts'

saySkipped('the undo of bad changes')

const PORTS = { nginx: 8091, unit: 8092, shop: 8093, other: 8094 }

const file = (path: string, content: string): Call => ['file', path, { content }]

const nginx = (location: string): readonly Call[] => [
  file('/etc/nginx/conf.d/toy.conf', `server { listen ${PORTS.nginx}; location / { ${location}; } }\n`),
  ['service', 'nginx', { running: true, reloadOn: true }],
  ['ready', 'the site answers', { check: `curl -fsS http://127.0.0.1:${PORTS.nginx}/`, within: '5s' }],
]

const UNIT = `[Service]
RuntimeDirectory=toy
ExecStart=/bin/sh /etc/toy.sh
`
const DIES = 'sleep 1.5; echo "FATAL: bad setting"; exit 1'
const serving = (word: string) =>
  `echo ${word} >/run/toy/index.html; exec busybox httpd -f -p ${PORTS.unit} -h /run/toy`

const unit = (script: string): readonly Call[] => [
  file('/etc/systemd/system/toy.service', UNIT),
  file('/etc/toy.sh', script),
  ['service', 'toy', { running: true, restartOn: true }],
]

/** Only `other` has a volume. */
const project = (name: 'shop' | 'other', { tag = 'old', listen = '80', options = {} } = {}): readonly Call[] => {
  const web = {
    image: `toy:${tag}`,
    stop_signal: 'SIGKILL',
    env_file: '.env',
    command: ['sh', '-c', 'test $$TAG != bad && echo $$TAG >/index.html && exec httpd -f -p $$LISTEN -h /'],
    ports: [`${PORTS[name]}:80`],
    volumes: name === 'other' ? ['data:/data'] : [],
  }
  return [
    ['directory', `/srv/${name}`],
    file(`/srv/${name}/.env`, `LISTEN=${listen}\n`),
    file(`/srv/${name}/compose.yaml`, JSON.stringify({ services: { web }, volumes: { data: {} } })),
    ['compose', `/srv/${name}`, options],
  ]
}

if (FULL) {
  test.before(async (t) => {
    await labUp({ nodes: 1, log: t.log })
    if ((await shell('docker compose version 2>/dev/null || :')) === '') {
      const flags = ['--roles', 'docker', '--limit', 'node-1', '--yes']
      const { errors } = await siteWith(({ vars }) => Object.assign(vars.docker ?? {}, { compose: true }), ...flags)
      t.deepEqual(errors, [])
    }
    await shell(`exec 2>&1; ${WITHOUT_CONTAINERS}
dpkg -s nginx busybox-static curl >/dev/null || { apt-get update && apt-get install -y nginx busybox-static curl; }
root=$(mktemp -d); install -D /bin/busybox "$root/bin/busybox"; chroot "$root" /bin/busybox --install -s /bin
for tag in old new bad; do tar -C "$root" -c . | docker import -c "ENV TAG=$tag" - toy:$tag; done
rm -r "$root"`)
    const roles = [nginx('return 200 old'), unit(serving('old')), project('shop'), project('other')]
    t.like(await startSite(roles).ended, { exit: 0 })
  })
  test.after.always(async () => {
    if (process.env.CARAVAN_LAB_KEEP) return
    await shell(`${WITHOUT_CONTAINERS}
systemctl stop toy nginx; rm -rf /var/lib/toy /srv/renamed /etc/toy.sh /etc/systemd/system/toy.service /etc/nginx/conf.d/toy.conf`)
  })
}

const UNDONE: readonly (readonly [what: string, port: number, role: readonly Call[]])[] = [
  ['a wrong variable of Compose', PORTS.shop, project('shop', { listen: 'eighty' })],
  ['an nginx file that is valid and answers 502', PORTS.nginx, nginx('proxy_pass http://127.0.0.1:9')],
  ['a unit that dies after 1.5 s', PORTS.unit, unit(DIES)],
  ['a new image without a volume', PORTS.shop, project('shop', { tag: 'bad' })],
  ['a new image on a volume with undo: true', PORTS.other, project('other', { tag: 'bad', options: { undo: true } })],
  ['an nginx file whose reload fails', PORTS.nginx, nginx('include missing.conf')],
]

for (const [what, port, role] of UNDONE)
  slow(`undoes ${what}`, async (t) => {
    const files = 'cat /etc/toy.sh /etc/nginx/conf.d/toy.conf /srv/*/.env /srv/*/compose.yaml'
    const before = await shell(files)
    t.regex(await siteWithUndo(t, [role], port, 1), /undone: /)
    t.is(await pageAt(port), 'old')
    t.is(await shell(`${files}; ls /var/lib/caravan/undo`), before)
  })

slow('keeps a new image that has run on a volume', async (t) => {
  await shell('docker exec other-web-1 sh -c "echo paid >/data/order"')
  const text = await siteWithUndo(t, [project('other', { tag: 'bad' })], PORTS.other, 1)
  t.regex(text, /not undone, because a new image of web/)
  t.is(await shell('docker inspect -f {{.Config.Image}} other-web-1'), 'toy:bad')
  t.regex(await shell('cat /var/lib/caravan/undo/*/*.tar; rm -r /var/lib/caravan/undo/*'), /toy:old/)
})

const HOLDS = ['sync', 'tar', 'mv', 'rmdir', 'systemctl', 'logger'].map((name) => `/usr/local/bin/${name}`).join(' ')

/** Kills the controller at this step of the undo. Returns the step's command, or '' if the undo has fewer steps. */
const killAt = async (step: number, role: readonly Call[]): Promise<string> => {
  await shell(`rm -rf /run/hold; mkdir /run/hold; echo ${step} >/run/hold/at`)
  const { kill, ended } = startSite([role])
  const noted = ended.then(() => shell('touch /run/hold/reached'))
  await shell('until test -e /run/hold/reached; do sleep 0.1; done')
  kill()
  await noted
  return shell('cat /run/hold/reached; rm /run/hold/at')
}

for (const [cause, port, role] of [
  ['a failed reload', PORTS.nginx, nginx('include missing.conf')],
  ['a failed health check', PORTS.unit, unit(DIES)],
] as const)
  slow(`finishes the undo of ${cause} when the controller is killed at each step`, async (t) => {
    const files = 'stat -c "%n %U %a" /etc/toy.sh; ls -A /etc /etc/nginx/conf.d; cat /etc/toy.sh /etc/nginx/conf.d/*'
    const before = await shell(files)
    const hold = readFileSync('test/slow/lab/server-faults/hold.sh', 'utf8')
    await shell(`printf %s ${quote(hold)} | tee ${HOLDS}; chmod +x ${HOLDS}`)
    t.teardown(() => shell(`rm -r ${HOLDS} /run/hold`))
    const steps: string[] = []
    for (let step = await killAt(1, role); step !== ''; step = await killAt(steps.length + 1, role)) {
      steps.push(step)
      await eventually('node-1', 'test -z "$(ls /var/lib/caravan/undo)"', 60)
      t.is(await shell(files), before, step)
      t.is(await pageAt(port), 'old', step)
    }
    t.log(steps.join('\n'))
    t.regex(steps.join('\n'), /^mv .*^systemctl .*^logger /ms)
  })

slow('applies the corrected changes, and keeps the data', async (t) => {
  const roles = [unit(serving('new')), project('other', { tag: 'new' })]
  await siteWithUndo(t, roles, PORTS.unit, 0)
  t.deepEqual([await pageAt(PORTS.unit), await pageAt(PORTS.other)], ['new', 'new'])
  t.is(await shell('docker exec other-web-1 cat /data/order; ls /var/lib/caravan/undo'), 'paid')
})

slow('undoes no good change, even if its program starts slowly', async (t) => {
  const ready: Call = ['ready', 'toy answers', { check: `curl -fsS http://127.0.0.1:${PORTS.unit}/`, within: '60s' }]
  const slowly = [...unit(`sleep 8; ${serving('late')}`), ready]
  const roles = [nginx('return 200 new'), slowly, project('shop', { tag: 'new' })]
  await siteWithUndo(t, roles, PORTS.nginx, 0)
  t.deepEqual(await Promise.all([PORTS.nginx, PORTS.unit, PORTS.shop].map(pageAt)), ['new', 'late', 'new'])
})

slow('keeps a change whose start outlasts the lease, while the controller lives', async (t) => {
  const ready: Call = ['ready', 'toy answers', { check: `curl -fsS http://127.0.0.1:${PORTS.unit}/`, within: '120s' }]
  await siteWithUndo(t, [[...unit(`sleep 80; ${serving('migrated')}`), ready]], PORTS.unit, 0)
  t.is(await shell('ls /var/lib/caravan/undo; find /etc/systemd/system -name "caravan-unconfirmed-*"'), '')
})

slow('undoes a change after which a unit without running ends', async (t) => {
  const ending: readonly Call[] = [file('/etc/toy.sh', 'sleep 1'), ['service', 'toy', { restartOn: true }]]
  t.regex(await siteWithUndo(t, [ending], PORTS.unit, 1), /toy ran before, and has ended.*undone: /s)
})

slow('undoes a reload that takes effect only after its command has returned', async (t) => {
  const load = 'cp /etc/late.conf /run/late.conf'
  const service = `[Service]\nExecStartPre=${load}\nExecStart=sleep infinity\nExecReload=sh -c '(sleep 0.7; ${load}) &'\n`
  const late = (setting: string): readonly Call[] => [
    file('/etc/systemd/system/late.service', service),
    file('/etc/late.conf', setting),
    ['service', 'late', { running: true, reloadOn: true }],
    ['ready', 'late works', { check: 'grep -q good /run/late.conf', within: '3s' }],
  ]
  t.teardown(() => shell('systemctl stop late; rm /etc/late.conf /etc/systemd/system/late.service'))
  await siteWithUndo(t, [late('good')], PORTS.nginx, 0)
  t.regex(await siteWithUndo(t, [late('bad')], PORTS.nginx, 1), /undone: file \/etc\/late.conf/)
  t.is(await shell('cat /run/late.conf'), 'good')
})

slow('undoes a reload that nginx rejects only in its log', async (t) => {
  const limited = (key: string) => [
    file('/etc/nginx/conf.d/zone.conf', `limit_req_zone ${key} zone=all:1m rate=9r/s;\n`),
    ...nginx('return 200 new'),
  ]
  t.teardown(() => shell('rm /etc/nginx/conf.d/zone.conf'))
  await siteWithUndo(t, [limited('$binary_remote_addr')], PORTS.nginx, 0)
  t.regex(await siteWithUndo(t, [limited('$host')], PORTS.nginx, 1), /has logged an error: .*\[emerg\].*undone: /s)
  t.regex(await shell('cat /etc/nginx/conf.d/zone.conf'), /binary_remote_addr/)
})

const answers: Call = ['ready', 'toy answers', { check: `curl -fsS http://127.0.0.1:${PORTS.unit}/`, within: '3s' }]

const withData = (script: string, options = {}): readonly Call[] => [
  file('/etc/systemd/system/toy.service', `${UNIT}StateDirectory=toy\n`),
  file('/etc/toy.sh', script),
  ['service', 'toy', { running: true, restartOn: true, ...options }],
  file('/var/lib/toy/declared', script),
  answers,
]

const WRITES = 'date >/var/lib/toy/rows; exec busybox httpd -f -p 8099'

for (const [what, script, options, verdict] of [
  ['has written to its data', WRITES, {}, /not undone, because toy.service has written \/var\/lib\/toy\/rows/],
  ['is still starting', 'exec sleep 600', {}, /not undone, because toy.service is still starting/],
  ['has written, with undo: true', WRITES, { undo: true }, /undone: /],
  ['has only filled its chroot', 'install -D /etc/hosts /var/lib/toy/etc/resolv.conf; exit 1', {}, /undone: /],
  ['has only a file of the run in its directory', 'exec busybox httpd -f -p 8099', {}, /undone: /],
] as const)
  slow(`${verdict.source.startsWith('not') ? 'does not stop' : 'undoes'} a unit that ${what}`, async (t) => {
    await siteWithUndo(t, [withData(serving('old'))], PORTS.unit, 0)
    t.regex(await siteWithUndo(t, [withData(script, options)], PORTS.unit, 1), verdict)
    t.is(await pageAt(PORTS.unit), verdict.source.startsWith('not') ? undefined : 'old')
  })

slow('undoes a change that takes sudo from the user of the run', async (t) => {
  const sudoers: Call = ['file', '/etc/sudoers.d/ops', { content: 'ops ALL=(ALL:ALL) ALL\n', mode: '0440' }]
  for (const role of [[sudoers], [sudoers, answers]]) {
    t.regex((await startSite([role], 'ops').ended).output, /a new login fails.*undone: /s)
    t.is(await shell('runuser -u ops -- sudo -n id -u'), '0')
  }
})

slow(
  'reports the undo of a change that takes sudo, if a later resource of its script fails or changes data',
  async (t) => {
    const path = '/etc/sudoers.d/zz-terminal'
    t.teardown(() => shell(`rm -f ${path} /run/toy-migrated; userdel toy-twin || :`))
    const sudoers: Call = ['file', path, { content: 'Defaults:ops requiretty\n', mode: '0440' }]
    const failing: Call = ['user', 'toy-twin', { home: '/proc/toy' }]
    t.regex((await startSite([[sudoers, failing]], 'ops').ended).output, /undone: file \/etc\/sudoers/)
    t.is(await shell('runuser -u ops -- sudo -n id -u'), '0')
    const migration: Call = [
      'command',
      'migrate',
      { run: 'touch /run/toy-migrated', unless: 'test -e /run/toy-migrated' },
    ]
    t.regex((await startSite([[sudoers, migration]], 'ops').ended).output, /not undone, because .*migrate/)
  },
)

slow('stops an installed unit that has taken the port of the former one', async (t) => {
  const path = '/etc/systemd/system/rival.service'
  t.teardown(() => shell(`systemctl disable --now rival; rm ${path}`))
  const rival = `[Service]\nExecStart=/bin/busybox httpd -f -p ${PORTS.unit} -h /mnt\n[Install]\nWantedBy=multi-user.target`
  await shell(`echo ${quote(rival)} >${path}`)
  const swap: readonly Call[] = [
    ['service', 'toy', { running: false }],
    file('/etc/rival.conf', 'new'),
    ['service', 'rival', { running: true, enabled: true, restartOn: true }],
    answers,
  ]
  t.regex(await siteWithUndo(t, [swap], PORTS.unit, 1), /undone: /)
  t.deepEqual([await pageAt(PORTS.unit), await shell('systemctl show -P UnitFileState rival')], ['old', 'disabled'])
})

/** Builds a package that enables and starts its unit, as Debian's do. */
const BROUGHT = `mkdir -p /srv/brought/DEBIAN /srv/brought/lib/systemd/system && cd /srv/brought
printf '[Service]\\nExecStart=/bin/sleep infinity\\n[Install]\\nWantedBy=multi-user.target\\n' >lib/systemd/system/brought.service
printf 'Package: brought\\nVersion: 1\\nArchitecture: all\\nMaintainer: x <x@example.com>\\nDescription: x\\n' >DEBIAN/control
printf '#!/bin/sh\\nsystemctl enable --now brought\\n' >DEBIAN/postinst && chmod 755 DEBIAN/postinst
dpkg-deb -b . /srv/brought.deb`

const install: Call = ['package', 'brought', { path: '/srv/brought.deb' }]
const settings = file('/etc/brought.conf', 'new')
const brought: Call = ['service', 'brought', { running: true, restartOn: true }]

for (const [when, role] of [
  ['after its own change', [install, settings, brought, ...unit(DIES)]],
  ['before its own change', [install, settings, ...unit(DIES), brought]],
  ['after its file and its own change', [settings, install, brought, ...unit(DIES)]],
] as const)
  slow(`keeps the unit of a new package enabled and running in an undo ${when}`, async (t) => {
    t.teardown(() => shell('systemctl disable --now brought; dpkg -P brought; rm -rf /srv/brought* /etc/brought.conf'))
    await shell(BROUGHT)
    t.regex(await siteWithUndo(t, [role], PORTS.unit, 1), /undone: /)
    const states = await shell('systemctl show -P ActiveState brought; systemctl show -P UnitFileState brought')
    t.deepEqual([await pageAt(PORTS.unit), states], ['old', 'active\nenabled'])
  })

slow('restarts a unit without data if the reload of the undo does not help', async (t) => {
  const deaf = (content: string): readonly Call[] => [
    file('/etc/toy.conf', content),
    ['service', 'toy', { running: true, reloadOn: true }],
    answers,
  ]
  const reload = `ExecReload=/bin/sh -c 'grep -q good /etc/toy.conf || rm /run/toy/index.html'`
  await shell(`echo ${quote(UNIT + reload)} >/etc/systemd/system/toy.service; systemctl daemon-reload`)
  t.teardown(() => shell('rm /etc/toy.conf'))
  await siteWithUndo(t, [deaf('good')], PORTS.unit, 0)
  t.regex(await siteWithUndo(t, [deaf('bad')], PORTS.unit, 1), /restarted, because a reload did not help/)
  t.is(await pageAt(PORTS.unit), 'old')
})

slow('starts the former unit again when its successor fails', async (t) => {
  const successor: readonly Call[] = [
    ['service', 'toy', { running: false }],
    file('/etc/systemd/system/successor.service', '[Service]\nExecStart=/bin/false\n'),
    ['service', 'successor', { running: true, restartOn: true }],
    answers,
  ]
  t.regex(await siteWithUndo(t, [successor], PORTS.unit, 1), /undone: /)
  t.deepEqual([await pageAt(PORTS.unit), await shell('systemctl show -P LoadState successor')], ['old', 'not-found'])
})

slow('gives a renamed service of Compose its anonymous volume back', async (t) => {
  const named = (name: string, port: string): readonly Call[] => {
    const web = {
      image: 'toy:old',
      stop_signal: 'SIGKILL',
      command: `httpd -f -p ${port} -h /data`,
      ports: ['8095:80'],
      volumes: ['/data'],
    }
    return [
      ['directory', '/srv/renamed'],
      file('/srv/renamed/compose.yaml', JSON.stringify({ services: { [name]: web } })),
      ['compose', '/srv/renamed'],
      ['ready', 'it listens', { check: 'curl -sS -m 3 127.0.0.1:8095', within: '5s' }],
    ]
  }
  await siteWithUndo(t, [named('web', '80')], 8095, 0)
  await shell('docker exec renamed-web-1 sh -c "echo paid >/data/index.html"')
  await siteWithUndo(t, [named('store', '81')], 8095, 1)
  t.is(await pageAt(8095), 'paid')
})
