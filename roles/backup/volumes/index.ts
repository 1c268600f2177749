import { createHash } from 'node:crypto'
import {
  absent,
  CaravanError,
  command,
  defineRole,
  directory,
  file,
  packages,
  precondition,
  type Resource,
  type RoleInput,
  service,
  template,
  varsOf,
} from '../../../core/index.ts'
import { CrateVars } from '../../crate/index.ts'
import { type SavedVolume, StorageVars, savedVolumesOf } from '../../storage/index.ts'
import { BackupVars, hoursOf, place } from '../vars.ts'
import { volumeHealth } from './health.ts'
import { CONFIG, credentialsOf, passwordsOf, settingsOf } from './settings.ts'

export const VOLUME_PROGRAM = '/usr/local/lib/caravan/volumes'
const UNIT = 'caravan-volumes'
const PARTS = ['repository', 'task', 'take', 'restore', 'verbs']

/** Each host saves its own volumes with restic, in one repository for each. */
export const volumeBackups = defineRole(
  'backup',
  BackupVars,
  (input) => {
    const volumes = savedVolumesOf(input.host)
    if (volumes.length > 0) return saving(volumes, input)
    return [service(`${UNIT}.timer`, { enabled: false, running: false }), absent(CONFIG, { recursive: true })]
  },
  {
    secrets: { 'backup-secret-key': 'given', 'backup-encryption-key': 'key' },
    reads: [CrateVars, StorageVars],
    health: ({ host, vars }) => savedVolumesOf(host).flatMap(({ name }) => volumeHealth(VOLUME_PROGRAM, name, vars)),
    isOff: ({ vars }) => place(vars) === undefined,
  },
)

const saving = (volumes: readonly SavedVolume[], input: RoleInput<BackupVars>): readonly Resource[] => {
  const { vars } = input
  for (const volume of volumes) refuseImpossible(volume, input)
  const passwords = passwordsOf(volumes, input)
  const credentials = credentialsOf(input)
  const settings = settingsOf(volumes, input)
  const access = JSON.stringify([settings, passwords.reveal(), credentials?.reveal()])
  const fingerprint = createHash('sha256').update(access).digest('hex').slice(0, 16)
  const timer = file(`/etc/systemd/system/${UNIT}.timer`, {
    content: template(`backup/volumes/${UNIT}.timer.ejs`, { hours: hoursOf(vars.every) }),
  })
  return [
    ...volumes.map(canBeReplaced),
    ...packages(['restic', 'curl', 'jq'].map((name) => ({ name, minimal: true }))),
    directory('/usr/local/lib/caravan'),
    directory('/var/cache/caravan-volumes', { mode: '0700', purge: true }),
    directory(CONFIG, { mode: '0700' }),
    file(`${CONFIG}/settings.json`, { content: `${JSON.stringify(settings, undefined, 2)}\n`, mode: '0600' }),
    file(`${CONFIG}/passwords.json`, { content: passwords, mode: '0600' }),
    credentials
      ? file(`${CONFIG}/credentials`, { content: credentials, mode: '0600' })
      : absent(`${CONFIG}/credentials`),
    file(VOLUME_PROGRAM, { content: program(), mode: '0755', validate: 'bash -n "$1"' }),
    ...volumes.flatMap(({ name, path }) => [
      directory(`${path}.caravan`, { mode: '0700', purge: true }),
      // restic takes a second of CPU to open a repository, so this does not run every time
      command(`backups of the volume ${name} can be written`, {
        unless: `grep -qsx ${fingerprint} ${path}.caravan/tried || exit 1`,
        run: `${VOLUME_PROGRAM} try ${name}\necho ${fingerprint} >${path}.caravan/tried`,
        within: '1100s',
        after: [],
      }),
    ]),
    file(`/etc/systemd/system/${UNIT}.service`, {
      content: template(`backup/volumes/${UNIT}.service.ejs`, { program: VOLUME_PROGRAM }),
    }),
    timer,
    service(`${UNIT}.timer`, { enabled: true, running: true, restartOn: [timer], ownHealth: true }),
  ]
}

// the directive at the top of a part lets shellcheck read it alone
const program = (): string =>
  PARTS.map((part) => template(`backup/volumes/${part}.sh`).replace(/^# shellcheck .*\n/m, '')).join('')

const refuseImpossible = ({ name }: SavedVolume, { host, vars }: RoleInput<BackupVars>): void => {
  if (place(vars) === undefined)
    throw new CaravanError(`storage.volumes.${name} has backup, but this host has no location for backups`, {
      hint: 'set backup.s3 in the top-level vars: docs/day-2/backups.md',
    })
  if (name === varsOf(host, CrateVars).volume)
    throw new CaravanError(`storage.volumes.${name} has backup, but a copy of CrateDB's files cannot be restored`, {
      hint: "remove it: the cluster's backups have CrateDB's tables",
    })
}

const canBeReplaced = ({ name, path }: SavedVolume): Resource =>
  precondition(`a restore can replace the volume ${name}`, {
    check: `if [ -L ${path} ] || mountpoint -q ${path}; then echo '${path} is a link or a mount point'; exit 1; fi`,
    hint: 'move the data into a directory below it, and set that as path',
  })
