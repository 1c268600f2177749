import { createHash } from 'node:crypto'
import { type RoleInput, template, varsOf } from '../../core/index.ts'
import { httpsPort } from '../consul/vars.ts'
import { CrateVars } from '../crate/vars.ts'
import { type BackupVars, partsOf, place } from './vars.ts'

type Input = Pick<RoleInput<BackupVars>, 'host' | 'cluster' | 'vars' | 'secrets'>

/** CrateDB's name for the backup location. A repository is immutable, so a new location or key gets a new name. */
export const repositoryOf = ({ vars, secrets }: Pick<Input, 'vars' | 'secrets'>): string => {
  const key = vars.s3 === undefined ? '' : secrets.value('backup-secret-key').reveal()
  const known = createHash('sha256').update(JSON.stringify([vars.s3, vars.directory, key]))
  return `caravan_${known.digest('hex').slice(0, 8)}`
}

/** The templates that follow the settings, in this order. */
const PARTS = ['ask', 'crate', 'keep', 'prove', 'take', 'restore', 'verbs'] as const

/** The host's backup and restore script. It contains no secrets. */
export const program = (input: Input): string => {
  const { host, cluster, vars } = input
  const { protocol, host: store, bucket, folder } = partsOf(vars.s3?.url ?? 'http://none')
  const settings = template('backup/store.sh.ejs', {
    cluster: cluster.name,
    datacenter: cluster.datacenter,
    address: host.privateIp,
    consulPort: httpsPort(cluster),
    keep: vars.keep,
    keepDaily: vars.keepDaily,
    keepWeekly: vars.keepWeekly,
    place: place(vars) ?? '',
    directory: vars.directory ?? '',
    bucket: vars.s3 === undefined ? '' : `${protocol}://${store}/${bucket}`,
    folder,
    repository: repositoryOf(input),
    crateService: varsOf(host, CrateVars).httpService,
  })
  return [settings, ...PARTS.map((part) => template(`backup/${part}.sh.ejs`))].join('')
}
