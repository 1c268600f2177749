import { aligned, count } from '../../core/text/layout.ts'
import { safeLine } from '../../core/text/safe.ts'
import { UNKNOWN_AT_FIRST } from './modules/inquiries.ts'
import { CHOSEN } from './read/fact-parts.ts'
import { shown, textsOf } from './read/yaml.ts'
import type { Draft, Outcome } from './write/draft.ts'

/** The part of `--json` for a role or playbook. Includes and blocks count as tasks only if they need an edit. */
export const summaryOf = ({ name, isRole, outcomes }: Draft) => {
  const all = [...outcomes.values()]
  const needsOf = (isForDebian: boolean) =>
    all.flatMap(({ at, need, ...outcome }) =>
      need !== undefined && outcome.isForDebian === isForDebian ? { at, reason: need } : [],
    )
  return {
    name,
    kind: isRole ? 'role' : 'playbook',
    tasks: all.filter(({ isForDebian }) => isForDebian).length,
    needs: needsOf(true),
    needsElsewhere: needsOf(false),
    recurring: all.flatMap(({ at, recurs, need }) => (recurs && need === undefined ? at : [])),
    notes: all.flatMap(({ at, notes }) => notes.map((note) => ({ at, note }))),
  }
}

type Summary = ReturnType<typeof summaryOf>

/** A playbook with all roles that it reaches. */
export const playbookOf = (draft: Draft) => {
  const reached = new Set([draft])
  for (const { imports } of reached) for (const role of imports.keys()) reached.add(role)
  const summaries = [...reached].map(summaryOf)
  return {
    ...summaryOf(draft),
    tasks: summaries.reduce((sum, { tasks }) => sum + tasks, 0),
    needs: summaries.flatMap(({ needs }) => needs),
    recurring: summaries.flatMap(({ recurring }) => recurring),
    needsRoot: draft.needsRoot,
  }
}

export type Playbook = ReturnType<typeof playbookOf>

type Row = Pick<Summary, 'name' | 'tasks' | 'needs' | 'recurring'> & Partial<Summary & Playbook>

const verdictOf = ({ tasks, needs, recurring }: Row): string => {
  if (needs.length > tasks) return 'cannot be read'
  const verdict =
    needs.length === 0 ? `whole, ${count(tasks, 'task')}` : `${needs.length} of ${count(tasks, 'task')} to edit`
  return recurring.length === 0 ? verdict : `${verdict}, ${recurring.length} recurring`
}

const detailsOf = ({ needs, needsElsewhere = [], needsRoot = [], notes = [], recurring }: Row, verbose: boolean) => [
  ...needs.map(({ at, reason }) => `    ${at}: ${reason}`),
  ...needsRoot.map(
    (at) => `    ${at}: it lacks become, so its play is a hole unless the login is root or become is on, as with -b`,
  ),
  ...needsElsewhere.map(({ at, reason }) => `    ${at}: not on Debian 12 or 13: ${reason}`),
  ...(verbose ? recurring : []).map((at) => `    ${at}: recurring`),
  ...(verbose ? notes : []).map(({ at, note }) => `    ${at}: note: ${note}`),
]

const wholeOf = (rows: readonly Row[], kind: string): readonly string[] =>
  rows.length === 0 ? [] : [`${rows.filter(({ needs }) => needs.length === 0).length} of ${count(rows.length, kind)}`]

const totalsOf = (playbooks: readonly Row[], roles: readonly Row[], drafts: readonly Draft[]): readonly string[] => {
  // several playbooks may reach a task, and one that needs an edit wins
  const all = drafts.flatMap(({ outcomes }) => [...outcomes.values()])
  const countOf = (test: (outcome: Outcome) => boolean) =>
    new Set(all.filter((own) => own.isForDebian && test(own)).map(({ at }) => at)).size
  const tasks = countOf(() => true)
  const done = tasks - countOf(({ need }) => need !== undefined)
  const recurring = new Set([...playbooks, ...roles].flatMap((row) => row.recurring)).size
  return [
    `Whole: ${[...wholeOf(playbooks, 'playbook'), ...wholeOf(roles, 'role')].join(', ')}.`,
    `Without an edit: ${done} of ${count(tasks, 'task')} for Debian${tasks === 0 ? '' : ` (${Math.floor((100 * done) / tasks)} %)`}.`,
    ...(recurring === 0
      ? []
      : [
          `Recurring: ${count(recurring, 'task')} in every run, as under Ansible. To guard one, replace vars.everyRun() with vars.shell() and its unless or on.`,
        ]),
  ]
}

const MOST_NOTES = 12

/** Each note once, the most frequent first. */
const notesOf = (drafts: readonly Draft[], verbose: boolean): readonly string[] => {
  const all = drafts.flatMap(({ outcomes }) => [...outcomes.values()])
  const byNote = Map.groupBy(
    all.flatMap(({ at, notes }) => notes.map((note) => ({ at, note }))),
    ({ note }) => note,
  )
  const counted = [...byNote].map(([note, own]) => ({ note, tasks: new Set(own.map(({ at }) => at)).size }))
  if (counted.length === 0 || verbose) return []
  const first = counted.toSorted((one, other) => other.tasks - one.tasks).slice(0, MOST_NOTES)
  return [
    '',
    ...aligned(first.map(({ note, tasks }) => [count(tasks, 'task'), note])),
    `--verbose shows the places of ${first.length < counted.length ? 'these and further' : 'these'} notes.`,
  ]
}

const unionOf = (sets: readonly ReadonlySet<string>[]): readonly string[] =>
  [...new Set(sets.flatMap((set) => [...set]))].sort()

const BY_SU = /^[^#\n]*\bbecome_method: *["']?(ansible\.builtin\.)?su\b/m

const firstPlanOf = (drafts: readonly Draft[]): readonly string[] => {
  const all = drafts.flatMap(({ outcomes }) => [...outcomes.values()])
  const [first, ...others] = new Set(all.filter(({ notes }) => notes.includes(UNKNOWN_AT_FIRST)).map(({ at }) => at))
  if (first === undefined) return []
  const more = others.length === 0 ? '' : ` and at ${count(others.length, 'other command')}`
  return [
    `First plan: it ends a role at ${first}${more}, and --check exits 2, until a run has kept the output. If a command only reads, replace vars.run() with vars.ask().`,
  ]
}

/** Source: sudoers(5), login.defs(5), pam_umask(8) */
const UMASK = /\bDefaults\b.*\bumask\b|\bUMASK\b|\bpam_umask\b/

const REMOTE_USER = /^[ -]*remote_user:/m

/** The settings in which a host, or the way to it, differs from Ansible's. */
const settingsOf = (drafts: readonly Draft[]): readonly string[] => {
  const { refusals = [], logsInAsRoot } = drafts[0]?.known ?? {}
  const about = (pattern: RegExp, line: (names: string) => string): readonly string[] => {
    const names = new Set(drafts.filter(({ text }) => pattern.test(text)).map(({ name }) => name))
    return names.size === 0 ? [] : [line([...names].join(', '))]
  }
  const su = (names: string) =>
    `Login: become_method: su is left out in ${names}. Unless the login is root, it needs sudo, which gets its become password.`
  return [
    ...refusals.map((refusal) => `Login: ${refusal}.`),
    ...(logsInAsRoot ? [] : about(BY_SU, su)),
    ...about(REMOTE_USER, (names) => `Login: remote_user is left out in ${names}. Set ansible_user, or give -u.`),
    ...about(
      UMASK,
      (names) =>
        `Modes: ${names} may set the umask of logins, which Ansible follows. Caravan has 022, so give each private file a mode.`,
    ),
    ...about(
      CHOSEN,
      (names) =>
        `Facts: a var chooses a fact in ${names}. A plan stops if the host lacks it, also with default, as for an interface without an IPv4 address.`,
    ),
  ]
}

/** The obstacles that belong to no task. */
const obstaclesOf = (drafts: readonly Draft[]): readonly string[] => {
  const keys = unionOf(drafts.map(({ shownKeys }) => shownKeys))
  const { roles = [], tags = [] } = Object.groupBy(unionOf(drafts.map(({ partialTags }) => partialTags)), (tag) =>
    drafts.some(({ isRole, name }) => isRole && name === tag) ? 'roles' : 'tags',
  )
  const { locked = [], values } = drafts[0]?.known ?? {}
  const all = [...new Set([...(values?.get('caravan_shown_keys') ?? []).flatMap(textsOf), ...keys])]
  return [
    keys.length > 0 &&
      `Vaults: if plans may show these keys, set this in a plain file of group_vars/all: caravan_shown_keys: [${all.join(', ')}]`,
    locked.length > 0 &&
      `Not opened: ${locked.map(shown).join(', ')}. A plan stops if it would show their text. To check that, set ANSIBLE_VAULT_PASSWORD_FILE.`,
    tags.length > 0 && `Tags: --tags selects whole roles, so it does not take ${tags.join(', ')}.`,
    roles.length > 0 &&
      `Tags: --tags and --skip-tags miss single tasks of other roles that have the tag ${roles.join(', ')}. Name these roles too.`,
  ].filter((line) => line !== false)
}

/** `drafts`: all that these rows cover. The details of a role are not repeated under its playbooks. */
export const reportOf = (
  playbooks: readonly Playbook[],
  roles: readonly Summary[],
  drafts: readonly Draft[],
  verbose: boolean,
): string => {
  const sorted = (rows: readonly Row[]) => rows.toSorted((first, second) => first.needs.length - second.needs.length)
  const rows = [...sorted(playbooks), ...sorted(roles)]
  const titles = aligned(rows.map((row) => [row.kind === 'role' ? row.name : `${row.name} (playbook)`, verdictOf(row)]))
  const ofRoles = new Set(roles.flatMap((role) => detailsOf(role, verbose)))
  const ownDetails = (row: Row) => detailsOf(row, verbose).filter((line) => row.kind === 'role' || !ofRoles.has(line))
  return [
    ...rows.flatMap((row, index) => [titles[index] ?? '', ...ownDetails(row)]),
    ...notesOf(drafts, verbose),
    '',
    ...totalsOf(playbooks, roles, drafts),
    ...firstPlanOf(drafts),
    ...settingsOf(drafts),
    ...obstaclesOf(drafts),
  ]
    .map((line) => `${safeLine(line)}\n`)
    .join('')
}
