import { hash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import test from 'ava'
import { plays } from '../../playbooks/plays.mjs'
import { showingScripts } from '../../src/commands/shared/show-scripts.ts'
import { apply } from '../../src/core/converge/apply/apply.ts'
import { compile } from '../../src/core/converge/observe/compile.ts'
import { probe } from '../../src/core/converge/observe/probe.ts'
import type { Host } from '../../src/core/declare/host.ts'
import { noProviders } from '../../src/core/declare/providers.ts'
import { type Resource, Unknown } from '../../src/core/declare/resource.ts'
import { command, cron, file, json, line, postgresUser, Secret, service, timer, user } from '../../src/core/index.ts'
import type { Fleet } from '../../src/core/remote/ssh.ts'
import { cronKind } from '../../src/core/resources/cron/cron-type.ts'
import { handles } from '../../src/core/secrets/handles.ts'
import { isGiven, makeSecret } from '../../src/core/secrets/kinds.ts'
import { parseCommandLine, SHOWS_SCRIPTS } from '../../src/core/terminal/cli.ts'
import { note, toyHost, toyInput, toyRun } from '../core/converge/toy.ts'
import { needs } from '../programs/needs.ts'
import { facts, inventoryOf, releasesOf } from '../roles/fixtures.ts'

const inventory = inventoryOf(
  plays.map(({ role }) => role),
  5,
)
const [server, , , , client] = inventory.hosts as [Host, Host, Host, Host, Host]

/** The probe and the applies of these resources. The fleet gets no secret to search for, and nothing runs. */
const scriptsOf = async (resources: readonly Resource[], have: unknown = new Unknown('new')) => {
  const [sent, shown]: [string[], string[]] = [[], []]
  const run = async (script: string) => {
    sent.push(script)
    return { stdout: Buffer.alloc(0), stderr: '', code: 76 }
  }
  const fleet = { transport: () => ({ run, send: run }) } as unknown as Fleet
  const transport = showingScripts(fleet, (text) => void shown.push(text)).transport(server)
  await probe(server, transport, resources).catch(() => {})
  for (const { deadMan: _, ...resource } of resources) {
    const work = { resource, identity: resource.id, role: 'role', play: 0, have, changes: [] }
    await apply('run', [{ ...work, kind: 'firm' }], transport, () => {}).catch(() => {})
  }
  const withoutNonces = (script: string) => script.replaceAll(/caravan-[0-9a-f]{24}/g, 'nonce')
  return { sent: sent.map(withoutNonces), shown: shown.map(withoutNonces) }
}

const siteWithNewSecrets = async (host: Host): Promise<readonly Resource[]> => {
  const kinds = new Map(plays.flatMap(({ role }) => Object.entries(role.secrets)))
  const made = [...kinds].map(async ([name, kind]) => [name, await makeSecret(name, isGiven(kind) ? 'key' : kind)])
  const secrets = handles({ recipients: [], edition: 2, secrets: Object.fromEntries(await Promise.all(made)) })
  const providers = { ...noProviders, secrets, releases: () => releasesOf('1.10.5') }
  const entries = compile(plays, new Set(plays.keys()), { ...host, facts: facts.debian12 }, inventory, providers)
  return entries.map(({ resource }) => resource)
}

/** These change with the secrets, and are public: a CA's certificate, and a number in its SOA record. */
const withoutPublic = (script: string): string =>
  script.replaceAll(/-BEGIN CERTIFICATE-.*?-END CERTIFICATE-/gs, '').replaceAll(/(caravan\.consul A .*?) \d+ /g, '$1')

const linesOnlyIn = (scripts: readonly string[], others: readonly string[]): readonly string[] => {
  const known = new Set(others.join('\n').split('\n'))
  return scripts
    .join('\n')
    .split('\n')
    .filter((text) => !known.has(text))
}

// Output that stays the same when all secrets change holds none of them, in any encoding.
for (const host of [server, client])
  test(`prints the same scripts of the whole site for ${host.name} when all secrets change`, async (t) => {
    const resources = await siteWithNewSecrets(host)
    const [first, second] = [await scriptsOf(resources), await scriptsOf(await siteWithNewSecrets(host))]
    t.is(first.shown.length, resources.length + 1)
    t.not(linesOnlyIn(first.sent, second.sent).length, 0)
    t.deepEqual(linesOnlyIn(first.shown.map(withoutPublic), second.shown.map(withoutPublic)), [])
    t.regex(first.shown.join(''), /^load_definition consul\.service$/m)
  })

test('prints the same scripts when a short, quoted or hashed secret changes', async (t) => {
  const declared = (text: string) => {
    const secret = Secret.of('pin', text)
    const config = file('/etc/app.conf', { content: secret })
    return [
      config,
      file('/etc/app.key', { content: text, sensitive: true }),
      line('/etc/app.env', { match: /^./, line: secret }),
      command('log in', { run: 'app', unless: 'app --is-logged-in', user: 'app', env: { PIN: secret } }),
      ...timer('report', { at: 'daily', run: secret }),
      user('ada', { password: secret }),
      postgresUser('shop', { password: secret }),
      service('app', { running: true, restartOn: [config] }),
    ].flat()
  }
  const [first, second] = [await scriptsOf(declared("'a'")), await scriptsOf(declared('"b"'))]
  t.is(first.shown.length, declared('c').length + 1)
  t.deepEqual(linesOnlyIn(first.shown, second.shown), [])
})

test('leaves out the removal of a cron entry, which has its old line', async (t) => {
  const { type, id, want } = cron.variable('A', { value: Secret.of('word', 'sesame') })
  const traces = type.things?.(id, want).map(({ trace = '' }) => trace)
  const removal = cronKind('variable').removal?.({ kind: 'cron variable', id, role: 'web', keys: ['0'], traces }, [])
  const { sent, shown } = await scriptsOf([removal as Resource], { table: [], entry: ['old A="sesame"', 'differs'] })
  t.regex(sent.join(''), /sesame/)
  t.notRegex(shown.join(''), /sesame/)
})

test('hides a password among the options of a command', async (t) => {
  const { sent, shown } = await scriptsOf([command('share', { run: 'true -o password=sesame', unless: 'test -e a' })])
  t.regex(sent.join(''), /sesame/)
  t.notRegex(shown.join(''), /sesame/)
})

test('leaves out a script with a quoted password', async (t) => {
  const { shown } = await scriptsOf([command('login', { run: "true password='open sesame'", unless: 'test -e a' })])
  t.regex(shown.join(''), /left out/)
  t.notRegex(shown.join(''), /sesame/)
})

needs('root')("applies everything, and prints neither a revealed secret nor the host's content", async (t) => {
  const toy = toyHost(t)
  const secret = Secret.of('word', 'open sesame')
  const theirs = '{ "key": "only on the host" }'
  writeFileSync(`${toy.dir}/app.json`, theirs)
  let shown = ''
  const fleet = showingScripts(toyInput([toy], {}).input.fleet, (text) => {
    shown += text
  })
  const app = (dir: string) => [
    file(`${dir}/secret`, { content: secret }),
    note(`${dir}/note`, secret.reveal()),
    json(`${dir}/app.json`, { merge: { port: 80 } }),
  ]
  t.like(await toyRun([toy], { app }, { fleet }), { errors: [], exit: 0 })
  await fleet.transport(toy.host).run(': a script of a playbook')
  t.is(readFileSync(`${toy.dir}/secret`, 'utf8'), 'open sesame')
  t.regex(shown, /^### node-1, script 1\n.*left out, .*: file \S+secret\n.*printf %s '\[secret word\]'/s)
  const merged = readFileSync(`${toy.dir}/app.json`, 'base64').slice(0, 40)
  for (const text of ['sesame', merged, hash('sha256', theirs), 'of a playbook']) {
    t.true(toy.scripts.join('').includes(text), text)
    t.false(shown.includes(text), text)
  }
})

test("leaves the name of the flag to a playbook's own", (t) => {
  const usage = { playbook: 'web', summary: '' }
  t.true(SHOWS_SCRIPTS in parseCommandLine(['--show-scripts'], usage))
  t.false(SHOWS_SCRIPTS in parseCommandLine([], usage))
  const flags = { showScripts: { type: 'string', value: 'KIND', summary: '' } } as const
  const options = parseCommandLine(['--show-scripts', 'cgi'], { ...usage, flags })
  t.is(options.showScripts, 'cgi')
  t.false(SHOWS_SCRIPTS in options)
})
