import test from 'ava'
import { namesOfFiles } from '../../../../src/core/converge/health/log-line.ts'
import { loggedErrors, type Reading } from '../../../../src/core/converge/health/logs.ts'

const FILES = ['/etc/postgresql/15/main/pg_hba.conf', '/etc/shop.conf', '/etc/bind/db.shop', '/etc/ssh/sshd_config']

const isFile = (word: string) => namesOfFiles(FILES.map((path) => ({ path }))).has(word)

/** The host prints `recent`, and `former` if it is asked again. Process 7 runs, and process 8 has ended. */
const errorIn = async (recent: readonly string[], former: readonly string[] = [], more: Partial<Reading> = {}) => {
  const outputs = [['processes 7,8, 7,', ...recent], former]
  const reading = { unit: 'nginx.service', isFile, ignored: [], redact: String, isNew: false, ...more }
  return (await loggedErrors([reading], ['run'], async () => `${outputs.shift()?.join('\n')}\nend\n`))[0]
}

const journal = (MESSAGE: string, PRIORITY = 6, _PID = '7') => `journal ${JSON.stringify({ MESSAGE, PRIORITY, _PID })}`

const PG = 'file 2027-01-03 14:57:37.728 CET [7]'
const BIND = journal('zone shop.test/IN: not loaded due to errors.', 3)

const ERRORS: readonly string[] = [
  BIND,
  'file 2027/01/03 14:53:22 [emerg] 7#7: bind() to 0.0.0.0:80 failed (98: Address already in use)',
  journal('nginx: [emerg] unknown directive "retrun"'),
  journal('[ALERT]    (9) : Binding [/etc/haproxy/haproxy.cfg:9] for frontend a: cannot bind socket for [0.0.0.0:80].'),
  'file [Sun Jan 03 14:53:22.1 2027] [ssl:emerg] [pid 7:tid 9] AH02572: Failed to configure at least one certificate',
  'file [03-Jan-2027 14:53:22] ERROR: [pool www] cannot get uid for user',
  journal('ts=2027-01-03T14:53:22.1Z caller=main.go:9 level=error msg="Error reloading config"'),
  journal('{"level":"error","ts":1799.1,"msg":"loading new config"}'),
  journal('\u001b[31mERROR\u001b[0m no such queue'),
  `${PG} LOG:  pg_hba.conf was not reloaded`,
  `${PG} ZUSAMMENHANG:  Zeile 5 in Konfigurationsdatei »/etc/postgresql/15/main/pg_hba.conf«`,
  `${PG} CONTEXTE :  ligne 5 du fichier de configuration « /etc/postgresql/15/main/pg_hba.conf »`,
  `${PG} LOG:  Konfigurationsdatei »/etc/shop.conf« enthält Fehler; nicht betroffene Änderungen wurden durchgeführt`,
  journal('/etc/shop.conf:3: unknown option'),
]

const HARMLESS: readonly string[] = [
  `${PG} LOG:  received SIGHUP, reloading configuration files`,
  journal("loading configuration from '/etc/shop.conf'"),
  journal('read /etc/shop.conf - 5 names'),
  journal('checked /etc/shop.conf: 0 errors'),
  journal('failed to reload /etc/other.conf'),
  journal('/etc/bind/db.shop:1: no TTL specified; using SOA MINTTL instead', 4),
  journal('/etc/ssh/sshd_config line 5: Deprecated option KeyRegenerationInterval'),
  'file 2027/01/03 14:53:22 [warn] 7#7: conflicting server name in /etc/shop.conf:3',
  journal('Failed with result exit-code', 3, '1'),
  // the former process, as it stops
  journal('[ALERT]    (8) : Current worker (9) exited with code 143 (Terminated)', 6, '8'),
  'file 2027-01-03 14:57:37.728 UTC [8] FATAL:  terminating autovacuum process due to administrator command',
  // another program, in the file of a log daemon
  'file 2027-01-03T14:57:37+00:00 node-1 cron[70]: error: no such user',
  // visitors
  'file 2027/01/03 14:53:22 [error] 7#7: *1 open() "/etc/shop.conf:1" failed, client: 10.1.1.1, request: "GET / HTTP/1.1"',
  'file 10.1.1.1 - - [03/Jan/2027:14:53:22 +0000] "[emerg] error in /etc/shop.conf:1" 400 0',
  'file [Sun Jan 03 14:53:22.1 2027] [core:error] [pid 7] [client 10.1.1.1:5] AH00126: Invalid URI',
  `${PG} shop@shop ERROR:  syntax error in /etc/shop.conf line 1`,
  `${PG} [unknown]@[unknown] FATAL:  the database system is starting up`,
  'file \t2027-01-03 14:57:37.728 UTC [7] FATAL:  a forged line',
  journal('Invalid user error /etc/shop.conf:1 from 10.1.1.1 port 5'),
  journal('client @0x7f 10.1.1.1#5 (a.test): zone transfer denied', 3),
  journal('searched for ERROR: nothing'),
  journal('{"level":"error","msg":"no upstreams","request":{"uri":"/"}}'),
]

for (const line of ERRORS)
  test(`fails a change after ${JSON.stringify(line)}`, async (t) => {
    t.truthy(await errorIn([line]))
  })

for (const line of HARMLESS)
  test(`accepts a change after ${JSON.stringify(line)}`, async (t) => {
    t.is(await errorIn([line]), undefined)
  })

test('ignores all lines of an ended process that has served a client', async (t) => {
  const error = journal('error: kex_exchange_identification: banner line contains invalid characters', 3, '20')
  t.is(
    await errorIn([error, journal('banner exchange: Connection from 10.1.1.1 port 5: invalid format', 6, '20')]),
    undefined,
  )
})

test('quotes the cause before a summary', async (t) => {
  const cause = `${PG} LOG:  parameter "port" cannot be changed without restarting the server`
  t.regex(
    (await errorIn([cause, `${PG} LOG:  configuration file "/etc/shop.conf" contains errors`])) ?? '',
    /without restarting/,
  )
})

const formerly = (time: number, process = 5) =>
  `journal ${time}.0 web named[${process}]: zone shop.test/IN: not loaded due to errors.`
const UNDONE = ['mark first 100.0 5,', 'mark undone 200.0 5,', 'mark run 300.0 7,']

for (const [when, former, counts] of [
  ['before any change', [...UNDONE, formerly(50)], false],
  ['after a confirmed change', ['mark known 100.0 5,', 'mark run 300.0 7,', formerly(150)], false],
  ['only after the same change was undone', [...UNDONE, formerly(150), formerly(201)], true],
  ['with the files that an undo has put back', [...UNDONE, formerly(201, 6)], false],
  ['only now', [...UNDONE, formerly(301)], true],
] as const)
  test(`${counts ? 'counts' : 'ignores'} an error that was logged ${when}`, async (t) => {
    t.is((await errorIn([BIND], former)) !== undefined, counts)
  })

test('compares the lines of a file without their times and numbers', async (t) => {
  const line = (day: number) => `2027/01/0${day} 14:53:22 [alert] ${day}#${day}: setrlimit(${day}000) failed`
  t.is(await errorIn([`file ${line(7)}`], ['mark run 300.0 7, 44:900', `file 44 10:${line(2)}`]), undefined)
  t.truthy(await errorIn([`file ${line(7)}`], ['mark run 300.0 7, 44:900', `file 44 900:${line(7)}`]))
})

test('ignores the texts of ignoreLog, and a missing peer of a new program', async (t) => {
  const peer = journal("[ALERT]    (7) : backend 'shop' has no server available!")
  t.truthy(await errorIn([peer]))
  t.is(await errorIn([peer], [], { isNew: true }), undefined)
  t.is(await errorIn([peer], [], { ignored: ["'shop' has no server"] }), undefined)
})
