/** The probe and the apply of a type that edits a part of a shared file. Both handle all parts of one file at once. */
import { type ApplyInput, type Resource, type ResourceType, Unknown } from '../../declare/resource.ts'
import { consecutive } from '../../local/consecutive.ts'
import { hostFunctions, sequence } from '../../local/host-script.ts'
import { quote } from '../../remote/shell.ts'
import { fileProbe, groupProbe } from '../common/each.ts'
import { unexpectedOutput } from '../common/observe.ts'
import { asEditor, type EditOptions, editScript } from './edit.ts'

const sh = hostFunctions('resources/files/edit.sh')

type Editor<Want, Have> = Readonly<{
  name: string
  pathOf: (id: string, want: Want) => string
  /**
   * A script that prints these parts of a file that exists. Each has the end `\n\0found\n`, or is the reason of a
   * failure and `\0failed\n`.
   */
  print: (path: string, parts: readonly Resource<Want>[]) => string
  /** True: `print` reads the file once for all parts, so a probe does not split them. */
  readsOnce?: boolean
  /** Gets the line of `describe_shared`, and the output of `print` for one part. */
  parse: (output: string) => Have
  optionsOf: (want: Want) => EditOptions
  /** True: the apply does nothing if an earlier change has put something else at the path. */
  onlyIfFile?: true
  /** The step that makes these edits of one file, in their order. */
  stepOf: (wants: readonly [Want, ...Want[]]) => string
}>

const probeOf = <Want, Have>({ name, pathOf, print, parse }: Editor<Want, Have>) => {
  type Parts = readonly Resource<Want>[]
  const probeFile = (path: string, parts: Parts) => sequence(sh.call('describe_shared', path), print(path, parts))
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

type FileEdit = EditOptions & Readonly<{ path: string }>

/** A validator sees the result of each edit, so that its error names the one that failed. */
const isJoined = (first: FileEdit, next: FileEdit): boolean =>
  (['path', 'onlyRemoves', 'create', 'closes'] as const).every((key) => first[key] === next[key]) &&
  [first, next].every(({ validate }) => validate === undefined)

export const editing = <Want, Have>(
  editor: Editor<Want, Have>,
): Pick<ResourceType<Want, Have>, 'name' | 'probe' | 'parse' | 'apply' | 'batches'> => {
  const editOf = ({ id, want }: ApplyInput<Want, Have>) => ({
    ...editor.optionsOf(want),
    path: editor.pathOf(id, want),
    want,
  })
  type Edit = ReturnType<typeof editOf>
  // the first edit has the options of all
  const applying = ([first, ...more]: readonly [Edit, ...Edit[]]): string => {
    const step = editor.stepOf([first.want, ...more.map(({ want }) => want)])
    const edit = asEditor(first.path, editScript(first.path, step, first), first.closes)
    return editor.onlyIfFile ? sequence(`[ -f ${quote(first.path)} ] || exit 0`, edit) : edit
  }
  return {
    name: editor.name,
    ...probeOf(editor),
    apply: (input) => applying([editOf(input)]),
    batches: {
      ...(editor.readsOnce && { sharesProbe: editor.pathOf }),
      applyAll: (inputs) =>
        consecutive(inputs.map(editOf), isJoined).map((edits) => ({ count: edits.length, text: applying(edits) })),
    },
  }
}
