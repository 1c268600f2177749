/** Reads the `.sh` and `.awk` files that hosts run. CONTRIBUTING.md has their rules, under "Scripts for hosts". */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { cached } from './cached.ts'
import { sourceRoot } from './project.ts'
import { quote } from './quote.ts'

type Folder = 'core' | 'ansible' | 'hashicorp'

const textOf = cached((file) => readFileSync(file, 'utf8').replaceAll(/^\s*#.*\n/gm, ''))

/** The text of a `.sh` or `.awk` file below `folder`, without the comment lines, which no host needs. */
export const hostScript = (path: string, folder: Folder = 'core'): string => textOf(join(sourceRoot, folder, path))

type Definition = Readonly<{ name: string; file: string; text: string }>

/** The functions of a file, and of the files that it includes with `.`. */
const scopeOf: (file: string) => ReadonlyMap<string, Definition> = cached((file) => {
  const [head = '', ...texts] = `\n${textOf(file)}`.split(/^(?=\w+\(\) )/m)
  const included = [...head.matchAll(/^\. (\S+)$/gm)].flatMap(([, path = '']) => [
    ...scopeOf(join(dirname(file), path)),
  ])
  const defined = texts.map((text) => ({ name: text.slice(0, text.indexOf('(')), file, text: `${text.trimEnd()}\n` }))
  return new Map([...included, ...defined.map((definition) => [definition.name, definition] as const)])
})

/** The text of each function that was put into a script, by name. */
const emitted = new Map<string, string>()

const emit = ({ name, file, text }: Definition): string => {
  const programOf = (names: string) => names.split(' -f ').map((name) => textOf(join(dirname(file), name)).trim())
  const inlined = text.replaceAll(/-f (\S+\.awk(?: -f \S+\.awk)*)\b|"\$\(script_of (\w+)\)"/g, (_, awk, callee) =>
    quote(awk ? programOf(awk).join('\n') : `${definitionsOf(file, callee).join('')}${callee} "$@"`),
  )
  emitted.set(name, inlined)
  return inlined
}

/** The text of a function, and of all that it calls in the same shell. */
const definitionsOf = (path: string, name: string): readonly string[] => {
  const definition = scopeOf(path).get(name)
  if (definition === undefined) throw new RangeError(`${path} has no function ${name}`)
  const needed = new Set([definition])
  for (const { file, text } of needed)
    for (const [word] of text.matchAll(/(?<![\w$/.-]|script_of )\w+(?![\w=/.-])/g)) {
      const callee = scopeOf(file).get(word)
      if (callee !== undefined) needed.add(callee)
    }
  return [...needed].map(emit)
}

/** The functions of a `.sh` file below `folder`. The file is read when the first script needs it. */
export const hostFunctions = (path: string, folder: Folder = 'core') => {
  const definitionsFor = cached((name) => definitionsOf(join(sourceRoot, folder, path), name))
  const define = (...names: readonly string[]): string => [...new Set(names.flatMap(definitionsFor))].join('')
  return {
    /** Lines that define these functions and all that they call. */
    define,
    /** A whole script that defines a function and calls it. After `|` or `||` it needs `compose`. */
    call: (name: string, ...values: readonly (string | number | boolean)[]): string =>
      `${define(name)}${[name, ...values].map((value) => quote(String(value))).join(' ')}`,
  }
}

/**
 * Takes the functions off the start of scripts that run in one shell or its subshells, and returns each once.
 * A later definition stays in place, because it may be text for another shell.
 */
export const hoistFunctions = (scripts: readonly string[]) => {
  const functions = new Set<string>()
  const bodyOf = (script: string): string => {
    const [blank = '', name = ''] = /^\n*(?=(\w+)\(\) )/.exec(script) ?? []
    const text = emitted.get(name)
    // much faster than `startsWith` for a long text
    if (text === undefined || script.slice(blank.length, blank.length + text.length) !== text) return script
    functions.add(text)
    return bodyOf(script.slice(blank.length + text.length))
  }
  const bodies = scripts.map(bodyOf)
  return { functions: [...functions].join(''), bodies }
}

/** One script that runs these in order, and defines each of their functions once. */
export const sequence = (...scripts: readonly string[]): string => {
  const { functions, bodies } = hoistFunctions(scripts)
  return `${functions}${bodies.filter((body) => body !== '').join('\n')}`
}

/** A template for a script that has other scripts anywhere in its own shell, such as after `|`. Their functions come first. */
export const compose = (texts: TemplateStringsArray, ...scripts: readonly string[]): string => {
  const { functions, bodies } = hoistFunctions(scripts)
  return `${functions}${String.raw({ raw: texts }, ...bodies)}`
}
