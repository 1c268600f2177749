import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { Unknown } from '../../../core/declare/resource.ts'
import { quote } from '../../../core/remote/shell.ts'
import { file } from '../../../core/resources/files/file.ts'
import { command, commandType } from '../../../core/resources/run/command.ts'
import { needs } from '../../programs/needs.ts'
import { applyOnce, differences, HOSTILE, law, lawOfUnknown, me, observe, sandbox } from '../law.ts'
import { privateHost } from '../private-host.ts'
import { fragment } from '../sh.ts'
import { diffTable, garbageTable, wrongTable } from '../tables.ts'
import { changesIn, wholeRuns } from '../whole-run.ts'

const { want } = command('x', { run: 'touch /x', unless: '[ -e /x ]' })

diffTable(commandType, [
  ['holds', want, true, []],
  ['does not', want, false, ['guard: does not hold → holds, once it was run']],
])

const options = { run: 'touch /x', unless: '[ -e /x ]' }
wrongTable([
  [() => command('x\0', options), /NUL/],
  [() => command('x', { ...options, run: ' \n' }), /nothing to run/],
  ...['', 'true', ' : ', 'false', 'exit 1'].map(
    (unless) => [() => command('x', { ...options, unless }), /always has the same result/] as const,
  ),
  [() => command('x', { ...options, within: '1.5s' }), /not a number of seconds/],
  [() => command('x', { ...options, within: '0s' }), /not a number of seconds/],
])

garbageTable('command', (output) => commandType.parse(output, [command('x', options)]), [
  '',
  '0 0\n0 0\n',
  '1 0\n',
  '0 no\n',
  '\u001b[2J\n',
])

const MISSING = new Unknown('its guard needs a program that is not installed')
const LATE = new Unknown('its guard did not end in time')

for (const [status, have] of [
  [0, true],
  [1, false],
  [2, false],
  [126, false],
  [127, MISSING],
  [124, LATE],
  [137, LATE],
] as const)
  test(`parse: a guard that exits ${status}`, (t) =>
    t.deepEqual(commandType.parse(`0 ${status}\n`, [command('x', options)])[0], have))

test('probe: runs all guards at once, ignores their output, and is unknown for a missing program', async (t) => {
  const guards = ['echo "0 0"; exit 1', 'echo x >&2', 'caravan-no-such --version', 'cat', "exit 3; '"]
  const all = guards.map((unless, index) => command(HOSTILE[index] ?? '', { run: 'id', unless }))
  t.deepEqual(await observe(all), [false, true, MISSING, true, false])
})

for (const name of HOSTILE)
  test(`law: ${JSON.stringify(name)}`, async (t) => {
    const directory = sandbox(t)
    const path = quote(join(directory, name))
    const count = join(directory, 'count')
    await law(t, directory, command(name, { run: `echo x >>${count}\n>${path}`, unless: `[ -e ${path} ]` }))
    t.is(readFileSync(count, 'utf8'), 'x\n')
  })

test('skips the command when the guard passes at apply, and applies after an unknown probe', async (t) => {
  const directory = sandbox(t)
  const path = join(directory, 'x')
  await lawOfUnknown(t, directory, command('x', { run: `touch ${path}`, unless: `[ -e ${path} ]` }))
  const ran = await applyOnce(command('x', { run: 'exit 1', unless: `[ -e ${path} ]` }))
  t.is(ran.code, 0)
})

test("fails: with the command's status and output, on timeout, and when the guard still fails", async (t) => {
  const directory = sandbox(t)
  const unless = `[ -e ${directory}/x ]`
  const failed = await applyOnce(command('x', { run: 'echo no space left >&2; exit 7', unless }))
  t.deepEqual([failed.code, failed.stderr], [7, 'no space left\n'])
  const slow = await applyOnce(command('x', { run: 'sleep 60', unless, within: '1s' }))
  t.deepEqual([slow.code, slow.stdout], [124, 'it did not end within 1 s\n'])
  const useless = command('x', { run: 'id', unless })
  t.is((await applyOnce(useless)).code, 0)
  t.is((await differences(useless)).length, 1)
  t.false(existsSync(join(directory, 'x')))
})

test('runs the command with empty stdin', async (t) => {
  const { code } = await fragment(
    await commandType.apply({ ...input, want: { ...want, run: 'cat', unless: 'exit 1' } }),
  )
  t.is(code, 0)
})
const input = { id: 'x', want, have: false, changes: [], upload: async () => '' } as const

for (const run of ['cat /no/such\necho built', 'cat /no/such | gzip >/dev/null'])
  test(`fails, and is not recorded as done: ${JSON.stringify(run)}`, async (t) => {
    const runs = wholeRuns(t)
    const input = file(`${runs.at}/input`, { content: '1', ...me })
    const resources = [input, command('build', { run, on: [input] })]
    t.regex(await runs.errors(...resources), /No such file/)
    t.deepEqual(changesIn(await runs.run(resources, true)), ['command: not run since its inputs changed → run'])
  })

test('explains a pipe that was closed early, and continues after set +e', async (t) => {
  const run = (script: string) => applyOnce(command('x', { run: script, unless: 'test -e /no/such' }))
  t.regex((await run('yes | head -n 1')).stdout, /a pipe was closed early/)
  t.is((await run('{ yes || :; } | head -n 1')).code, 0)
  t.is((await run('set +e +o pipefail; false; false | cat')).code, 0)
})

test('does not run when its guard times out at apply', async (t) => {
  const { code, stdout } = await applyOnce(command('x', { run: 'echo seeded', unless: 'timeout 0.1 sleep 5' }))
  t.deepEqual([code, stdout], [1, 'its guard did not end in time, so it was not run\n'])
})

for (const [run, isRefused] of [
  ['reboot', true],
  ['update-grub && systemctl reboot; sleep 30', true],
  ['if [ -e /x ]; then sudo /sbin/shutdown -r now; fi', true],
  ['shutdown -r +5', false],
  ['systemd-run --on-active=60 systemctl reboot', false],
  ['touch /run/reboot-required\nreboot-notifier # then; reboot', false],
  ["echo 'sync; reboot' >/etc/cron.weekly/a\ncat >/b <<END\nreboot\nEND", false],
] as const)
  test(`${isRefused ? 'rejects' : 'accepts'} in the plan: ${JSON.stringify(run)}`, (t) => {
    const { want } = command('x', { run, unless: 'test -e /x' })
    const plan = (holds: boolean) => () => commandType.diff(want, holds, { triggersRestart: () => false })
    t.deepEqual(plan(true)(), [])
    if (isRefused) t.throws(plan(false), { message: /cannot reboot its host/ })
    else t.is(plan(false)().length, 1)
  })

needs('private-host')("gives a user's command the proxy of /etc/environment, and the user's own systemd", async (t) => {
  const { options } = await privateHost(t)
  await fragment(`echo 'https_proxy="http://proxy:3128"' >/etc/environment; mkdir -p /run/user/1`, options)
  const run = 'echo "$https_proxy $XDG_RUNTIME_DIR"'
  const { stdout } = await applyOnce(command('x', { run, unless: 'test -e /x', user: 'daemon' }), options)
  t.is(stdout, 'http://proxy:3128 /run/user/1\n')
})
