import { factory } from '../../declare/mistakes.ts'
import { checkOptions, type OptionsOf, optional, required } from '../../declare/options.ts'
import {
  type Change,
  declare,
  type PlanSoFar,
  pathIdentity,
  type Resource,
  type ResourceType,
  writtenBy,
} from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'
import { hostFunctions } from '../../local/host-script.ts'
import { printBytes } from '../../remote/shell.ts'
import { hidden, isSecret, Secret } from '../../secrets/secret.ts'
import { count } from '../../text/layout.ts'
import { complementaryIn } from '../common/complementary.ts'
import { checkFilePath, checkText, declarationError } from '../common/declared.ts'
import { VALIDATION, type Validation } from '../common/replace.ts'
import { checkValidation } from '../common/validation.ts'
import { markerLines, markers } from './declared-parts.ts'
import {
  type Anchor,
  anchorOf,
  type EditOptions,
  editedAt,
  literally,
  parseShared,
  propertyIn,
  requireFile,
  type SharedFile,
  sharedPaths,
} from './edit.ts'
import { editing } from './edit-type.ts'
import { isPublic, masked } from './old-content.ts'
import { blockThings } from './parts.ts'
import { searchFor } from './searches.ts'
import {
  closesFile,
  closingChanges,
  SHARING,
  type Sharing,
  type SharingOptions,
  withSecretsOfFile,
} from './shared-secrets.ts'
import { placeOf, type Splice, splicing } from './splice.ts'

const sh = hostFunctions('resources/files/block.sh')

const BLOCK_OPTIONS = {
  ...VALIDATION,
  /** Identifies the block within the file, with letters, digits, `.`, `_` and `-`. Set either this or `marker`. */
  name: optional('text'),
  /**
   * The marker of a block that you take over from Ansible's blockinfile, where it defaults to
   * `'# {mark} ANSIBLE MANAGED BLOCK'`.
   */
  marker: optional('text'),
  /**
   * The lines between the markers, required unless `absent`. Empty text leaves the markers. A secret is never shown.
   */
  content: optional('content'),
  /** Removes the block with its markers. The file stays. Default: `false`. */
  absent: optional('flag'),
  /** A new block goes after the last line that matches this. Default: at the end. */
  after: optional('pattern'),
  /** A new block goes before the last line that matches this. */
  before: optional('pattern'),
  ...SHARING,
}

export type BlockOptions = OptionsOf<typeof BLOCK_OPTIONS> & SharingOptions & Validation

/** `content` is undefined if the block must be absent. */
export type BlockWant = Validation &
  Sharing &
  Readonly<{ content: string | Secret | undefined; marker: string; anchor?: Anchor; create?: string }>

/** `lines`: the markers and the lines between them. */
export type BlockHave = 'absent' | (SharedFile & Readonly<{ lines: readonly string[] }>)

const HALF_A_BLOCK = 'its markers are not one BEGIN followed by one END'

// An id is PATH#NAME. Names contain no #.
const pathOf = (id: string): string => id.slice(0, id.lastIndexOf('#'))

const ANSIBLES_MARKER = '# {mark} ANSIBLE MANAGED BLOCK'

/** If the file has none of a block's markers, it prints Ansible's block, which may be the one that is meant. */
const findBlocks = (path: string, parts: readonly Resource<BlockWant>[]): string => {
  const all = [ANSIBLES_MARKER, ...parts.map(({ want }) => want.marker)]
  return sh.call('print_blocks', path, all.map((marker) => markerLines(markers(marker))).join('\n'))
}

const optionsOf = (want: BlockWant): EditOptions => ({
  ...want,
  onlyRemoves: want.content === undefined,
  closes: closes(want),
  create: closes(want) || want.secretFile ? '0600' : (want.create ?? '0644'),
})

// Locates the block on the host at apply time, because other blocks in the file may have changed since the probe.
const spliceOf = ({ content, marker, anchor }: BlockWant): Splice => {
  const { begin, end } = markers(marker)
  const searches = [begin, end].map((line) => searchFor(`^${literally(line)}$`))
  const text = content === undefined ? undefined : `${begin}\n${textOf(content)}${end}\n`
  const lines =
    text === undefined ? undefined : { print: printBytes(Buffer.from(text)), count: text.split('\n').length - 1 }
  return { kind: 'block', lines, words: [...searches, ...placeOf('last', anchor)] }
}

export const blockType: ResourceType<BlockWant, BlockHave> = {
  ...editing<BlockWant, BlockHave>({
    name: 'block',
    pathOf: (id) => pathOf(id),
    print: findBlocks,
    parse: parseShared,
    optionsOf,
    stepOf: (wants) => splicing(wants.map(spliceOf)),
  }),
  effect: 'files',
  observes: (id, _, have) => sharedPaths(pathOf(id), have),
  diff: (want, have, plan) => {
    refuseSecondCopy(want, have)
    const changes = blockChanges(want, have === 'absent' ? { lines: [] } : have, plan)
    return closes(want) ? [...changes, ...closingChanges(want, have)] : changes
  },
  sensitive: ({ content }) => isSecret(content),
  recordsSecret: true,
  things: (id, { marker, content }) =>
    content === undefined ? [] : blockThings(id, pathOf(id), markers(marker), content),
  owners: {
    partOf: (id) => pathIdentity(pathOf(id)),
    merge: complementaryIn<BlockWant>('validate', 'siblings', 'anchor', 'asInAnsible'),
  },
  prominent: true,
  paths: { createsNothingElse: true, writes: (id) => editedAt(pathOf(id)), among: withSecretsOfFile },
  restarts: { reverts: writtenBy, nonDisruptive: () => true, inputs: (id) => [pathOf(id)] },
}

/** Marked lines in a foreign file, such as /etc/hosts. The rest of the file stays. @throws DeclarationError */
export const block = factory((path: string, options: BlockOptions): Resource<BlockWant> => {
  checkOptions(`block ${path}`, options, {
    ...BLOCK_OPTIONS,
    ...(options?.marker === undefined && { name: required('text') }),
    ...(!options?.absent && { content: required('content') }),
  })
  const { content, absent, after, before, worldReadable } = options
  checkFilePath('block', path)
  const { name, marker } = namedBy(path, options)
  const resource = `block ${path}#${name}`
  if (after && before) throw declarationError(resource, 'it takes "after" or "before", not both')
  return declare(blockType, `${path}#${name}`, {
    ...checkValidation(resource, path, options),
    ...anchorOf(after, before),
    ...(worldReadable && { worldReadable }),
    marker,
    content: absent || content === undefined ? undefined : checkContent(resource, content, marker),
  })
})

/** A marker's words are its name, so that two blocks with one marker conflict. @throws DeclarationError */
const namedBy = (path: string, { name, marker }: BlockOptions): Readonly<{ name: string; marker: string }> => {
  if (marker === undefined) {
    if (name !== undefined && /^[A-Za-z0-9._-]+$/.test(name)) return { name, marker: `# {mark} caravan ${name}` }
    throw declarationError(`block ${path}#${name}`, 'its name must be letters, digits, ".", "_" and "-"')
  }
  if (name !== undefined) throw declarationError(`block ${path}#${name}`, 'it takes "name" or "marker", not both')
  const parts = marker.split('{mark}')
  if (parts.length !== 2 || /\p{Cc}/u.test(marker))
    throw declarationError(`block ${path}`, 'its marker must be one line that has {mark} once')
  return {
    name:
      parts
        .join(' ')
        .match(/[\p{L}\p{N}._]+/gu)
        ?.join('-') ?? 'marked',
    marker,
  }
}

/** Returns whole lines. @throws DeclarationError */
const checkContent = (resource: string, given: string | Secret, marker: string): string | Secret => {
  const text = checkText(resource, 'content', textOf(given))
  const lines = text.split(/\r?\n/)
  if (/^# (BEGIN|END) caravan /m.test(text) || Object.values(markers(marker)).some((line) => lines.includes(line)))
    throw declarationError(resource, 'its content holds a line that looks like a marker')
  const whole = /(^|\n)$/.test(text) ? text : `${text}\n`
  return isSecret(given) ? Secret.of(resource, whole, [given]) : whole
}

const textOf = (content: string | Secret): string => (isSecret(content) ? content.reveal() : content)

/** In a file with CRLF, line ends are not content. */
const plainIn = (lines: readonly string[], text: string): string =>
  lines[0]?.endsWith('\r') ? text.replaceAll('\r\n', '\n') : text

/** Whether the probe has printed Ansible's block in place of the declared one. */
const isOfAnsible = ([first = '']: readonly string[], marker: string): boolean =>
  marker !== ANSIBLES_MARKER && Object.values(markers(ANSIBLES_MARKER)).includes(first.replace(/\r$/, ''))

const closes = (want: BlockWant): boolean => closesFile(want, isSecret(want.content))

/** The old copy would stay active after each later change. @throws ProbeError */
const refuseSecondCopy = ({ content, marker, asInAnsible }: BlockWant, have: BlockHave): void => {
  if (have === 'absent' || content === undefined || asInAnsible || !isOfAnsible(have.lines, marker)) return
  const { begin, end } = markers(ANSIBLES_MARKER)
  const [found, copy] = [`${have.lines.join('\n')}\n`, `${begin}\n${textOf(content)}${end}\n`]
  if (plainIn(have.lines, found) === plainIn(have.lines, copy))
    throw new ProbeError('it would repeat a block of Ansible in its file', {
      hint: `to take that block over, replace its name with marker: '${ANSIBLES_MARKER}'`,
    })
}

const blockChanges = (
  { content, marker }: BlockWant,
  have: Exclude<BlockHave, 'absent'>,
  plan: PlanSoFar,
): readonly Change[] => {
  requireFile(have)
  const to = content === undefined ? undefined : plainIn(have.lines, textOf(content))
  const isMissing = have.lines.length === 0 || isOfAnsible(have.lines, marker)
  const from = isMissing ? undefined : plainIn(have.lines, bodyIn(have.lines, marker))
  if (from === to) return []
  const isOpen = isPublic(have.mode, plan)
  const isHidden = isSecret(content) || (!isOpen && from !== undefined)
  const show = (text: string | undefined) =>
    text === undefined ? 'absent' : isHidden ? hidden(text) : count(text.split('\n').length - 1, 'line')
  const change = { property: propertyIn('block', have), from: show(from), to: show(to) }
  if (isSecret(content)) return [change]
  const [old = '', next = ''] = [from, to]
  return [{ ...change, diff: { from: isOpen ? old : masked(old, next), to: next } }]
}

/** @throws ProbeError unless the lines are one whole block */
const bodyIn = (lines: readonly string[], marker: string): string => {
  const [first = '', ...rest] = lines.map((line) => line.replace(/\r$/, ''))
  const { begin, end } = markers(marker)
  if (first !== begin || rest.includes(begin) || rest.length === 0 || rest.indexOf(end) !== rest.length - 1)
    throw new ProbeError(HALF_A_BLOCK, { hint: `fix the lines "${begin}" and "${end}" by hand` })
  return lines
    .slice(1, -1)
    .map((line) => `${line}\n`)
    .join('')
}
