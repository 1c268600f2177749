import {
  absent,
  directory,
  file,
  type Resource,
  type RoleInput,
  Secret,
  type Secrets,
  varsOf,
} from '../../core/index.ts'
import { CrateVars } from '../crate/vars.ts'
import { repositoryOf } from './program.ts'
import { type BackupVars, partsOf } from './vars.ts'

export const OWN = '/etc/caravan-backup'

type Input = Pick<RoleInput<BackupVars>, 'host' | 'cluster' | 'vars' | 'secrets'>

/** Credentials of the backup program. They are in files that only root can read, never in arguments. */
export const access = (input: Input): readonly Resource[] => {
  const { host, vars, secrets } = input
  const { authentication, adminUser } = varsOf(host, CrateVars)
  const password = secrets.value('crate-admin-password')
  return [
    directory(OWN, { mode: '0700' }),
    file(`${OWN}/recipients`, { content: secrets.recipients.map((one) => `${one}\n`).join('') }),
    curl('consul', {
      header: ['X-Consul-Token: ', secrets.value('consul-management-token')],
      cacert: '/etc/consul.d/tls/ca.pem',
      'max-time': '600',
    }),
    curl('nomad', {
      header: ['X-Nomad-Token: ', secrets.value('nomad-management-token')],
      cacert: '/etc/nomad.d/tls/ca.pem',
      'max-time': '600',
    }),
    // no max-time: CrateDB responds only when the snapshot is complete
    curl('crate', {
      header: 'Content-Type: application/json',
      ...(authentication === 'password' && { user: [`${adminUser}:`, password] }),
    }),
    vars.s3 === undefined ? absent(`${OWN}/store.curl`) : store(vars.s3, secrets),
    file(`${OWN}/repository.json`, { content: repository(input), mode: '0600' }),
  ]
}

type Value = string | readonly [string, Secret]

/** A curl configuration file. Source: curl(1), "--config" */
const curl = (name: string, options: Readonly<Record<string, Value>>): Resource => {
  const all: Readonly<Record<string, Value>> = { noproxy: '*', 'connect-timeout': '5', ...options }
  const lines = Object.entries(all).map(([option, value]) => {
    const text = typeof value === 'string' ? value : `${value[0]}${value[1].reveal()}`
    return `${option} = "${text.replaceAll(/["\\]/g, '\\$&')}"\n`
  })
  const parts = Object.values(options).flatMap((value) => (typeof value === 'string' ? [] : [value[1]]))
  const text = `silent\nshow-error\n${lines.join('')}`
  return file(`${OWN}/${name}.curl`, { content: Secret.of(`how ${name} lets us in`, text, parts), mode: '0600' })
}

const store = ({ region, accessKey }: NonNullable<BackupVars['s3']>, secrets: Secrets): Resource =>
  curl('store', {
    'aws-sigv4': `aws:amz:${region}:s3`,
    user: [`${accessKey}:`, secrets.value('backup-secret-key')],
    'connect-timeout': '10',
    retry: '3',
  })

/** The statement that registers the backup location in CrateDB. Source: CrateDB reference, "CREATE REPOSITORY" */
const repository = (input: Input): string | Secret => {
  const { cluster, vars, secrets } = input
  const create = (type: string, options: Readonly<Record<string, string>>): string => {
    const all = Object.entries(options).map(([name, value]) => `${name} = '${value.replaceAll("'", "''")}'`)
    return JSON.stringify({ stmt: `CREATE REPOSITORY ${repositoryOf(input)} TYPE ${type} WITH (${all.join(', ')})` })
  }
  if (vars.s3 === undefined) return create('fs', { location: `crate-${cluster.name}` })
  const { protocol, host, bucket, folder } = partsOf(vars.s3.url)
  const key = secrets.value('backup-secret-key')
  const statement = create('s3', {
    access_key: vars.s3.accessKey,
    secret_key: key.reveal(),
    endpoint: host,
    protocol,
    bucket,
    base_path: `${folder}crate-${cluster.name}`,
    use_path_style_access: 'true',
    // CrateDB before 6.3.0 does not support this option and gets the statement without it
    region: vars.s3.region,
  })
  return Secret.of('how CrateDB gets to know the place of backups', statement, [key])
}
