import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { ExecutionContext } from 'ava'
import type { Host, SshSettings } from '../../../src/core/declare/host.ts'
import { AskableError, CaravanError, ConnectError, UnfinishedError } from '../../../src/core/errors.ts'
import { scanHostKeys } from '../../../src/core/remote/host-keys.ts'
import { type FleetOptions, sshFleet } from '../../../src/core/remote/ssh.ts'
import { fileNeeds } from '../../programs/needs.ts'
import { host } from './hosts.ts'
import { closeMasters } from './masters.ts'
import { freePort, newKey, type Sshd, startSshd } from './sshd.ts'

const test = fileNeeds('sshd')

const room = mkdtempSync(join(tmpdir(), 'cv-'))
process.env.XDG_CACHE_HOME = join(room, 'cache')
const sshds: Sshd[] = []
const start = async (...options: Parameters<typeof startSshd>): Promise<Sshd> => {
  const sshd = await startSshd(...options)
  sshds.push(sshd)
  return sshd
}
let sshd: Sshd
test.before(async () => {
  sshd = await start()
})
test.after.always(async () => {
  for (const dir of dirs) closeMasters(dir)
  await Promise.all(sshds.map(({ stop }) => stop()))
  rmSync(room, { recursive: true, force: true })
})
const dirs = new Set<string>()

type Reaching = Readonly<{ ssh?: Partial<SshSettings>; address?: string; dir?: string } & Partial<FleetOptions>>

/** A fleet of one host on the private sshd, with a directory of its own and without the user's configuration. */
const reach = ({ ssh, address = '127.0.0.1', dir = mkdtempSync(join(room, 'd')), ...options }: Reaching = {}) => {
  const one = host('node-1', address, { user: sshd.user, port: sshd.port, identityFile: sshd.key, ...ssh })
  const fleet = sshFleet([one], { dir, acceptNewHostKeys: false, ownConfig: [], ...options })
  dirs.add(dir)
  const transport = fleet.transport(one)
  const print = async (script: string) => (await transport.run(script)).stdout.toString()
  return { fleet, one, dir, transport, print, connect: () => fleet.connect(one), ask: async () => fleet.ask?.(one) }
}
const pinned = (): Partial<SshSettings> => ({ hostKeys: [sshd.hostKey] })

const fails = async (t: ExecutionContext, work: Promise<unknown>, words: RegExp): Promise<CaravanError | undefined> => {
  const error = await t.throwsAsync(work, { instanceOf: CaravanError })
  t.regex(`${error?.message}\n${error?.details.detail}\n${error?.details.hint}`, words)
  t.is(error?.details.host, 'node-1')
  return error
}

// The only one that changes the environment, so it runs alone.
test.serial('without ssh on this computer the message says so', async (t) => {
  const path = process.env.PATH
  process.env.PATH = room
  try {
    await fails(t, reach({ ssh: pinned() }).connect(), /install the OpenSSH client/)
  } finally {
    process.env.PATH = path
  }
})

test('sends a script and bytes, and returns the output', async (t) => {
  const { transport } = reach({ ssh: pinned() })
  const result = await transport.run('echo out; echo err >&2; exit 9 # end')
  t.deepEqual({ ...result, stdout: String(result.stdout) }, { stdout: 'out\n', stderr: 'err\n', code: 9 })
  const bytes = Buffer.from(Array.from({ length: 2_000_000 }, (_, i) => (i * 31 + (i >> 9)) % 256))
  t.true((await transport.send('cat', bytes)).stdout.equals(bytes))
  t.is((await transport.run('exit 255')).code, 255)
  t.is(transport.roundTrips(), 3)
})

test('a second run uses the open connection', async (t) => {
  const own = await start()
  const settings = { ssh: { port: own.port, identityFile: own.key, hostKeys: [own.hostKey] }, dir: join(room, 'warm') }
  const first = reach(settings)
  await first.connect()
  t.true(first.transport.connectSeconds() > 0)
  await Promise.all([first.print('echo'), first.print('echo')])
  await first.fleet.close()
  const second = reach(settings)
  await second.connect()
  t.is(second.transport.connectSeconds(), 0)
  t.is(await second.print('echo warm'), 'warm\n')
  t.is(own.logins(), 1)
})

test('never shares a connection between hosts with different trust settings', async (t) => {
  const dir = mkdtempSync(join(room, 'd'))
  await reach({ ssh: pinned(), dir }).connect()
  await fails(t, reach({ dir }).connect(), /not known yet/)
  const other = `${sshd.hostKey.split(' ')[0]} ${newKey(join(room, 'other')).split(' ')[1]}`
  await fails(t, reach({ ssh: { hostKeys: [other] }, dir }).connect(), /correct hostKeys of node-1/)
  await fails(t, reach({ dir: mkdtempSync(join(room, 'd')) }).connect(), /not known yet/)
})

test('a dead connection is replaced', async (t) => {
  const { print, dir } = reach({ ssh: pinned() })
  t.is(await print('echo 1'), '1\n')
  const config = readdirSync(join(dir, 'ssh')).find((name) => name.startsWith('config')) ?? ''
  const check = execFileSync('sh', ['-c', 'ssh -F "$1" -O check 127.0.0.1 2>&1', 'sh', join(dir, 'ssh', config)])
  process.kill(Number(/pid=(\d+)/.exec(String(check))?.[1]), 'SIGKILL')
  t.is(await print('echo 2'), '2\n')
  t.is(await reach({ ssh: pinned(), dir }).print('echo 3'), '3\n')
})

test('rejects an unknown host key, allows a prompt, and records nothing', async (t) => {
  const { connect, dir } = reach()
  const error = await fails(t, connect(), /--accept-new-host-keys/)
  t.true(error instanceof AskableError)
  t.false(readdirSync(dir).includes('known_hosts'))
})

test('accepts and records a new host key on request', async (t) => {
  const { connect, dir } = reach({ acceptNewHostKeys: true })
  await connect()
  t.regex(readFileSync(join(dir, 'known_hosts'), 'utf8'), /ssh-ed25519/)
  t.is(await reach({ dir, ssh: { user: sshd.user } }).print('echo'), '\n')
})

// Protection: changed-host-key
test('a changed host key is refused, whatever is requested', async (t) => {
  const dir = mkdtempSync(join(room, 'd'))
  const [type, key] = newKey(join(room, 'changed')).split(' ')
  writeFileSync(join(dir, 'known_hosts'), `[127.0.0.1]:${sshd.port} ${type} ${key}\n`)
  const error = await fails(
    t,
    reach({ dir, acceptNewHostKeys: true }).connect(),
    /SHA256:.*delete line 1 of .*known_hosts/s,
  )
  t.false((error as ConnectError).askable)
})

// Protection: other-host-key-type
test('a host that shows another type of key than the known one is not new', async (t) => {
  const port = await freePort()
  const old = await start({ port })
  const dir = mkdtempSync(join(room, 'd'))
  await reach({ dir, acceptNewHostKeys: true, ssh: { port, identityFile: old.key } }).connect()
  await old.stop()
  sshds.splice(sshds.indexOf(old), 1)
  const other = await start({ port, hostKeyType: 'ecdsa' })
  const again = reach({ dir, acceptNewHostKeys: true, ssh: { port, identityFile: other.key } })
  await fails(t, again.connect(), /has changed/)
  t.notRegex(readFileSync(join(dir, 'known_hosts'), 'utf8'), /ecdsa/)
})

test('reports a closed port, a wrong user and an unknown name', async (t) => {
  const port = await freePort()
  await fails(t, reach({ ssh: { port } }).connect(), new RegExp(`refuses connections on port ${port}`))
  await fails(t, reach({ ssh: { ...pinned(), user: 'nobody' } }).connect(), /rejects the login of "nobody" with .*key/)
  await fails(t, reach({ address: 'nowhere.invalid' }).connect(), /name nowhere.invalid is not known/)
  const key = join(room, 'stranger')
  newKey(key)
  await fails(t, reach({ ssh: { ...pinned(), identityFile: key } }).connect(), /rejects the login/)
})

test('a failed connection can be tried again', async (t) => {
  const { connect, print, dir } = reach()
  await fails(t, connect(), /not known yet/)
  writeFileSync(join(dir, 'known_hosts'), `[127.0.0.1]:${sshd.port} ${sshd.hostKey}\n`)
  await connect()
  t.is(await print('echo now'), 'now\n')
})

test('works with a shell that prints a banner', async (t) => {
  const noise = `printf 'Welcome to \\033[1mbox\\033[0m, no newline'; echo 'more' >&2; eval "$SSH_ORIGINAL_COMMAND"`
  const own = await start({ config: [`ForceCommand ${noise}`] })
  const { transport } = reach({ ssh: { port: own.port, identityFile: own.key, hostKeys: [own.hostKey] } })
  t.is((await transport.run('echo mine')).stdout.toString(), 'mine\n')
  t.is((await transport.send('cat', Buffer.from('bytes'))).stdout.toString(), 'bytes')
})

test('reports the output of a shell that runs nothing', async (t) => {
  const own = await start({ config: [`ForceCommand echo 'git only\u0007'; exit 3`] })
  const settings = { port: own.port, identityFile: own.key, hostKeys: [own.hostKey] }
  await fails(t, reach({ ssh: settings }).connect(), /ran no command \(exit 3\)\ngit only\\x07/)
})

test('names the start-up file when another shell takes over', async (t) => {
  const own = await start({ config: ['ForceCommand exec sh'] })
  const settings = { port: own.port, identityFile: own.key, hostKeys: [own.hostKey] }
  await fails(t, reach({ ssh: settings }).connect(), /ran no command: .* such as ~\/\.bashrc, starts another shell/)
})

for (const [line, words] of [
  ['UseKeychain yes', /config:2: this ssh does not have the option UseKeychain.*only macOS.*IgnoreUnknown/s],
  ['Port many', /config:2: ssh rejects this line: Bad port/],
] as const)
  test(`names the file and line of ${line} in the user's configuration`, async (t) => {
    const config = join(mkdtempSync(join(room, 'c')), 'config')
    writeFileSync(config, `Host *\n  ${line}\n`)
    await fails(t, reach({ ssh: pinned(), ownConfig: [config] }).connect(), words)
  })

test('reaches two hosts that share an address, and never one that is refused', async (t) => {
  const other = await start()
  const [a, b] = [sshd, other].map(({ user, port, key, hostKey }, index) =>
    host(`node-${index}`, '127.0.0.1', { user, port, identityFile: key, hostKeys: [hostKey] }),
  ) as [Host, Host]
  const refused = { ...a, name: 'odd', ssh: { ...a.ssh, refused: { message: 'hosts:1: no', hint: undefined } } }
  const dir = mkdtempSync(join(room, 'd'))
  dirs.add(dir)
  const fleet = sshFleet([a, b, refused], { dir, acceptNewHostKeys: false, ownConfig: [] })
  for (const one of [a, b])
    t.regex(
      (await fleet.transport(one).run('echo $SSH_CONNECTION')).stdout.toString(),
      new RegExp(` ${one.ssh.port}\n`),
    )
  await t.throwsAsync(fleet.connect(refused), { message: 'hosts:1: no' })
})

test('distinguishes a dropped connection from a failed script', async (t) => {
  const { transport } = reach({ ssh: pinned() })
  // Up to the sshd of this session, which is a child of ours.
  const cut = `p=$$; until case $(ps -o comm= -p $p) in sshd*) ;; *) false;; esac; do p=$(ps -o ppid= -p $p | tr -d ' '); done`
  const error = await fails(t, transport.run(`echo before; ${cut}; kill -9 $p; sleep 5`), /connection was lost/)
  t.true(error instanceof UnfinishedError)
  t.is((await transport.run('echo after')).stdout.toString(), 'after\n')
})

test('timeout, cap and abort end a run but keep the connection', async (t) => {
  const { transport } = reach({ ssh: pinned() })
  await fails(t, transport.run('sleep 5', { timeout: 0.3 }), /did not finish within 0.3 s/)
  await fails(t, transport.run('cat /dev/zero', { maxOutput: 5000 }), /more than 5000 bytes/)
  await fails(t, transport.run('sleep 5', { signal: AbortSignal.timeout(300) }), /stopped/)
  t.is((await transport.run('echo on')).stdout.toString(), 'on\n')
})

test('close ends running scripts', async (t) => {
  const { fleet, transport, connect } = reach({ ssh: pinned() })
  await connect()
  const running = transport.run('sleep 5')
  await fleet.close()
  await t.throwsAsync(running, { instanceOf: ConnectError })
})

test("supports the user's aliases and jump hosts, and their settings do not interfere", async (t) => {
  const home = mkdtempSync(join(room, 'h'))
  const known = `[127.0.0.1]:${sshd.port} ${sshd.hostKey}\n`
  mkdirSync(join(home, 'more'))
  const common = [`  HostName 127.0.0.1`, `  Port ${sshd.port}`, `  User ${sshd.user}`, `  IdentityFile ${sshd.key}`]
  const config = [
    // an older ssh does not know all of them
    'IgnoreUnknown UseKeychain,SessionType,StdinNull,ForkAfterAuthentication,LogVerbose',
    'UseKeychain yes',
    'Host hop',
    ...common,
    `  UserKnownHostsFile ${join(home, 'known')}`,
    'Host box',
    ...common,
    '  ProxyJump hop',
    '  RequestTTY force',
    '  RemoteCommand echo theirs',
    '  LogLevel QUIET',
    '  ForwardAgent yes',
    `  LocalForward ${join(home, 'forwarded')} 127.0.0.1:1`,
    '  ControlMaster no',
    `  ControlPath ${join(home, 'theirs')}`,
    '  StrictHostKeyChecking no',
    ...['  SessionType none', '  StdinNull yes', '  ForkAfterAuthentication yes'],
    ...['  LogVerbose kex.c:*:*', '  VisualHostKey yes', '  FingerprintHash md5'],
  ]
  writeFileSync(join(home, 'known'), known)
  writeFileSync(join(home, 'config'), `${config.join('\n')}\n`)
  const settings: Reaching = {
    address: 'box',
    ssh: { user: undefined, port: undefined, identityFile: undefined },
    ownConfig: [join(home, 'config')],
  }
  await fails(t, reach(settings).connect(), /not known yet/)
  const before = sshd.logins()
  const { print, dir, transport } = reach({ ...settings, acceptNewHostKeys: true })
  t.is(await print('echo "$SSH_CONNECTION" | cut -d" " -f1; [ -t 0 ] || echo no tty'), '127.0.0.1\nno tty\n')
  t.is((await transport.run('echo one >&2', { fresh: true })).stderr, 'one\n')
  t.true(sshd.logins() >= before + 2)
  t.regex(readFileSync(join(dir, 'known_hosts'), 'utf8'), /ssh-ed25519/)
  t.deepEqual(readdirSync(home).sort(), ['config', 'known', 'more'])
  // The alias leads elsewhere now: the connection of before must not be used.
  appendFileSync(join(home, 'config'), '# edited\n')
  const edited = reach({ ...settings, dir })
  await edited.connect()
  t.true(edited.transport.connectSeconds() > 0)
})

test('attributes an unknown or changed jump host key to the jump host, not to the target', async (t) => {
  const hop = await start()
  const home = mkdtempSync(join(room, 'h'))
  const known = join(home, 'known')
  const reachOver = (...more: readonly string[]) => {
    const lines = ['HostName 127.0.0.1', `Port ${hop.port}`, `IdentityFile ${hop.key}`, `UserKnownHostsFile ${known}`]
    const jump = `Host hop\n${[...lines, ...more].join('\n')}\nHost box\nHostName 127.0.0.1\nProxyJump hop\n`
    writeFileSync(join(home, 'config'), jump)
    return reach({ address: 'box', ssh: pinned(), ownConfig: [join(home, 'config')] })
  }
  const unknown = await fails(t, reachOver().connect(), /^the host key of the jump host before box is not known yet\n/)
  t.true(unknown instanceof AskableError)
  await fails(t, reachOver('LogLevel QUIET', 'StrictHostKeyChecking yes').connect(), /^the host key of the jump host/)
  writeFileSync(known, `[127.0.0.1]:${hop.port} ${sshd.hostKey}\n`)
  await fails(t, reachOver().connect(), /^the host key of the jump host before box has changed[\s\S]*delete line 1 of/)
  writeFileSync(known, `[127.0.0.1]:${hop.port} ${hop.hostKey}\n`)
  await fails(t, reachOver('User nobody').connect(), /rejects the login of "nobody" with the keys of your agent/)
  t.is(await reachOver('RemoteCommand tmux', 'RequestTTY force').print('echo through'), 'through\n')
})

test("trusts only the pinned key, whatever the user's configuration trusts", async (t) => {
  const config = join(mkdtempSync(join(room, 'h')), 'config')
  writeFileSync(`${config}.keys`, `node-1 ${sshd.hostKey}\n`)
  const vouching = `IgnoreUnknown KnownHostsCommand\nKnownHostsCommand /bin/cat ${config}.keys\n`
  writeFileSync(config, vouching)
  const [type, key] = newKey(join(room, 'pinned')).split(' ')
  const other = { ssh: { hostKeys: [`${type} ${key}`] }, ownConfig: [config] }
  await fails(t, reach(other).connect(), /correct hostKeys of node-1/)
})

test('writes its SSH files with owner-only permissions', async (t) => {
  const { dir } = reach({ ssh: pinned() })
  t.is(statSync(join(dir, 'ssh')).mode & 0o777, 0o700)
  for (const name of readdirSync(join(dir, 'ssh'))) t.is(statSync(join(dir, 'ssh', name)).mode & 0o777, 0o600, name)
})

test('ask prompts only when needed, and fails as before when a prompt cannot help', async (t) => {
  const never = () => t.fail() as never
  const person = { handOver: <T>(work: () => Promise<T>) => work(), print: never, askPassword: never }
  await reach({ ssh: pinned(), person }).ask()
  const port = await freePort()
  await fails(t, reach({ ssh: { port }, person }).ask(), /refuses connections/)
  t.pass()
})

test('scans the host key without a login', async (t) => {
  const own = await start()
  const [key, ...more] = await scanHostKeys('127.0.0.1', own.port)
  t.deepEqual(more, [])
  t.is(`${key?.type} ${key?.key}`, own.hostKey)
  const shown = execFileSync('ssh-keygen', ['-lf', join(own.directory, 'host.pub')]).toString()
  t.is(key?.fingerprint, shown.split(' ')[1])
  t.is(own.logins(), 0)
  await t.throwsAsync(scanHostKeys('127.0.0.1', await freePort()), { instanceOf: ConnectError, message: /refuses/ })
})

test('connects to a loopback port any number of times', async (t) => {
  const server = createServer((socket) => socket.end('hello')).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const { fleet, one } = reach({ ssh: pinned() })
  const answers = await Promise.all([1, 2, 3].map(() => text(fleet.dial(one, port))))
  server.close()
  t.deepEqual(answers, ['hello', 'hello', 'hello'])
})

test('reports a port without a listener', async (t) => {
  const { fleet, one } = reach({ ssh: pinned() })
  const port = await freePort()
  await fails(t, text(fleet.dial(one, port)), /cannot connect to port \d+ on the host/)
})

test('reports a host that forbids forwarding', async (t) => {
  const strict = await start({ config: ['AllowTcpForwarding no'] })
  const { fleet, one } = reach({ ssh: { hostKeys: [strict.hostKey], port: strict.port, identityFile: strict.key } })
  await fails(t, text(fleet.dial(one, 22)), /AllowTcpForwarding must be yes or local/)
})

test('a large fleet runs scripts through its launcher, and sends uploads without it', async (t) => {
  const { one, dir } = reach({ ssh: pinned() })
  const unused = Array.from({ length: 50 }, (_, index) => host(`unused-${index}`, `127.0.1.${index + 1}`))
  const transport = sshFleet([one, ...unused], { dir, acceptNewHostKeys: false, ownConfig: [] }).transport(one)
  const ownChildren = () => execFileSync('ps', ['-o', 'args=', '--ppid', `${process.pid}`], { encoding: 'utf8' })
  const bytes = Buffer.alloc(5 * 1024 ** 2)
  t.is((await transport.send('wc -c', bytes, { fresh: true })).stdout.toString().trim(), `${bytes.length}`)
  t.notRegex(ownChildren(), /launcher-main/)
  t.like(await transport.run('echo oops >&2; exit 3'), { code: 3, stderr: 'oops\n' })
  t.regex(ownChildren(), /launcher-main/)
})

for (const [name, jump] of Object.entries({ 'an included file': 'Hop', 'a token': '%n-hop' }))
  test(`reaches a host of a large fleet through another of its hosts, which ${name} names`, async (t) => {
    const home = mkdtempSync(join(room, 'h'))
    writeFileSync(join(home, 'config'), `Include ${home}/included\n`)
    const included = `# café\nHost box\nProxyJump ${jump}\nHost box *hop Hop\nHostName 127.0.0.1\n`
    writeFileSync(join(home, 'included'), included, 'latin1')
    const login = { user: sshd.user, port: sshd.port, identityFile: sshd.key, ...pinned() }
    const [box, hop] = [host('box', 'box', login), host('hop', jump.replace('%n', 'box'), login)]
    const unused = Array.from({ length: 500 }, (_, index) => host(`unused-${index}`, `unused-${index}.invalid`))
    const dir = mkdtempSync(join(room, 'd'))
    dirs.add(dir)
    const fleet = sshFleet([box, ...unused, hop], { dir, acceptNewHostKeys: false, ownConfig: [join(home, 'config')] })
    const words = fleet.login(box, ['-T', '-S', 'none'])
    t.is(await text(spawn('ssh', [...words, 'echo through']).stdout), 'through\n')
    t.is(readFileSync(words[1] ?? '', 'utf8').includes('unused-499'), jump.includes('%'))
  })

test('logs in anew after a login that could not become root', async (t) => {
  const expired = await start({
    config: ['ForceCommand echo "Password change required but no TTY available." >&2; exit 1'],
  })
  const ssh = { port: expired.port, identityFile: expired.key, hostKeys: [expired.hostKey] }
  const { dir, connect } = reach({ ssh })
  await t.throwsAsync(connect(), { message: /has expired/ })
  await t.throwsAsync(reach({ ssh, dir }).connect(), { message: /has expired/ })
  t.is(expired.logins(), 2)
})
