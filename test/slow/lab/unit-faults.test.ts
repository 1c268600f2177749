// The faults of units that systemd calls active, with the real nginx.
import test from 'ava'
import { labUp } from '../../../src/lab/index.ts'
import { FULL, saySkipped, slow } from './full.ts'
import { check, followAdvice, type Roles, shell, site, status } from './server-faults/commands.ts'

saySkipped('the faults of active units')

const UNITS = '/run/systemd/system'
const visit = () => shell('curl -sS -m 5 127.0.0.1:8093')

const blog = (more = '', options = {}): Roles => [
  [['service', 'nginx', { running: true, ...options }]],
  [
    ['file', '/etc/nginx/conf.d/blog.conf', { content: `server { listen 8093; return 200 blog; ${more} }\n` }],
    ['service', 'nginx', { reloadOn: true }],
  ],
]

if (FULL) {
  test.before(async (t) => {
    await labUp({ nodes: 1, log: t.log })
    await shell(`command -v nginx || { apt-get update; apt-get install -y --no-install-recommends nginx curl nftables; } 2>&1
rm -f /etc/nginx/sites-enabled/default`)
  })
  test.afterEach.always(() =>
    shell(`systemctl thaw nginx || :; systemctl stop nginx 'toy*'; systemctl disable -q nginx
rm -f /etc/nginx/conf.d/*.conf ${UNITS}/toy*; systemctl daemon-reload; systemctl reset-failed`),
  )
}

slow('status reports a frozen unit, and its advice ends that', async (t) => {
  site(t, blog(), 0)
  for (const harm of [
    'systemctl kill -s STOP nginx',
    'kill -STOP $(pgrep -P $(cat /run/nginx.pid))',
    'echo 1 >$(findmnt -nft cgroup2 -o TARGET)$(systemctl show -p ControlGroup --value nginx)/cgroup.freeze',
  ]) {
    await shell(harm)
    await followAdvice(status(t, blog(), 1, /✖ node-1: nginx runs, and does not respond/))
    t.is(await visit(), 'blog')
  }
  status(t, blog(), 0)
})

slow('status fails after a failed reload, and the corrected site starts the unit', async (t) => {
  const broken = blog('include nope.conf;')
  site(t, broken, 1, /undone: file \/etc\/nginx\/conf\.d\/blog\.conf/)
  await t.notThrowsAsync(shell('nginx -t'))
  status(t, broken, 0, /blog\.conf differs/)
  // by hand, so that nothing undoes it
  await shell(`echo 'include nope.conf;' >/etc/nginx/conf.d/blog.conf; ! systemctl reload nginx`)
  status(t, broken, 1, /nginx has failed to reload its files.*nope\.conf/)
  await shell('systemctl restart nginx || :')
  site(t, broken, 1, /nope\.conf/)
  site(t, blog(), 0)
  t.is(await visit(), 'blog')
  status(t, blog(), 0)
  check(t, blog(), 0)
})

slow(
  "reloads for a later role's file behind a link that no role declares, and undoes a broken or dropped one",
  async (t) => {
    const path = '/etc/nginx/sites-available/blog'
    const linked = (text: string): Roles => [
      [
        ['directory', '/etc/nginx/conf.d'],
        ['service', 'nginx', { running: true, reloadOn: true }],
      ],
      [['file', path, { content: `server { listen 8093; return 200 ${text}; }\n` }]],
    ]
    await shell(`rm -f ${path}`)
    site(t, linked('new'), 0)
    await shell('ln -s ../sites-available/blog /etc/nginx/conf.d/blog.conf')
    for (const text of ['one', 'two']) {
      site(t, linked(text), 0)
      t.is(await visit(), text)
    }
    site(t, linked('three; typo'), 1, /undone: file \/etc\/nginx\/sites-available\/blog/)
    await t.notThrowsAsync(shell('nginx -t'))
    t.is(await visit(), 'two')
    status(t, linked('two'), 0)
    check(t, linked('two'), 0)
    site(t, linked('two').with(1, []), 1, /undone: absent \/etc\/nginx\/sites-available\/blog/)
    await t.notThrowsAsync(shell('nginx -t'))
  },
)

slow('status fails when the validator rejects a foreign file, or the program is gone', async (t) => {
  const validated = blog('', { validate: 'nginx -t' })
  site(t, validated, 0)
  await shell('echo "typo;" >/etc/nginx/conf.d/theirs.conf')
  status(t, validated, 1, /nginx runs, and its files could not start it again.*unknown directive "typo"/)
  await shell('cp /bin/sleep /opt/toy; systemd-run -p Type=exec -u toy /opt/toy 600; rm /opt/toy')
  status(t, [[['service', 'toy', { running: true }]]], 1, /could not start it again: \/opt\/toy is missing/)
})

slow('status advises the restart of a unit whose wait hangs, or names the rule on its port', async (t) => {
  const waiting = (check: string): Roles => [
    ...blog(),
    [['ready', 'blog answers', { check, within: '5s', unit: 'nginx' }]],
  ]
  site(t, blog(), 0)
  status(t, waiting('sleep 60'), 1, /nginx runs, and does not respond.*systemctl restart nginx/)
  await shell(`nft 'table inet theirs { chain in { type filter hook input priority 0; tcp dport 8093 drop; }; }'`)
  t.teardown(async () => void (await shell('nft delete table inet theirs')))
  status(t, waiting('curl -m 2 http://127.0.0.1:8093/'), 1, /a foreign packet rule blocks nginx: .*8093/)
})

slow('leaves a part that has ended by itself, and starts one that was stopped', async (t) => {
  await shell(`cd ${UNITS}; rm -f /run/migrations
part() { printf '[Unit]\\nPartOf=toy.target\\n[Service]\\nExecStart=sh -c "%s"\\n' "$2" >toy-$1.service; }
part web "trap 'exit 0' TERM; sleep 600 & wait"; part migrate 'echo ran >>/run/migrations'
printf '[Unit]\\nWants=toy-web.service toy-migrate.service\\n' >toy.target; systemctl daemon-reload`)
  const roles: Roles = [[['service', 'toy.target', { running: true }]]]
  site(t, roles, 0)
  await shell('systemctl stop toy-web; systemctl daemon-reload')
  site(t, roles, 0, /parts: toy-web.service is inactive → active/)
  status(t, roles, 0)
  t.is(await shell('cat /run/migrations'), 'ran')
})

slow('status fails for a full disk without the role base, unless it is read-only', async (t) => {
  await shell('mkdir -p /srv/small; mount -t tmpfs -o size=2m tmpfs /srv/small; cat /dev/zero >/srv/small/big || :')
  t.teardown(async () => void (await shell('umount /srv/small')))
  const roles: Roles = [[['directory', '/srv']]]
  t.regex(await followAdvice(status(t, roles, 1, /a disk is full: \/srv\/small has 0 MB left/)), /2.0M/)
  await shell('mount -o remount,ro /srv/small')
  status(t, roles, 0)
})

const toy = (name: string, install: string, options: object): Roles[number] => [
  ['file', `${UNITS}/${name}.service`, { content: `[Service]\nExecStart=sleep 600\n[Install]\n${install}\n` }],
  ['service', name, { enabled: true, ...options }],
]

slow('reloads systemd once for new units of the boot, and at once for a unit that another one wants', async (t) => {
  t.teardown(async () => void (await shell('rm -rf /etc/systemd/system/toy* /etc/systemd/system/*.wants/toy*')))
  const reloads = async () => Number(await shell(`journalctl -b -q -o cat _PID=1 | grep -cE '^Reloading\\.+$' || :`))
  const names = ['toy-a', 'toy-b', 'toy-c', 'toy-d']
  const atBoot = names.flatMap((name) => toy(name, 'WantedBy=multi-user.target', { running: true }))
  const before = await reloads()
  site(t, [atBoot], 0)
  t.is((await reloads()) - before, 1)
  const wanted = await shell('systemctl show --value -p Wants multi-user.target')
  for (const name of names) t.true(wanted.includes(`${name}.service`), name)

  const restart: Roles[number] = [['service', 'toy-a', { enabled: true, running: true, restartOn: true }]]
  site(t, [[...toy('toy-helper', 'WantedBy=toy-a.service', {}), ...restart], atBoot], 0)
  t.is(await shell('systemctl is-active toy-helper'), 'active')
})
