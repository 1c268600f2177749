import {
  command,
  defineRole,
  file,
  git,
  onOne,
  packages,
  type RoleInput,
  ready,
  service,
  symlink,
  template,
  z,
} from 'caravan'
import { newest } from '../types/newest.ts'

const AppVars = z.strictObject({
  repo: z.string().default('').meta({ description: "The URL of the application's git repository" }),
  ref: z
    .string()
    .regex(/^\w[\w.-]*$/)
    .default('v1')
    .meta({ description: 'The tag to release' }),
})
type AppInput = RoleInput<z.infer<typeof AppVars>>

const RELEASES = '/home/deploy/releases'

/** The role `postgres` names the same secret, so both get the same password. */
const secrets = { 'db-password': 'password' } as const

/** The variables with which the application finds its database. */
const databaseEnv = (input: AppInput) => ({
  PGHOST: input.hosts.find((host) => host.groups.includes('db'))?.address ?? '',
  PGPASSWORD: input.secrets.value('db-password'),
})

/** Builds a release beside the running one, and migrates the database. */
const prepareRelease = (input: AppInput) => {
  const { repo, ref } = input.vars
  const directory = `${RELEASES}/${ref}`
  const inRelease = { user: 'deploy', cwd: directory, env: databaseEnv(input) }
  const checkout = git(directory, { repo, ref, owner: 'deploy' })
  const build = command('build', {
    ...inRelease,
    run: 'python3 -m venv --system-site-packages venv && venv/bin/pip install -qr requirements.txt',
    on: [checkout],
  })
  const migration = command('migration', {
    ...inRelease,
    run: 'venv/bin/python migrate.py',
    unless: 'venv/bin/python migrate.py --check',
  })
  return [...packages(['git', 'curl', 'python3-venv', 'python3-psycopg2']), checkout, build, ...onOne(migration)]
}

/** Switches to the release, waits until it answers, and deletes old releases. */
const activateRelease = (input: AppInput) => {
  const { ref } = input.vars
  const settings = file('/home/deploy/.env', { content: template('shop.env.ejs', databaseEnv(input)), owner: 'deploy' })
  const current = symlink('/home/deploy/current', `releases/${ref}`, { owner: 'deploy' })
  const unit = file('/etc/systemd/system/shop.service', { source: 'files/shop.service' })
  return [
    settings,
    current,
    unit,
    service('shop', { enabled: true, running: true, restartOn: [settings, current, unit] }),
    ready('shop answers', { check: 'curl -fsS http://127.0.0.1:8001/', within: '15s', unit: 'shop' }),
    newest(RELEASES, { keep: 5, current: ref }),
  ]
}

// Both have the name `app`, so they share its vars.
export const release = defineRole('app', AppVars, prepareRelease, { secrets })
export const activate = defineRole('app', AppVars, activateRelease, { secrets })
