/** Source: debconf-set-selections(1), debconf-devel(7) */

import { namedBy } from '../../declare/merge.ts'
import { factory } from '../../declare/mistakes.ts'
import { checkOptions, type OptionsOf, optional, required } from '../../declare/options.ts'
import { declare, describe, type Placed, type Resource, type ResourceType } from '../../declare/resource.ts'
import { named } from '../../declare/search-keys.ts'
import { cachedFor } from '../../local/cached.ts'
import { heredoc, quote } from '../../remote/shell.ts'
import { hidden, isSecret, revealed, Secret } from '../../secrets/secret.ts'
import { withoutCredentials } from '../common/credentials.ts'
import { declarationError } from '../common/declared.ts'
import { declarationsIn } from '../common/neighbours.ts'
import { fromScripts } from '../run/own-type.ts'

const TYPES = ['string', 'boolean', 'select', 'multiselect', 'password', 'note', 'text'] as const
type QuestionType = (typeof TYPES)[number]

const DEBCONF_OPTIONS = {
  /** One of `string`, `boolean`, `select`, `multiselect`, `password`, `note` and `text`. */
  type: required<QuestionType>('text'),
  /** The choices of a `multiselect` are joined by `, `. A secret requires the type `password`. */
  value: required<string | boolean | Secret>('any'),
  /** The package that asks. Default: the question up to its first `/`. */
  package: optional('text'),
  /** The answer is only for the installation, so an installed package may have another one. Default: `false`. */
  onlyInstall: optional('flag'),
}

export type DebconfOptions = OptionsOf<typeof DEBCONF_OPTIONS>

/** `isInput`: another resource acts on a new answer, such as a command that runs dpkg-reconfigure. */
type Want = Readonly<{ type: string; value: string | Secret; package: string; onlyInstall?: true; isInput?: true }>

/** `value` is undefined if debconf does not know the question. */
type Have = Readonly<{ isInstalled: boolean; value: string | undefined }>

// debconf-show hides passwords, and debconf-communicate writes the database
const PRINT_ANSWER = `use Debconf::Db; use Debconf::Question; Debconf::Db->load(readonly => "true");
$question = Debconf::Question->get($ARGV[0]); print "=", $question->value if $question`

/** Their order has no meaning. */
const choicesIn = (answer: string | undefined) => answer?.split(', ').sort().join()

const scripted = fromScripts<Want, Have>({
  name: 'debconf',
  probe: (question, want) => `dpkg-query -Wf '\${db:Status-Status}' ${quote(want.package)} 2>/dev/null || :
echo; perl -e ${quote(PRINT_ANSWER)} -- ${quote(question)}`,
  parse: (output) => ({ isInstalled: output.startsWith('installed\n'), value: /\n=(.*)/s.exec(output)?.[1] }),
  diff: ({ type, value, onlyInstall }, have) => {
    if (have.value === revealed(value) || (onlyInstall && have.isInstalled)) return []
    if (type === 'multiselect' && choicesIn(have.value) === choicesIn(String(revealed(value)))) return []
    if (type !== 'password')
      return [
        { property: 'answer', from: withoutCredentials(have.value ?? 'absent'), to: withoutCredentials(String(value)) },
      ]
    // a package erases a password that it has used
    if (have.isInstalled && have.value === '') return []
    return [
      { property: 'answer', from: have.value ? hidden(have.value) : 'absent', to: hidden(String(revealed(value))) },
    ]
  },
  apply: (question, want) =>
    `debconf-set-selections ${heredoc(`${want.package} ${question} ${want.type} ${revealed(want.value)}`)}`,
})

const installs = (name: string, { type, id, want }: Resource): boolean =>
  type.name === 'package' && id === name && want.state !== 'absent'

/** An answer that is declared after its package moves before it, and before the packages of that transaction. */
const beforePackage = ([answer]: readonly Placed<Want>[], site: readonly Placed[], want: Want) => {
  const own = declarationsIn(site)
    .filter([named('package', want.package)])
    .find(({ resource, isSelected }) => isSelected && installs(want.package, resource))
  if (answer === undefined || !answer.isSelected || own === undefined || own.position > answer.position)
    return undefined
  const other = site.findLast(
    ({ position, play, resource }) =>
      position < own.position && (play !== own.play || resource.type.name !== 'package'),
  )
  return [{ ...own, resource: answer.resource, position: (other?.position ?? -1) + 0.75 }]
}

const namedIn = cachedFor((all: readonly Resource[]) => new Set(all.flatMap(namedBy).map(describe)))

const debconfType: ResourceType<Want, Have> = {
  ...scripted,
  faults: (want, have) =>
    have.isInstalled && !want.isInput && scripted.diff(want, have, { triggersRestart: () => false }).length > 0
      ? [
          {
            message: `${want.package} is installed already, so a new answer would not change its configuration`,
            hint: 'add onlyInstall: true, and declare the file that holds the setting. Or name the answer in "on" of a command that runs dpkg-reconfigure',
          },
        ]
      : [],
  owners: { steps: beforePackage },
  paths: {
    among: (answer, all) => (namedIn(all).has(describe(answer)) ? { ...answer.want, isInput: true } : answer.want),
  },
}

/** The answer to a question that a package asks when it is installed. @throws DeclarationError */
export const debconf = factory((question: string, options: DebconfOptions): Resource<Want> => {
  const resource = `debconf ${question}`
  checkOptions(resource, options, DEBCONF_OPTIONS)
  const { type, value, package: asker = String(question).replace(/\/.*/, '') } = options
  if (!/^[\w.+-]+\/\S+$/.test(question) || !/^[a-z\d][a-z\d.+-]*$/.test(asker))
    throw declarationError(resource, 'it is not a question of a package, such as postfix/mailname')
  if (!TYPES.includes(type)) throw declarationError(resource, `its type must be one of ${TYPES.join(', ')}`)
  if (isSecret(value) && type !== 'password')
    throw declarationError(resource, 'every user of the host can read an answer, unless its type is "password"')
  const text = String(revealed(value))
  if (/\p{Cc}|\\$/u.test(text))
    throw declarationError(resource, 'its value must be one line that does not end in a backslash')
  return declare(debconfType, question, {
    type,
    value: isSecret(value) ? value : type === 'password' && text !== '' ? Secret.of(resource, text) : text,
    package: asker,
    ...(options.onlyInstall && { onlyInstall: true as const }),
  })
})
