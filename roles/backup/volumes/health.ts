import type { HealthCheck } from '../../../core/index.ts'
import type { BackupVars } from '../vars.ts'

/** The output of the program's `state`. `age`: seconds since the newest backup, or since the volume was last seen empty. */
type State = Readonly<{
  backups: readonly Readonly<{ name: string }>[]
  age: number
  awaitsRestore: boolean
  isRestoring: boolean
  failure: string
}>

/** Two checks, because their remedies differ. */
export const volumeHealth = (program: string, volume: string, { every }: BackupVars): readonly HealthCheck[] => {
  const hours = 2 * Number.parseInt(every, 10)
  const common = {
    ask: `${program} state ${volume}`,
    within: 70,
    problem: (answer: string) => `the volume ${volume}: ${answer}`,
    standsAlone: true,
  }
  return [
    {
      ...common,
      name: `data of the volume ${volume}`,
      // the other check reports an unreadable location
      read: (text) => (text.startsWith('{') ? missingRestore(JSON.parse(text)) : '') || 'none',
      expect: 'no pending restore',
      remedy: ['restore', '--volume', volume, '--limit', 'HOSTS'],
      judge: (answer) => answer === 'none',
    },
    {
      ...common,
      name: `backup of the volume ${volume}`,
      read: (text) => (text.startsWith('{') ? missingBackup(JSON.parse(text), hours) : text),
      expect: `no failure, and at most ${hours} h old`,
      remedy: ['backup', 'now', '--volume', volume, '--limit', 'HOSTS'],
      judge: (answer, status) => status === 0 && answer === '',
    },
  ]
}

const missingRestore = ({ isRestoring, awaitsRestore }: State): string => {
  if (isRestoring) return 'a restore has not ended'
  return awaitsRestore ? 'it is new, and lacks the data of its backups' : ''
}

const missingBackup = (state: State, hours: number): string => {
  const { failure, age, backups } = state
  if (missingRestore(state) !== '') return ''
  if (failure !== '') return `its last backup failed: ${failure}`
  // a clock that was ahead would hide that newer backups are missing
  if (age < -600) return `its backup ${backups.at(-1)?.name} has a date in the future`
  return age > hours * 3600 ? `it has had no backup for ${Math.floor(age / 3600)} h` : ''
}
