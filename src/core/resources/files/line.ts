import { factory } from '../../declare/mistakes.ts'
import { checkOptions, type OptionsOf, optional } from '../../declare/options.ts'
import { declare, pathIdentity, type Resource, type ResourceType, writtenBy } from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'
import { isSecret, revealed } from '../../secrets/secret.ts'
import { complementaryIn } from '../common/complementary.ts'
import { checkFilePath, checkText, declarationError } from '../common/declared.ts'
import { needPath } from '../common/need.ts'
import { VALIDATION, type Validation } from '../common/replace.ts'
import { checkValidation } from '../common/validation.ts'
import { anchorOf, editedAt, forGrep, literally, parseShared, sharedPaths } from './edit.ts'
import { editing } from './edit-type.ts'
import { findLines, type LineHave, type LineWant, lineChanges, lineSplice, type Occurrence } from './line-script.ts'
import { lineThings } from './parts.ts'
import {
  closesFile,
  closingChanges,
  SHARING,
  type Sharing,
  type SharingOptions,
  withSecretsOfFile,
} from './shared-secrets.ts'
import { splicing } from './splice.ts'

const LINE_OPTIONS = {
  ...VALIDATION,
  /** The whole line, required unless `absent` has a `match`. A secret is never shown, and needs `match`. */
  line: optional('content'),
  /** Finds the line to replace. Default: the line itself. */
  match: optional('pattern'),
  /**
   * Which matches are replaced: `'first'`, `'last'` or `'all'`. `'first'` also applies to `after` and `before`.
   * Default: the last. It is then an error if an earlier match differs and is not a comment.
   */
  occurrence: optional<Occurrence>('text'),
  /** Removes every line that matches. Default: `false`. */
  absent: optional('flag'),
  /** A new line goes after the last line that matches this. Default: at the end. */
  after: optional('pattern'),
  /** A new line goes before the last line that matches this. */
  before: optional('pattern'),
  /** Creates a missing file, which is otherwise an error. Default: `false`. */
  create: optional('flag'),
  ...SHARING,
}

export type LineOptions = OptionsOf<typeof LINE_OPTIONS> & SharingOptions & Validation

type Want = LineWant & Sharing & Readonly<{ path: string }>

export const lineType: ResourceType<Want, LineHave> = {
  ...editing<Want, LineHave>({
    name: 'line',
    pathOf: (_, { path }) => path,
    print: (path, parts) =>
      findLines(
        path,
        parts.map(({ want }) => want),
      ),
    parse: parseShared,
    optionsOf: (want) => ({ ...want, onlyRemoves: want.line === undefined, closes: closes(want) }),
    stepOf: (wants) => splicing(wants.map(lineSplice)),
  }),
  effect: 'files',
  observes: (_, { path }, have) => sharedPaths(path, have),
  diff: (want, have, plan) => {
    needPath(
      plan,
      want.path,
      have !== 'absent' || want.line === undefined || want.create !== undefined,
      'there is no such file',
    )
    refuseOtherMatches(want, have)
    return [...lineChanges(want, have, plan), ...(closes(want) ? closingChanges(want, have) : [])]
  },
  sensitive: ({ line }) => isSecret(line),
  recordsSecret: true,
  things: lineThings,
  owners: {
    partOf: (id) => pathIdentity(id.slice(0, id.indexOf(SEPARATOR))),
    merge: complementaryIn<Want>('validate', 'siblings', 'anchor', 'create', 'asLineinfile', 'asInAnsible'),
  },
  prominent: true,
  paths: {
    createsNothingElse: true,
    writes: (_, { path }) => editedAt(path),
    among: withSecretsOfFile,
    isQuotedInId: ({ match }) => match === undefined,
  },
  restarts: { reverts: writtenBy, nonDisruptive: () => true, inputs: (_, { path }) => [path] },
  order: {
    ifInstalled: ({ line }) =>
      line === undefined ? [{ property: 'line', from: '(a package may bring it)', to: 'absent' }] : [],
  },
}

const closes = (want: Want): boolean => closesFile(want, isSecret(want.line))

/** Many programs take the first value of a setting, such as sshd. Comments do not count. @throws ProbeError */
const refuseOtherMatches = ({ line, occurrence, asLineinfile }: Want, have: LineHave): void => {
  if (have === 'absent' || line === undefined || occurrence !== undefined || asLineinfile) return
  if (have.lines.slice(0, -1).some((text) => text !== revealed(line) && !/^\s*[#;]/.test(text)))
    throw new ProbeError(`${have.lines.length} lines match, and its program may read any of them`, {
      hint: "set occurrence to 'all', 'first' or 'last', or make match narrower",
    })
}

// A path has no empty part, so it never holds this.
const SEPARATOR = ' //'

/** Whether the first removes the lines of a pattern, and the second adds such a line. */
export const removesLineOf = (removal: Resource, addition: Resource): boolean => {
  if ([removal, addition].some(({ type }) => type.name !== 'line')) return false
  const { path, line, match } = removal.want
  if (line !== undefined || match === undefined || typeof addition.want.line !== 'string') return false
  return new RegExp(removal.id.slice(`${path}${SEPARATOR} `.length)).test(addition.want.line)
}

/** One line of a file that has other owners too. The rest of the file stays. @throws DeclarationError */
export const line = factory((path: string, options: LineOptions): Resource<Want> => {
  const resource = `line ${path}`
  checkOptions(resource, options, LINE_OPTIONS)
  checkFilePath('line', path)
  const { match, occurrence, absent, after, before, create, worldReadable } = options
  const text = revealed(options.line) as string | undefined
  const problem = problemOf(options, text)
  if (problem !== undefined) throw declarationError(resource, problem)
  const isPlain = text !== undefined && !isSecret(options.line)
  return declare(lineType, `${path}${SEPARATOR} ${match?.source ?? text}`, {
    ...checkValidation(resource, path, options),
    path,
    ...(match && { match: forGrep(match) }),
    ...(isPlain && { exact: `^${literally(checkText(resource, 'line', text))}$` }),
    line: absent ? undefined : options.line,
    ...anchorOf(after, before),
    ...(occurrence && { occurrence }),
    ...(create && { create: isSecret(options.line) && !worldReadable ? '0600' : '0644' }),
    ...(worldReadable && { worldReadable }),
  })
})

const problemOf = ({ line, match, occurrence, absent, after, before }: LineOptions, text: string | undefined) => {
  if (text === undefined && !(absent && match)) return 'it needs "line", or "match" with "absent"'
  if (typeof text !== 'string' && text !== undefined) return 'the line must be text'
  if (/[\r\n]/.test(text ?? '')) return 'the line has a line break: use block for several lines'
  if (isSecret(line) && (text ?? '').search(match ?? /(?!)/) < 0) return 'a secret line needs a "match" that finds it'
  if (!['first', 'last', 'all', undefined].includes(occurrence)) return "occurrence must be 'first', 'last' or 'all'"
  if (absent && (occurrence ?? 'all') !== 'all') return '"absent" removes every match: leave out "occurrence"'
  return after && before ? 'it takes "after" or "before", not both' : undefined
}
