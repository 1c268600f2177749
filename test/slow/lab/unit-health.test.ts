// Runs and `status` judge declared units, on the real systemd.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import type { ServiceOptions } from '../../../src/core/resources/systemd/service.ts'
import { labUp } from '../../../src/lab/index.ts'
import { on } from './machines.ts'

const NODE = 'node-1'
const SYSTEM = '/etc/systemd/system'

type Units = Readonly<{
  files?: Readonly<Record<string, string>>
  services?: Readonly<Record<string, ServiceOptions>>
  timers?: Readonly<Record<string, string>>
  checks?: Readonly<Record<string, string>>
}>

const playbook = (name: string, units: Units, ...flags: readonly string[]) => {
  const words = [join(import.meta.dirname, 'unit-health.mjs'), '--lab', '--limit', NODE, ...flags]
  const env = { ...process.env, PLAYBOOK: name, UNITS: JSON.stringify(units), NO_COLOR: '1', COLUMNS: '300' }
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { env, encoding: 'utf8' })
  return { exit: status, text: `${stdout}${stderr}` }
}

const ends = (t: ExecutionContext, { exit, text }: ReturnType<typeof playbook>, expected: number, says = /./) => {
  t.is(exit, expected, text)
  t.regex(text.replaceAll(/\s+/g, ' '), says)
}

const site = (units: Units) => playbook('site', units, '--yes')
const status = (units: Units) => playbook('status', units)

test.before((t) => labUp({ log: t.log }))

test.afterEach.always(() =>
  on(
    NODE,
    `systemctl stop 'toy*'; rm -rf ${SYSTEM}/toy* ${SYSTEM}/*.wants/toy* /etc/toy* /var/lib/systemd/timers/stamp-toy*
systemctl daemon-reload; systemctl reset-failed 'toy*' || :`,
  ),
)

const PROGRAM = `grep -q good /etc/toy.conf || { echo starting; echo 'FATAL: bad setting'; echo bye; exit 1; }; exec sleep 600`

const toy = (setting: string, more = ''): Units => ({
  files: {
    '/etc/toy.conf': setting,
    '/etc/toy.sh': PROGRAM,
    [`${SYSTEM}/toy.service`]: `[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart=/bin/sh /etc/toy.sh\n${more}`,
  },
  services: { toy: { running: true } },
})

test('status fails for a stopped service and for a failed wait, also in JSON', async (t) => {
  const units = { ...toy('good'), checks: { 'toy answers': 'test ! -e /etc/toy.mute' } }
  ends(t, site(units), 0)
  ends(t, status(units), 0, /✔ units toy runs/)
  await on(NODE, 'touch /etc/toy.mute')
  ends(t, status(units), 1, /✖ node-1: not ready: toy answers/)
  await on(NODE, 'systemctl stop toy')
  ends(t, status(units), 1, /✖ node-1: toy is stopped npx caravan site/)
  ends(t, playbook('status', units, '--json'), 1, /"check":"toy runs","well":false/)
})

test('status calls a service stopped that exits with an error when it is asked to stop', async (t) => {
  const units = toy('good', `ExecStart=\nExecStart=/bin/sh -c "trap 'echo error: EOF; exit 1' TERM; sleep 600 & wait"`)
  ends(t, site(units), 0)
  await on(NODE, 'systemctl stop toy; systemctl is-failed toy')
  ends(t, status(units), 1, /✖ node-1: toy is stopped npx caravan site/)
})

test('a run fails with the error of a service that ends soon after its start', (t) => {
  const units = toy('bad', 'ExecStart=\nExecStart=/bin/sh -c "sleep 1; . /etc/toy.sh"')
  ends(t, site(units), 1, /toy has failed: FATAL: bad setting/)
})

test('a run, a check and status report a service that crashes at every start', (t) => {
  const looping = (setting: string) => toy(setting, 'Restart=always\nRestartSec=1')
  ends(t, site(looping('bad')), 1, /toy keeps crashing: FATAL: bad setting/)
  ends(t, playbook('site', looping('bad'), '--check'), 2, /waits for: toy runs/)
  ends(t, status(looping('bad')), 1, /toy keeps crashing: FATAL: bad setting/)
  ends(t, site(looping('good')), 0)
  ends(t, status(looping('good')), 0)
})

test('status quotes the error of a program that ended before journald read it', async (t) => {
  ends(t, site(toy('good')), 0)
  await on(
    NODE,
    `echo bad >/etc/toy.conf; systemctl stop toy; journald=$(systemctl show -p MainPID --value systemd-journald)
kill -STOP $journald; systemctl start toy; until systemctl is-failed -q toy; do sleep 0.1; done; kill -CONT $journald`,
  )
  ends(t, status(toy('bad')), 1, /toy has failed: FATAL: bad setting/)
})

test('a run accepts a service that recovers, and one that ends well and is started again unless it ran before', async (t) => {
  const late =
    'ExecStart=\nExecStart=/bin/sh -c "mkdir /etc/toy.once && exit 1; exec sleep 600"\nRestart=always\nRestartSec=3'
  ends(t, site(toy('good', late)), 0)
  const worker = toy('good', 'ExecStart=\nExecStart=/bin/true\nRestart=always\nRestartSec=60')
  ends(t, site(worker), 1, /toy ends at once after its start undone/)
  await on(NODE, 'systemctl stop toy')
  ends(t, site(worker), 0)
  ends(t, status(worker), 0, /⚠ node-1: toy ends at once after its start/)
})

const grouped = (setting: string, more: Units['services'] = {}): Units => ({
  files: {
    '/etc/toy.conf': setting,
    '/etc/toy.sh': PROGRAM.replace('exec sleep 600', 'sleep 600 &'),
    [`${SYSTEM}/toy.service`]:
      '[Unit]\nWants=toy@main.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true',
    [`${SYSTEM}/toy@.service`]:
      '[Unit]\nPartOf=toy.service\nBefore=toy.service\n[Service]\nType=forking\nExecStart=/bin/sh /etc/toy.sh',
  },
  services: { toy: { running: true }, ...more },
})

test('a service does not run while its part has failed or is stopped', async (t) => {
  ends(t, site(grouped('bad')), 1, /its part toy@main.service has failed/)
  ends(t, site(grouped('bad')), 1, /toy@main.service.*FATAL: bad setting/)
  ends(t, status(grouped('bad')), 1, /toy@main has failed: FATAL: bad setting/)
  ends(t, site(grouped('good')), 0)
  await on(NODE, 'systemctl stop toy@main')
  ends(t, status(grouped('good')), 1, /toy@main is stopped/)
  ends(t, playbook('site', grouped('good', { 'toy@main': { running: false } }), '--check'), 0)
  ends(t, site(grouped('good')), 0, /parts: toy@main.service is inactive → active/)
  t.is((await on(NODE, 'systemctl is-active toy@main')).trim(), 'active')
  ends(t, site(grouped('good', { toy: { enabled: true } })), 1, /would not start at boot/)
})

test('a failed part does not fail the start of its service when the part has its own declaration', (t) => {
  ends(t, site(grouped('bad', { 'toy@main': { running: false } })), 0)
})

test('status fails until the job of a timer has succeeded, and a run does not', async (t) => {
  const units = { timers: { toy: 'cat /etc/toy.input' }, services: { toy: { running: false } } }
  ends(t, site(units), 0)
  ends(t, status(units), 0)
  await on(NODE, 'systemctl start toy || :')
  const cause = /the last run of toy failed: cat: \/etc\/toy.input: No such file.* exec .*'systemctl start toy.service'/
  ends(t, status(units), 1, cause)
  ends(t, site(units), 0)
  // as after a boot: the timer reads its stamp, and systemd has forgotten the job
  await on(NODE, 'systemctl reset-failed toy; systemctl disable --now toy.timer; systemctl enable --now toy.timer')
  ends(t, status(units), 1, cause)
  await on(NODE, 'touch /etc/toy.input; systemctl start toy')
  ends(t, status(units), 0)
})

test('status fails for a start that times out, a stopped oneshot part and timers without a next run', async (t) => {
  const once = '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true'
  const files = {
    'toy-part.service': `[Unit]\nPartOf=toy.target\n${once}`,
    'toy.target': '[Unit]\nWants=toy-part.service',
    'toy-job.service': once,
    'toy-job.timer': '[Timer]\nOnCalendar=daily',
    'toy-beat.service': '[Service]\nExecStart=/bin/true',
    'toy-beat.timer': '[Timer]\nOnUnitActiveSec=1h',
    'toy.service': '[Service]\nType=notify\nExecStart=/bin/sleep 600\nTimeoutStartSec=3\nRestart=always',
  }
  await on(
    NODE,
    `${Object.entries(files)
      .map(([name, text]) => `echo '${text}' >${SYSTEM}/${name}`)
      .join('\n')}
systemctl daemon-reload; systemctl start toy.target toy-job toy-job.timer toy-beat.timer; systemctl stop toy-part
systemctl start --no-block toy; until [ "$(systemctl show -p NRestarts --value toy)" -ge 2 ]; do sleep 1; done`,
  )
  const running = { running: true }
  const result = status({
    services: { toy: running, 'toy.target': running, 'toy-job.timer': running, 'toy-beat.timer': running },
  })
  for (const cause of [
    /toy keeps crashing/,
    /toy-part is stopped/,
    /toy-job is never started again/,
    /toy-beat is never started,/,
  ])
    ends(t, result, 1, cause)
})

test('enables and disables an indirect unit through its Also=', async (t) => {
  const indirect = (enabled: boolean): Units => ({
    files: {
      [`${SYSTEM}/toy.service`]: '[Service]\nExecStart=/bin/true\n[Install]\nAlso=toy.socket\n',
      [`${SYSTEM}/toy.socket`]: '[Socket]\nListenStream=/run/toy\n[Install]\nWantedBy=sockets.target\n',
    },
    services: { toy: { enabled } },
  })
  for (const [enabled, state] of [
    [false, 'disabled'],
    [true, 'enabled'],
    [false, 'disabled'],
  ] as const) {
    ends(t, site(indirect(enabled)), 0)
    t.is((await on(NODE, 'systemctl is-enabled toy.socket || :')).trim(), state)
  }
})
