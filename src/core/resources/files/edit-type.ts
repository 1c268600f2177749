/** The probe and the apply of a type that edits a part of a shared file. Both handle all parts of one file at once. */
import { type ApplyInput, type Resource, type ResourceType, Unknown } from '../../declare/resource.ts'
import { consecutive } from '../../local/consecutive.ts'
import { compose, hostFunctions, sequence } from '../../local/host-script.ts'
import { fileProbe, groupProbe } from '../common/each.ts'
import { unexpectedOutput } from '../common/observe.ts'
import { asEditor, type Edit, editScript } from './edit.ts'

const sh = hostFunctions('resources/files/edit.sh')

type Editor<Want, Have> = Readonly<{
  name: string
  pathOf: (id: string, want: Want) => string
  /** A script that runs once for a file, before those of `print`. */
  prepare?: (path: string) => string
  /** A script that prints the part of a file that exists. */
  print: (id: string, want: Want) => string
  /** Gets the line of `describe_shared`, and the output of `print`. */
  parse: (output: string) => Have
  editOf: (id: string, want: Want) => Edit
}>

const probeOf = <Want, Have>({ name, pathOf, prepare, print, parse }: Editor<Want, Have>) => {
  type Parts = readonly Resource<Want>[]
  const probeFile = (path: string, parts: Parts) =>
    sequence(
      sh.call('describe_shared', path),
      prepare?.(path) ?? '',
      ...parts.flatMap(({ id, want }) => [
        compose`print_member() {\n${print(id, want)}\n}`,
        sh.call('probe_member', 'print_member'),
      ]),
    )
  const parseFile = (output: string, { want: parts }: Resource<Parts>): readonly (Have | Unknown)[] => {
    const start = output.indexOf('\n') + 1
    // the path is missing, or is not a text file
    if (start === output.length) return parts.map(() => parse(output))
    const members = [...output.slice(start).matchAll(/(.*?)(?:\n\0(found)|\0failed)\n/gs)]
    if (members.length !== parts.length) unexpectedOutput(name, 'another number of answers')
    return members.map(([, text = '', found]) =>
      found ? parse(output.slice(0, start) + text) : new Unknown(text.trim()),
    )
  }
  return groupProbe<Want, Have>(pathOf, fileProbe(name, probeFile, parseFile))
}

type FileEdit = Edit & Readonly<{ path: string }>

/** A validator sees the result of each edit, so that its error names the one that failed. */
const isJoined = (first: FileEdit, next: FileEdit): boolean =>
  (['path', 'onlyRemoves', 'create', 'closes'] as const).every((key) => first[key] === next[key]) &&
  [first, next].every(({ validate }) => validate === undefined)

const applying = (edits: readonly [FileEdit, ...FileEdit[]]): string => {
  const [{ path, closes }] = edits
  return asEditor(path, editScript(path, ...edits), closes)
}

export const editing = <Want, Have>(
  editor: Editor<Want, Have>,
): Pick<ResourceType<Want, Have>, 'name' | 'probe' | 'parse' | 'apply' | 'batches'> => {
  const editOf = ({ id, want }: ApplyInput<Want, Have>) => ({
    ...editor.editOf(id, want),
    path: editor.pathOf(id, want),
  })
  return {
    name: editor.name,
    ...probeOf(editor),
    apply: (input) => applying([editOf(input)]),
    batches: {
      applyAll: (inputs) =>
        consecutive(inputs.map(editOf), isJoined).map((edits) => ({ count: edits.length, text: applying(edits) })),
    },
  }
}
