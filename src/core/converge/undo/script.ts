/** The scripts that keep the journal on a host. undo.sh describes its records. */
import { describe, NOT_NEEDED } from '../../declare/resource.ts'
import { hoistFunctions, hostFunctions, sequence } from '../../local/host-script.ts'
import { stretched } from '../../local/slow.ts'
import { leaseSeconds } from '../../remote/lease.ts'
import { quote, words } from '../../remote/shell.ts'
import { stretching } from '../../remote/time-limits.ts'
import type { NotedChange, NotedProgram, RunInput } from '../host-run.ts'
import type { Entry } from '../observe/compile.ts'
import { pathUsers } from '../paths/path-users.ts'
import { ENVIRONMENT } from '../script/frames.ts'
import { PASSED, REJECTED, UNDONE, UNDOS } from '../script/undos.ts'
import { pathsToSave } from './effects.ts'
import type { Around } from './guarded.ts'
import { keyOf, keyOfChange, keyOfWait, prefixOf } from './keys.ts'

const sh = hostFunctions('converge/undo/guard.sh')

const directoryOf = (run: string): string => `${UNDOS}/${run}`

export const rejectedOf = (run: string): string => `${REJECTED}/${run}`

export const quietly = (script: string): string => `(set -e; umask 077\n${script}\n) </dev/null >/dev/null 2>&1 9>&-`

/** The reason holds until the point moves past the record `name`. */
export const refusing = (run: string, name: string, reason: string): string =>
  `${words(['refuse_undo', directoryOf(run), name, reason])} 2>/dev/null`

/** A copy that fails, as on a full disk, stops only the undo. */
const orRefusing = (run: string, name: string, { resource }: Entry, script: string): string =>
  `${quietly(script)}\n[ $? = 0 ] || ${refusing(run, name, `${describe(resource)} could not be saved`)}`

/** A script of its own for the host. */
export const whole = (...lines: readonly string[]): string =>
  [ENVIRONMENT, "trap '' PIPE HUP", 'mkdir -p -m 0700 /run/caravan', sequence(...lines)].join('\n')

const guardOf = ({ id, inventory }: RunInput): string =>
  whole(stretching(), sh.call('guard_change', directoryOf(id), stretched(leaseSeconds(inventory.hosts.length))))

/** The lines before the first work of a script. The change is unconfirmed from here on. */
export const opening = (
  role: string,
  { passed, goesBackAlone }: Readonly<{ passed: readonly string[]; goesBackAlone: boolean }>,
  input: RunInput,
): string => {
  const undo = directoryOf(input.id)
  const open = words(['open_undo', undo, keyOf(role), rejectedOf(input.id), UNDONE, ...passed])
  return sequence(
    sh.define('open_undo', 'arm_guard', 'disarm_guard', 'refuse_undo', 'save_input', 'note_input'),
    sh.define('note_if_new', 'note_program', 'note_start', 'undo_once'),
    quietly(`${open}\n${words(goesBackAlone ? ['arm_guard', undo, guardOf(input)] : ['disarm_guard', undo])}`),
  )
}

export const undoing = (run: string): string => `undo_once ${quote(directoryOf(run))}`

export const optOutOf = ({ resource }: Entry): string => `${describe(resource)} has undo: false`

export const changedToo = ({ resource }: Entry): string => `${describe(resource)} has changed too`

/**
 * Stores the scripts of a program, and its present state. Most of their text is the same for all programs, so an apply
 * script has that once. `variables` has the name of each such text that it has set so far, and gets the new ones.
 */
export const notingProgram = (run: string, program: NotedProgram, variables: Map<string, string>): string => {
  const { name, entry, scripts } = program
  if (scripts === undefined) return refusing(run, name, optOutOf(entry))
  const assignments: string[] = []
  const wordOf = (script: string): string => {
    const { functions, bodies } = hoistFunctions([pathUsers(), script])
    const head = `${stretching()}\n${functions}`
    if (!variables.has(head)) {
      variables.set(head, `caravan_head_${variables.size}`)
      assignments.push(`${variables.get(head)}=${quote(head)}`)
    }
    return `"$${variables.get(head)}"${quote(bodies.join('\n'))}`
  }
  const { save, refusal, withdraw, recover, release } = scripts
  const stored = [save, refusal, withdraw, recover, release].map((one) => (one === undefined ? ':' : wordOf(one)))
  const noting = `note_program ${quote(`${directoryOf(run)}/${name}.d`)} ${stored.join(' ')}`
  return [...assignments, orRefusing(run, name, entry, noting)].join('\n')
}

export const notingStart = (run: string, { name, scripts }: NotedProgram): string =>
  `${words(['note_start', `${directoryOf(run)}/${name}.d`, scripts?.begin ?? ':'])} 2>/dev/null`

/** Whether the change shares its copy with the one before it, and with the one after it. */
type Shares = Readonly<Record<'before' | 'after', boolean>>

const saving = (run: string, { name, work }: NotedChange, shares: Shares): Omit<Around, 'failed'> => {
  const record = `${directoryOf(run)}/${name}`
  const paths = (pathsToSave(work) ?? []).map((written) => ({ ...written, copy: `${record}.${keyOf(written.path)}` }))
  // a new path needs no subshell
  const unlessNew = (ifNew: readonly string[], otherwise: readonly string[]) =>
    `${words(ifNew)} 2>/dev/null || { ${orRefusing(run, name, work, words(otherwise))}; }`
  const saves = paths.map(({ copy, path, follows = false, keepsContent = false }) =>
    unlessNew(['save_if_new', copy, path], ['save_input', copy, path, `${follows}`, `${keepsContent}`]),
  )
  const notes = paths.map(({ copy }) => unlessNew(['note_if_new', copy], ['note_input', copy]))
  const key = `echo ${keyOfChange(work)} 2>/dev/null >>${quote(`${record}.key`)}`
  return {
    before: [...(shares.before ? [] : saves), key].join('\n'),
    after: shares.after ? '' : notes.join('\n'),
  }
}

/** Saves the paths of a change of files. Any other change is noted as a reason against the undo. */
export const notingChange = (run: string, change: NotedChange, shares: Shares): Omit<Around, 'failed'> => {
  if (change.effect === 'files') return saving(run, change, shares)
  const record = quote(`${directoryOf(run)}/${change.name}.refused`)
  const after = change.work.isRecheck ? `! has_only_line "$out" ${quote(NOT_NEEDED)} || rm -f ${record}` : ''
  // before the change, because the power may fail during it
  return { before: refusing(run, change.name, changedToo(change.work)), after }
}

/** Follows the fragment of a wait. A host that an earlier release has set up has no record of one that `hasPassed`. */
export const notingPass = (run: string, wait: Entry, hasPassed: boolean): string => {
  const noting = quietly(
    sh.call('note_pass', PASSED, prefixOf(wait), keyOfWait(wait), hasPassed ? '' : directoryOf(run)),
  )
  return hasPassed ? noting : `[ $status != 0 ] || ${noting}`
}

/** Prints the result of an undo that an apply script has made, or nothing. */
export const reporting = (run: string): string => whole(sh.call('report_undo', directoryOf(run)))

export const undoingNow = (run: string): string =>
  whole(sh.call('undo_once', directoryOf(run)), sh.call('report_undo', directoryOf(run)))

/** Prints `confirmed`, unless the host has gone back. `names`: the records that go. Default: all, which ends the change. */
export const confirming = (run: string, names?: readonly string[]): string =>
  whole(names ? sh.call('confirm_records', directoryOf(run), ...names) : sh.call('confirm_undo', directoryOf(run)))

export const confirmingLeft = (runs: readonly string[]): string =>
  whole(...runs.map((run) => sh.call('drop_left_undo', directoryOf(run))))

/** Prints the result of a refused undo. `keys`: further checks that the next run requires. */
export const keepingUnconfirmed = (run: string, reason: string, keys: readonly string[] = []): string =>
  whole(sh.call('keep_unconfirmed', directoryOf(run), reason, ...keys))

/** A change has passed, so the last rejected one is of no more interest. */
export const FORGETTING_REJECTED = words(['rm', '-rf', '--', REJECTED, UNDONE])

export const finishing = (): string => whole(sh.call('finish_undos', UNDOS))

export const restarting = (scripts: readonly string[]): string =>
  whole(stretching(), ...scripts.map((script) => `(set -e\n${script}\n) </dev/null >/dev/null 2>&1`))
