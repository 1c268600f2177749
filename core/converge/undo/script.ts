/** The scripts that keep the journal on a host. undo.sh describes its records. */
import { describe, NOT_NEEDED } from '../../declare/resource.ts'
import { hostFunctions, sequence } from '../../local/host-script.ts'
import { quote, words } from '../../remote/shell.ts'
import { stretching } from '../../remote/time-limits.ts'
import { type Secret, secretsIn } from '../../secrets/secret.ts'
import type { NotedChange, NotedProgram } from '../host-run.ts'
import type { Entry } from '../observe/compile.ts'
import { pathUsers } from '../paths/path-users.ts'
import { ENVIRONMENT } from '../script/frames.ts'
import { PASSED, REJECTED, UNDONE, UNDOS } from '../script/undos.ts'
import { pathsToSave } from './effects.ts'
import type { Around } from './guarded.ts'
import { keyOf, keyOfChange, keyOfWait, prefixOf } from './keys.ts'

const sh = hostFunctions('converge/undo/undo.sh')

export const directoryOf = (run: string): string => `${UNDOS}/${run}`

export const rejectedOf = (run: string): string => `${REJECTED}/${run}`

const quietly = (script: string): string => `(set -e; umask 077\n${script}\n) </dev/null >/dev/null 2>&1 9>&-`

/** The reason holds until the point moves past the record `name`. */
export const refusing = (run: string, name: string, reason: string): string =>
  `${words(['refuse_undo', directoryOf(run), name, reason])} 2>/dev/null`

/** A copy that fails, as on a full disk, stops only the undo. */
const orRefusing = (run: string, name: string, { resource }: Entry, script: string): string =>
  `${quietly(script)}\n[ $? = 0 ] || ${refusing(run, name, `${describe(resource)} could not be saved`)}`

/** The lines before the first work of a script. */
export const opening = (run: string, role: string): string =>
  sequence(
    sh.define(
      'open_undo',
      'refuse_undo',
      'save_input',
      'note_input',
      'has_new_secret',
      'note_program',
      'note_start',
      'undo_once',
    ),
    quietly(words(['open_undo', directoryOf(run), keyOf(role), rejectedOf(run), UNDONE])),
  )

export const undoing = (run: string): string => `undo_once ${quote(directoryOf(run))}`

export const optOutOf = ({ resource }: Entry): string => `${describe(resource)} has undo: false`

export const changedToo = ({ resource }: Entry): string => `${describe(resource)} has changed too`

/** Stores the scripts of a program, and its present state. */
export const notingProgram = (run: string, { name, entry, scripts }: NotedProgram): string => {
  if (scripts === undefined) return refusing(run, name, optOutOf(entry))
  const stored = (['save', 'refusal', 'withdraw', 'recover', 'release'] as const).map((part) =>
    scripts[part] === undefined ? ':' : [stretching(), pathUsers(), scripts[part]].join('\n'),
  )
  return orRefusing(run, name, entry, words(['note_program', `${directoryOf(run)}/${name}.d`, ...stored]))
}

export const notingStart = (run: string, { name, scripts }: NotedProgram): string =>
  `${words(['note_start', `${directoryOf(run)}/${name}.d`, scripts?.begin ?? ':'])} 2>/dev/null`

/** The secrets themselves and their hashes, but not the templates that hold them. */
const valuesIn = (secret: Secret): readonly string[] => {
  const text = Buffer.from(secret.revealBytes()).toString().trim()
  const isValue = secret.parts.length === 0 || secret.name.startsWith('hash of ')
  return [...(isValue ? [text] : []), ...secret.parts.flatMap(valuesIn)]
}

/** A template may escape a secret, but keeps its runs of letters and digits. */
const wordsOf = (value: string): readonly string[] => [
  ...(value.match(/[^\0\n]+/g) ?? []),
  ...(value.match(/\w{4,}/g) ?? []),
]

const saving = (run: string, { name, work }: NotedChange): Omit<Around, 'failed'> => {
  const record = `${directoryOf(run)}/${name}`
  const paths = (pathsToSave(work) ?? []).map((written) => ({ ...written, copy: `${record}.${keyOf(written.path)}` }))
  const secrets = secretsIn(work.resource.want).flatMap(valuesIn).flatMap(wordsOf).join('\n')
  const saves = paths.map(({ copy, path, follows = false, keepsContent = false }) =>
    words(['save_input', copy, path, `${follows}`, `${keepsContent}`]),
  )
  const rotated = refusing(run, name, `${describe(work.resource)} has a new secret`)
  const notes = paths.flatMap(({ copy }) => [
    words(['note_input', copy]),
    ...(secrets === '' ? [] : [`if ${words(['has_new_secret', copy, secrets])}; then ${rotated}; fi`]),
  ])
  return {
    before: orRefusing(run, name, work, [...saves, `echo ${keyOfChange(work)} >${quote(`${record}.key`)}`].join('\n')),
    after: orRefusing(run, name, work, [':', ...notes].join('\n')),
  }
}

/** Saves the paths of a change of files. Any other change is noted as a reason against the undo. */
export const notingChange = (run: string, change: NotedChange): Omit<Around, 'failed'> => {
  if (change.effect === 'files') return saving(run, change)
  const refusal = refusing(run, change.name, changedToo(change.work))
  return { before: '', after: `[ "$(cat "$out")" = ${quote(NOT_NEEDED)} ] || ${refusal}` }
}

/** Follows the fragment of a wait. A host that an earlier release has set up has no record of one that `hasPassed`. */
export const notingPass = (run: string, wait: Entry, hasPassed: boolean): string => {
  const noting = quietly(
    sh.call('note_pass', PASSED, prefixOf(wait), keyOfWait(wait), hasPassed ? '' : directoryOf(run)),
  )
  return hasPassed ? noting : `[ $status != 0 ] || ${noting}`
}

const whole = (...lines: readonly string[]): string =>
  [ENVIRONMENT, "trap '' PIPE HUP", 'mkdir -p -m 0700 /run/caravan', sequence(...lines)].join('\n')

/** Prints the result of an undo that an apply script has made, or nothing. */
export const reporting = (run: string): string => whole(sh.call('report_undo', directoryOf(run)))

export const undoingNow = (run: string): string =>
  whole(sh.call('undo_once', directoryOf(run)), sh.call('report_undo', directoryOf(run)))

export const droppingRecords = (run: string, names: readonly string[]): string =>
  whole(sh.call('drop_records', directoryOf(run), ...names))

export const droppingUndo = (run: string): string => whole(sh.call('drop_undo', directoryOf(run)))

export const droppingLeftUndos = (runs: readonly string[]): string =>
  whole(...runs.map((run) => sh.call('drop_left_undo', directoryOf(run))))

/** A change has passed, so the last rejected one is of no more interest. */
export const FORGETTING_REJECTED = words(['rm', '-rf', '--', REJECTED, UNDONE])

export const finishing = (): string => whole(sh.call('finish_undos', UNDOS))

export const restarting = (scripts: readonly string[]): string =>
  whole(stretching(), ...scripts.map((script) => `(set -e\n${script}\n) </dev/null >/dev/null 2>&1`))
