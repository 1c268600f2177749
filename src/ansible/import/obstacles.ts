/** The lines at the end of the report: obstacles that belong to no single task. */
import { count } from '../../core/text/layout.ts'
import { UNKNOWN_AT_FIRST } from './modules/inquiries.ts'
import { MAY_REMOVE, REPLACES } from './modules/packages.ts'
import { CHOSEN } from './read/fact-parts.ts'
import { shown, textsOf } from './read/yaml.ts'
import type { Draft } from './write/draft.ts'
import { CLOSES_FILE } from './write/shown-secrets.ts'

const unionOf = (sets: readonly ReadonlySet<string>[]): readonly string[] =>
  [...new Set(sets.flatMap((set) => [...set]))].sort()

const MOST_LISTED = 8

const listed = (names: readonly string[], kind: string): string =>
  names.slice(0, MOST_LISTED).join(', ') +
  (names.length > MOST_LISTED ? ` and ${count(names.length - MOST_LISTED, kind)}` : '')

/** The places of the tasks that have one of these notes, in the order of the notes. Without any, it is ''. */
const placesOf = (drafts: readonly Draft[], own: readonly string[]): string => {
  const all = drafts.flatMap(({ outcomes }) => [...outcomes.values()])
  const places = own.flatMap((note) => all.filter(({ notes }) => notes.includes(note)).map(({ at }) => at))
  return listed([...new Set(places)], 'other task')
}

const mentions = ({ text, importedTexts }: Draft, pattern: RegExp): boolean =>
  [text, ...importedTexts].some((own) => pattern.test(own))

const stopsOf = (drafts: readonly Draft[]): readonly string[] => {
  const unknown = placesOf(drafts, [UNKNOWN_AT_FIRST])
  const removing = placesOf(drafts, [REPLACES, MAY_REMOVE])
  const hasPackages = drafts.some((draft) => mentions(draft, /^[ -]*(ansible\.builtin\.)?(apt|package):/m))
  return [
    unknown !== '' &&
      `First plan: it ends a role at ${unknown}, and --check exits 2, until a run has kept the output. Later plans assume that output, which the run's own changes may outdate. If a command only reads, replace vars.run(NAME, SCRIPT) with vars.ask(SCRIPT).`,
    (removing !== '' || hasPackages) &&
      `Packages: apt may remove another package for any task, ${removing && `most likely at ${removing}, `}as chrony does with systemd-timesyncd. The run then stops there. Declare those that it names first, with packages.absent(). Tasks in a row share one transaction, so their packages must not conflict.`,
  ].filter((line) => line !== false)
}

/** A line about the roles and playbooks whose text has the pattern. */
type Sign = Readonly<{ pattern: RegExp; when?: (draft: Draft) => boolean; line: (names: string) => string }>

const usesSudo = ({ known }: Draft): boolean => !known.logsInAsRoot

const SIGNS: readonly Sign[] = [
  {
    pattern: /^[^#\n]*\bbecome_method: *["']?(ansible\.builtin\.)?su\b/m,
    when: usesSudo,
    line: (names) =>
      `Login: become_method: su is left out in ${names}. Unless the login is root, it needs sudo, which gets its become password.`,
  },
  {
    pattern: /\bDefaults\b.*(?<!!)\brequiretty\b/,
    when: usesSudo,
    line: (names) =>
      `Login: ${names} may set requiretty, with which Caravan cannot use sudo. Add Defaults:USER !requiretty for its login.`,
  },
  {
    pattern: /^[ -]*remote_user:/m,
    line: (names) => `Login: remote_user is left out in ${names}. Set ansible_user, or give -u.`,
  },
  {
    pattern: /\bsshd_config\b/,
    line: (names) =>
      `Login: ${names} may change sshd. A run fails if its own user can then no longer log in on its own port, and undo may take the change back. Keep the old way open until the inventory has the new one.`,
  },
  {
    pattern: /^[^#\n]*\b(ufw:|ufw (--force )?enable|iptables|nftables)/m,
    line: (names) =>
      `Login: ${names} may turn on a firewall. If that closes the port of the login, no undo opens it again, and the run fails unless a later role does. So allow the present port too.`,
  },
  {
    pattern: /\brule *[:=] *["']?limit\b/,
    line: (names) =>
      `Login: a limit of ufw in ${names} can stall runs in quick succession, because each tries a new login after its changes. Allow this computer's address before that rule.`,
  },
  {
    pattern: /\bansible_managed\b/,
    when: ({ known }) => known.lacksManaged === true,
    line: (names) =>
      `Templates: ansible.cfg has a placeholder in its text, so a plan would stop at ansible_managed in ${names}. Write plain text there.`,
  },
  {
    pattern: /^[ -]*vars:/m,
    when: ({ isRole }) => !isRole,
    line: (names) =>
      `Vars: those that stand in the playbook ${names} are copied into the code, so change them in both places, or move them to group_vars.`,
  },
  {
    pattern: /^[ -]*(ansible\.builtin\.)?(service|systemd(_service)?):/m,
    line: (names) =>
      `Services: a run fails if a service of ${names} does not keep running, or if a unit that is part of it fails. Ansible checks neither. A failed run may put its files back.`,
  },
  {
    pattern: /\bregister:/,
    when: ({ origins }) => [...origins.values()].includes('reply'),
    line: (names) =>
      `Plans: ${names} may read the host, and a plan has what is there now. If the run changes that first, it makes further changes, and asks again unless it has --yes.`,
  },
  {
    // Source: pam_umask(8), usergroups
    pattern: /^[ -]*become_user:/m,
    line: (names) =>
      `Modes: with become_user in ${names}, Ansible may have the umask 002, as on Debian 13. Caravan has at least 022, so give a mode to each file that its group must change.`,
  },
  {
    pattern: /\bvalidate *[:=](?!.*\b(visudo|sshd)\b)/,
    line: (names) =>
      `Modes: validate has the umask 077 in ${names}, so a log that it creates is private. In a user's directory it runs as that user, and not as root.`,
  },
  {
    pattern: /\bchattr +-\w*i/,
    line: (names) =>
      `Files: ${names} may unlock an immutable file. A plan refuses to change such a file, so write it in the command that unlocks it.`,
  },
  {
    pattern: /\bmode *[:=] *["']?0?[02]?77[0-5]\b/,
    line: (names) =>
      `Files: ${names} may have a directory that a group can change. If root owns it, a member works below it in place of root, and a run stops at a path that this member cannot write.`,
  },
  {
    pattern: CHOSEN,
    line: (names) =>
      `Facts: a var chooses a fact in ${names}. A plan stops if the host lacks it, also with default, as for an interface without an IPv4 address.`,
  },
]

const lackingBecome = (owners: readonly string[]): string =>
  `Login: tasks of ${owners.join(', ')} lack become. Caravan runs them as root, also for ~ and ansible_env.HOME. Name the user in those that Ansible runs for the login.`

/** The settings in which a host, or the way to it, differs from Ansible's. */
const settingsOf = (drafts: readonly Draft[]): readonly string[] => {
  const { refusals = [], unreadable = [] } = drafts[0]?.known ?? {}
  const withoutBecome = unionOf(drafts.map(({ ownersWithoutBecome }) => ownersWithoutBecome))
  const linesOf = ({ pattern, when = () => true, line }: Sign) => {
    const names = new Set(drafts.filter((draft) => when(draft) && mentions(draft, pattern)).map(({ name }) => name))
    return names.size === 0 ? [] : line(listed([...names], 'other'))
  }
  return [
    ...unreadable.map((reason) => `Inventory: ${reason}.`),
    ...refusals.map((refusal) => `Login: ${refusal}.`),
    ...(withoutBecome.length === 0 ? [] : [lackingBecome(withoutBecome)]),
    ...SIGNS.flatMap(linesOf),
  ]
}

const vaultsAndTagsOf = (drafts: readonly Draft[]): readonly string[] => {
  const keys = unionOf(drafts.map(({ shownKeys }) => shownKeys))
  const isListed = (name: string) => drafts.some(({ listedRoles }) => listedRoles.has(name))
  // no play has judged the tags of a role that is included, or imported alone
  const partial = drafts.map((draft) => (draft.isRole && !isListed(draft.name) ? draft.tags : draft.partialTags))
  const tags = unionOf(partial).filter((tag) => !isListed(tag))
  const { locked = [], values, passwordScript } = drafts[0]?.known ?? {}
  const all = [...new Set([...(values?.get('caravan_shown_keys') ?? []).flatMap(textsOf), ...keys])]
  const always = [
    ...new Set(drafts.flatMap(({ name, isRole, definition }) => (isRole && definition.always ? name : []))),
  ]
  const closing = placesOf(drafts, [CLOSES_FILE])
  return [
    closing !== '' &&
      `Secrets: a file with a secret lacks a mode at ${closing}. A new one gets 0600, and a present one is closed to other users. If a program reads it as another user, give the task a group and the mode 0640.`,
    passwordScript !== undefined &&
      `Vaults: ${shown(passwordScript)} is a script, which Caravan does not run. Give each run --vault-password-file <(${passwordScript}).`,
    keys.length > 0 &&
      `Vaults: if plans may show these keys, and all users may read the files that have them, set this in a plain file of group_vars/all: caravan_shown_keys: [${all.join(', ')}]`,
    locked.length > 0 &&
      `Not opened: ${locked.map(shown).join(', ')}. A plan stops if it would show their text. To check that, set ANSIBLE_VAULT_PASSWORD_FILE.`,
    tags.length > 0 && `Tags: --tags selects whole roles, so it does not take ${tags.join(', ')}.`,
    always.length > 0 &&
      `Tags: a play does not run without ${listed(always, 'other role')}, which has the tag always, also with --skip-tags. To allow that, delete always: true in its code.`,
  ].filter((line) => line !== false)
}

export const obstaclesOf = (drafts: readonly Draft[]): readonly string[] => [
  ...stopsOf(drafts),
  ...settingsOf(drafts),
  ...vaultsAndTagsOf(drafts),
]
