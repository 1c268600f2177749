import { hash } from 'node:crypto'
import { checkOptions, type OptionsOf, optional, required } from '../../declare/options.ts'
import { declare, type Resource, type ResourceType } from '../../declare/resource.ts'
import { quote, words } from '../../remote/shell.ts'
import { answersOf } from '../common/answers.ts'
import { checkPath } from '../common/declared.ts'
import { unexpectedOutput } from '../common/observe.ts'

const LEFTOVERS_OPTIONS = {
  /** A file that only this feature writes. If it is missing, nothing is changed. It is removed last. */
  marker: required('text'),
  /** Units to stop and disable. Their files in /etc/systemd/system are removed. */
  units: optional('list'),
  /** Further files to remove. */
  files: optional('list'),
  /** A command that runs afterwards, such as a reload. */
  after: optional('text'),
}

export type LeftoversOptions = OptionsOf<typeof LEFTOVERS_OPTIONS>

const filesOf = ({ marker, units = [], files = [] }: LeftoversOptions): readonly string[] => [
  ...[...units.map((unit) => `/etc/systemd/system/${unit}`), ...files].filter((path) => path !== marker),
  marker,
]

/** Exists from the removal of the marker until the reloads have succeeded. A reboot reloads everything, and removes it. */
const reloadDueOf = ({ marker }: LeftoversOptions): string =>
  `"\${CARAVAN_RUN_DIRECTORY:-/run/caravan}/leftovers.${hash('sha256', marker).slice(0, 32)}"`

const STATES = ['present', 'not reloaded', 'absent'] as const

const probeOne = (want: LeftoversOptions): string =>
  `if [ -f ${quote(want.marker)} ]; then echo present; elif [ -f ${reloadDueOf(want)} ]; then echo not reloaded; else echo absent; fi`

const remove = (want: LeftoversOptions): string => `
for unit in ${words(want.units ?? [])}; do
  [ ! -f "/etc/systemd/system/$unit" ] || systemctl disable --now -- "$unit"
  systemctl reset-failed -- "$unit" 2>/dev/null || :
done
for path in ${words(filesOf(want))}; do rm -f -- "$path"; done`

const removeAndReload = (want: LeftoversOptions): string => `
due=${reloadDueOf(want)}
if [ -f ${quote(want.marker)} ]; then
  : >"$due"${remove(want)}
fi
[ -f "$due" ] || exit 0
${want.units === undefined ? '' : 'systemctl daemon-reload'}
(
${want.after || ':'}
)
rm -f -- "$due"`

const leftoversType: ResourceType<LeftoversOptions, (typeof STATES)[number]> = {
  name: 'leftovers',
  probe: (resources) => resources.map(({ want }) => probeOne(want)).join('\n'),
  parse: (output, resources) =>
    answersOf('leftovers', output, resources).map(
      (line) => STATES.find((state) => state === line) ?? unexpectedOutput('leftovers', line),
    ),
  diff: (want, state) => {
    if (state === 'absent') return []
    if (state === 'not reloaded') return [{ property: 'reload', from: 'unfinished', to: 'done' }]
    return filesOf(want).map((path) => ({ property: path, from: 'present', to: 'absent', loses: [path] }))
  },
  apply: ({ want }) =>
    want.units === undefined && want.after === undefined
      ? `[ -f ${quote(want.marker)} ] || exit 0${remove(want)}`
      : removeAndReload(want),
}

/** Removes the units and files of a feature that was turned off. Its probe starts no program. @throws DeclarationError */
export const leftovers = (name: string, options: LeftoversOptions): Resource<LeftoversOptions> => {
  checkOptions(`leftovers ${name}`, options, LEFTOVERS_OPTIONS)
  for (const path of filesOf(options)) checkPath('leftovers', path)
  return declare(leftoversType, name, { ...options })
}
