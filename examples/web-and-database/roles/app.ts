import * as c from 'caravan'
import { newest } from '../types/newest.ts'
import { options } from './postgres.ts'

const Vars = c.z.strictObject({
  repo: c.z.string().default(''),
  ref: c.z
    .string()
    .regex(/^\w[\w.-]*$/)
    .default('v1'),
})
type Input = c.RoleInput<c.z.infer<typeof Vars>>

const envOf = ({ hosts, secrets }: Input) => ({
  PGHOST: hosts.find(({ groups }) => groups.includes('db'))?.address ?? '',
  PGPASSWORD: secrets.value('db-password'),
})

const prepare = (input: Input) => {
  const as = { user: 'deploy', cwd: `/home/deploy/releases/${input.vars.ref}`, env: envOf(input) }
  const code = c.git(as.cwd, { ...input.vars, owner: 'deploy' })
  const run = 'python3 -m venv --system-site-packages venv && venv/bin/pip install -qr requirements.txt'
  const migration = { ...as, run: 'venv/bin/python migrate.py', unless: 'venv/bin/python migrate.py --check' }
  const built = [code, c.command('build', { ...as, run, on: [code] }), ...c.onOne(c.command('migration', migration))]
  return [...c.packages(['git', 'curl', 'python3-venv', 'python3-psycopg2']), ...built]
}

const goLive = (input: Input) => {
  const restartOn = [
    c.file('/home/deploy/.env', { content: c.template('shop.env.ejs', envOf(input)), owner: 'deploy' }),
    c.symlink('/home/deploy/current', `releases/${input.vars.ref}`, { owner: 'deploy' }),
    c.file('/etc/systemd/system/shop.service', { source: 'files/shop.service' }),
  ]
  const up = c.ready('shop answers', { check: 'curl -fsS http://127.0.0.1:8001/', within: '15s', unit: 'shop' })
  const tidy = newest('/home/deploy/releases', { keep: 5, current: input.vars.ref })
  return [...restartOn, c.service('shop', { enabled: true, running: true, restartOn }), up, tidy]
}

export const release = c.defineRole('app', Vars, prepare, options)
export const activate = c.defineRole('app', Vars, goLive, options)
