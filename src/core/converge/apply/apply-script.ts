import { describe, NOT_NEEDED, Unknown } from '../../declare/resource.ts'
import { FIRST_CHANGE } from '../../declare/stamps.ts'
import { hoistFunctions, hostFunctions } from '../../local/host-script.ts'
import { FLUSH } from '../../remote/flush.ts'
import { checkLease } from '../../remote/lease.ts'
import { heredoc, quote } from '../../remote/shell.ts'
import { stretching } from '../../remote/time-limits.ts'
import { pathUsers } from '../paths/path-users.ts'
import { isChange, type Planned } from '../plan/plan.ts'
import { prelude } from '../script/frames.ts'
import { recordSecret } from '../script/held-secrets.ts'
import { leftOut, mayHoldSecret } from '../script/left-out.ts'
import { REJECTED } from '../script/undos.ts'
import type { Around, Guarded } from '../undo/guarded.ts'

const sh = hostFunctions('converge/apply/apply.sh')

export type Fragment = Readonly<{ text: string; works: readonly Guarded[] }>

/** Staging directory for content that is too large for a script. */
export const UPLOADS = '/var/lib/caravan/upload'

/** Number of apply logs that a host keeps until it reboots. */
const LOGS = 20

/** The script holds the lock even when its controller dies. Output goes to a log on the host. */
export const applyScript = (
  nonce: string,
  run: string,
  fragments: readonly Fragment[],
  approved: readonly Planned[],
): string => {
  const { functions, bodies } = hoistFunctions([pathUsers(), ...fragments.map(({ text }) => text)])
  const [shared, ...texts] = bodies
  const start = [
    prelude(nonce),
    "trap '' PIPE HUP",
    'mkdir -p -m 0700 /run/caravan || exit 71',
    'uploads=',
    ...(fragments.some(hasChange) ? [hold(run), markFirstChange(fragments)] : []),
    `base=/run/caravan/${quote(run)} log=$base.log out=$base.output made=$base.made`,
    '(umask 077; : >>"$log"; : >"$out"; : >"$made")',
    finishing(fragments.some(hasChange)),
    sh.define('has_only_line'),
    functions,
    shared,
    ...new Set(fragments.flatMap(({ works }) => works.flatMap(sharedLinesOf))),
    approvedCheck(approved),
    // the files of an earlier undo may hold the former secret
    ...(fragments.some(({ works }) => works.some(writesSecret)) ? [`rm -rf -- ${quote(REJECTED)}`] : []),
  ].join('\n')
  const steps = fragments.map(({ works }, index) =>
    [
      ...lockFor(fragments, index, run),
      ...memoFor(fragments, index),
      framed(index, texts[index] as string, works, run),
    ].join('\n'),
  )
  return inBlocks([start, ...steps, 'finish'])
}

const BLOCK_LENGTH = 500_000

/**
 * A shell holds all that it has parsed, and the time of each fork grows with that. So the shell that has received the whole
 * script passes it to a new one, which parses one block at a time.
 */
const inBlocks = (steps: readonly string[]): string => {
  const blocks = ['']
  for (const step of steps) {
    if ((blocks.at(-1) as string).length > BLOCK_LENGTH) blocks.push('')
    blocks[blocks.length - 1] += `${step}\n`
  }
  const text = blocks.map((block) => `{\n${block}} </dev/null`).join('\n')
  return `exec sh -s ${heredoc(stretching() + text)}`
}

const sharedLinesOf = ({ resource: { type, want } }: Planned) => type.batches?.shared?.(want) ?? []

const writesSecret = (work: Planned): boolean =>
  isChange(work) && work.resource.type.sensitive?.(work.resource.want) === true

/** Whether `--show-scripts` prints the check of its approved state. */
export const isShown = ({ resource }: Planned): boolean => !mayHoldSecret(resource)

/** The fragment as `--show-scripts` prints it. */
export const shownFragment = (fragment: Fragment): Fragment => {
  const resources = fragment.works.map(({ resource }) => resource)
  if (!resources.some(mayHoldSecret)) return fragment
  return {
    text: leftOut(resources),
    works: fragment.works.map(({ around: _, ...work }) => work),
  }
}

/** Exit status for a resource that changed after the plan was approved. */
export const CHANGED_SINCE = 213

/** The status of a frame whose resource was checked again, and needed no change. */
export const UNCHANGED = 214

/** Before the first change, checks that resources are still in the approved state. Else it prints the position of one. */
const approvedCheck = (works: readonly Planned[]): string => {
  const checks = works.flatMap(({ resource: { type, id }, kind, have }, position) =>
    kind !== 'firm' || type.guards?.stillIs === undefined || Unknown.is(have)
      ? []
      : `{ ${type.guards.stillIs(id, have)}\n} >/dev/null 2>&1 || { echo ${position}; exit 1; }`,
  )
  if (checks.length === 0) return ''
  return `still() {\n${checks.join('\n')}\n}
position=$(still </dev/null 9>&-) || { frame 0 output; echo "$position"; frame 0 end ${CHANGED_SINCE}; finish; }`
}

const hasChange = ({ works }: Fragment): boolean => works.some(isChange)

const hold = (run: string): string =>
  `exec 9>>/run/caravan/lock\nflock -w 600 9 || exit 75\n${checkLease(run)}\nuploads=${UPLOADS}`

/** The exit status of a script that needs the mark of the first change, and cannot write it. */
export const NOT_MARKED = 73

/** A full disk must not stop the change that would free it, unless a command would then miss that change. */
const markFirstChange = (fragments: readonly Fragment[]): string => {
  const resources = fragments.flatMap(({ works }) => works.map(({ resource }) => resource))
  const isNeeded = resources.some(({ type, want }) => type.restarts?.needsFirstChange?.(want))
  const mark = `[ -e ${FIRST_CHANGE} ] || install -D -m 644 /dev/null ${FIRST_CHANGE}`
  return isNeeded ? `${mark} || exit ${NOT_MARKED}` : `${mark} 2>/dev/null`
}

/** A wait releases the lock, since a deployment may take an hour. The next change takes it again. */
const lockFor = (fragments: readonly Fragment[], index: number, run: string): readonly string[] => {
  const [before, current] = [fragments[index - 1], fragments[index]].map(
    (fragment) => fragment !== undefined && hasChange(fragment),
  )
  if (current && index > 0 && !before) return [hold(run)]
  if (current || !(before || index === 0) || !fragments.some(hasChange)) return []
  const isLast = !fragments.slice(index).some(hasChange)
  return [`${isLast ? 'rm -rf $uploads; ' : ''}uploads=; exec 9>&-`]
}

/** Starts or ends a row of fragments whose types have `sharesMemo`. */
const memoFor = (fragments: readonly Fragment[], index: number): readonly string[] => {
  const shares = (fragment?: Fragment) => fragment?.works[0]?.resource.type.batches?.sharesMemo === true
  if (shares(fragments[index]) === shares(fragments[index - 1])) return []
  return [shares(fragments[index]) ? `caravan_memo=$base.memo.$$.${index}` : 'caravan_memo=']
}

/** The exit status of a script whose changes did not reach the disk. */
export const NOT_FLUSHED = 74

/** Logs each change to the host's journal, removes temporary files and old logs, and flushes all changes at once. */
const finishing = (flushes: boolean): string => `finish() {
  [ ! -s "$made" ] || logger -t caravan --file "$made"
  rm -rf "$out" "$made" "$base".memo.* $uploads
  ls -t /run/caravan/*.log | tail -n +${LOGS + 1} | while IFS= read -r old; do rm -f "$old"; done
  ${flushes ? `${FLUSH} || exit ${NOT_FLUSHED}` : ''}
  exit 0
}`

const around = (part: keyof Around, works: readonly Guarded[]): readonly string[] =>
  works.flatMap((work) => work.around?.[part] ?? [])

const framed = (index: number, text: string, works: readonly Guarded[], run: string): string =>
  [
    `frame ${index} begin`,
    ...around('before', works),
    // POSIX sh ignores `set -e` in a subshell whose status is tested, so read the status from $?.
    `(\ntrap - PIPE HUP\nset -e\n${works.map(({ resource }) => recordSecret(resource)).join('')}${text}\n) </dev/null >"$out" 2>&1 9>&-`,
    'status=$?',
    ...around('after', works),
    `{ printf '%s\\n' ${quote(`== ${works.map(nameOf).join(', ')}`)}; [ ! -s "$out" ] || tail -c 262144 "$out"; } >>"$log"`,
    `if [ $status != 0 ]; then frame ${index} output; tail -c 4000 "$out"; frame ${index} end $((status == ${UNCHANGED} ? 1 : status))`,
    ...around('failed', works),
    'finish; fi',
    ...(works[0]?.isRecheck
      ? [
          `if has_only_line "$out" ${quote(NOT_NEEDED)}; then frame ${index} end ${UNCHANGED}; else`,
          ...made(index, works, run),
          'fi',
        ]
      : made(index, works, run)),
  ].join('\n')

const made = (index: number, works: readonly Planned[], run: string): readonly string[] => [
  ...works
    .filter(isChange)
    .map((work) => `printf '%s\\n' ${quote(`${run}: changed ${work.role} › ${nameOf(work)}`)} >>"$made"`),
  `frame ${index} end 0`,
]

// A single line, for the journal and the log.
const nameOf = ({ resource }: Planned): string => describe(resource).replaceAll(/[\n\r]/g, ' ')
