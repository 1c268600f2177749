import { checkOptions } from '../../declare/options.ts'
import { declare, type Resource, type ResourceType } from '../../declare/resource.ts'
import { quote, words } from '../../remote/shell.ts'
import { answersOf } from '../common/answers.ts'
import { checkPath } from '../common/declared.ts'
import { unexpectedOutput } from '../common/observe.ts'

export type LeftoversOptions = Readonly<{
  /** A file that only this feature writes. If it is missing, nothing is changed. It is removed last. */
  marker: string
  /** Units to stop and disable. Their files in /etc/systemd/system are removed. */
  units?: readonly string[]
  files?: readonly string[]
  /** A command that runs afterwards, such as a reload. */
  after?: string
}>

const filesOf = ({ marker, units = [], files = [] }: LeftoversOptions): readonly string[] => [
  ...[...units.map((unit) => `/etc/systemd/system/${unit}`), ...files].filter((path) => path !== marker),
  marker,
]

const leftoversType: ResourceType<LeftoversOptions, boolean> = {
  name: 'leftovers',
  probe: (all) => all.map(({ want }) => `if [ -f ${quote(want.marker)} ]; then echo yes; else echo no; fi`).join('\n'),
  parse: (output, all) =>
    answersOf('leftovers', output, all).map((line) =>
      /^(yes|no)$/.test(line) ? line === 'yes' : unexpectedOutput('leftovers', line),
    ),
  diff: (want, isThere) =>
    isThere ? filesOf(want).map((path) => ({ property: path, from: 'present', to: 'absent' })) : [],
  apply: ({ want }) => `
[ -f ${quote(want.marker)} ] || exit 0
for unit in ${words(want.units ?? [])}; do
  [ ! -f "/etc/systemd/system/$unit" ] || systemctl disable --now -- "$unit"
  systemctl reset-failed -- "$unit" 2>/dev/null || :
done
rm -f -- ${words(filesOf(want))}
${want.units === undefined ? '' : 'systemctl daemon-reload'}
${want.after ?? ''}`,
}

/** Removes the units and files of a feature that was turned off. Its probe starts no program. @throws DeclarationError */
export const leftovers = (name: string, options: LeftoversOptions): Resource<LeftoversOptions> => {
  checkOptions(`leftovers ${name}`, options, { marker: 'text!', units: 'list', files: 'list', after: 'text' })
  for (const path of filesOf(options)) checkPath('leftovers', path)
  return declare(leftoversType, name, { ...options })
}
