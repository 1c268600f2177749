/**
 * Reads and edits the lines of a shared file on the host, because a package of the same play may bring the file. Other
 * bytes, line ends, owner, group, mode, ACL and extended attributes stay. A link stays, and its target is edited.
 */

import { ANY_USER, type Written } from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'
import { compose, hostFunctions, sequence } from '../../local/host-script.ts'
import { type Validation, validating } from '../common/replace.ts'

const sh = hostFunctions('resources/files/edit.sh')

/** `mode`: octal. `target`: the file that a link leads to. `unfit`: what is there instead of a file. */
export type SharedFile = Readonly<{ mode?: string; target?: string; unfit?: string }>

export const editedAt = (path: string): readonly Written[] => [
  { path, becomes: 'a file', user: ANY_USER, follows: true, edits: true },
]

/** The path, and the file that it leads to. */
export const sharedPaths = (path: string, have: 'absent' | SharedFile): readonly string[] =>
  have === 'absent' || have.target === undefined ? [path] : [path, have.target]

/** Parses the output of `describe_shared`. `lines` are those that follow it. */
export const parseShared = (output: string): 'absent' | (SharedFile & Readonly<{ lines: readonly string[] }>) => {
  const [first = '', ...lines] = output.replace(/\n$/, '').split('\n')
  if (first === 'absent') return first
  const [, mode, target] = /^(\d+)(?: (.*) )?$/s.exec(first) ?? []
  if (mode === undefined) return { lines, unfit: first.replace('fifo', 'FIFO').replace('special file', 'device') }
  return { lines, mode, ...(target !== undefined && { target }) }
}

/** @throws ProbeError unless the path is a file that can be edited, or leads to such a file */
export const requireFile = ({ unfit }: SharedFile): void => {
  if (unfit === 'UTF-16')
    throw new ProbeError('the file is in UTF-16', { hint: 'convert it to UTF-8, or declare all of it with file()' })
  if (unfit !== undefined)
    throw new ProbeError(`it is a ${unfit}, not a file`, { hint: 'name the file where it really is' })
}

/** The name of a changed property, with the file that changes if the path is a link. */
export const propertyIn = (property: string, { target }: SharedFile): string =>
  target === undefined ? property : `${property} in ${target}`

/** A pattern for `grep -P`. */
export const forGrep = ({ source, ignoreCase }: RegExp): string => `(?${ignoreCase ? 'i' : ''}:${source})`

/** A pattern for exactly this text. */
export const literally = (text: string): string => text.replaceAll(/[!-/:-@[-`{-~]/g, '\\$&')

/** Where new lines go: a pattern, and 0 for after or -1 for before the line that it matches. */
export type Anchor = readonly [pattern: string, offset: 0 | -1]

export const anchorOf = (after?: RegExp, before?: RegExp): Readonly<{ anchor?: Anchor }> =>
  after ? { anchor: [forGrep(after), 0] } : before ? { anchor: [forGrep(before), -1] } : {}

export type EditOptions = Validation &
  Readonly<{
    /** True: a missing file needs no edit. */
    onlyRemoves: boolean
    /** The mode of a new file. Undefined: the file must exist. */
    create?: string | undefined
    /** True: other users lose their rights to the file. */
    closes?: boolean
  }>

/**
 * Edits a file as the current user, and replaces it once. `step` is the script for `write_step`. If `asEditor` runs the
 * script, root gives the file back to another owner or group.
 */
export const editScript = (path: string, step: string, options: EditOptions): string => {
  const { onlyRemoves, create, closes, ...validation } = options
  return sequence(
    compose`edit_step() {\n${step}\n}`,
    sh.call('begin_edit', path, onlyRemoves),
    sh.call('write_step', create ?? '', 'edit_step'),
    closes ? sh.call('close_edited') : '',
    validating(path, validation),
    sh.call('end_edit'),
  )
}

/**
 * Runs an `editScript` as the user who can change the file's directory. That user cannot give the new file another
 * owner or group, and then leaves it staged for root. `closes` is that of the edit.
 */
export const asEditor = (path: string, script: string, closes = false): string =>
  sh.call('as_editor', path, script, closes)
