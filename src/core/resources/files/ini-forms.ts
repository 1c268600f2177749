/** Only the file's program can decide whether two spellings are one setting, so the declaration must say it. */
import { ProbeError } from '../../errors.ts'

const OR_EXACT = 'If it is another setting, set exactKeys: true'

/** By the words of ini.awk. None quotes the file, because it may be private. */
const FORMS: Readonly<Record<string, (name: string) => readonly [problem: string, hint: string]>> = {
  case: (name) => [`has ${name} in another case`, `to change that line, set ignoreCase: true. ${OR_EXACT}`],
  spelling: (name) => [`has ${name} with other dashes, spaces or quotes`, `spell it as the file does. ${OR_EXACT}`],
  export: (name) => [`has ${name} after "export"`, `declare the key as 'export ${name}'. ${OR_EXACT}`],
  space: (name) => [`has ${name} without "=" or ":" before its value`, `edit such a file with line(). ${OR_EXACT}`],
  section: (name) => [`has ${name} in a section, and the declaration has none`, `set section. ${OR_EXACT}`],
  top: (name) => [`has ${name} outside of any section`, `leave out section. ${OR_EXACT}`],
  return: (name) => [
    `has ${name} after a lone CR, which does not end a line here`,
    'give the file one kind of line end',
  ],
  deeper: (name) => [`is indented, so it may continue the value of ${name}`, `remove it by hand. ${OR_EXACT}`],
  quote: (name) => [
    `has a quote that may end the value of ${name}, or belong to a line of its own`,
    'close or remove that value by hand',
  ],
  both: (name) => [
    `has ${name} in a second spelling, which ignoreCase would delete`,
    'leave out ignoreCase, and declare both spellings, with null for one that must go',
  ],
}

/** `report`: the lines of ini.awk. `names`: the section, and then the keys. @throws ProbeError */
export const refuseOtherForms = (report: readonly string[], names: readonly string[]): void => {
  for (const text of report) {
    const [, number, form = '', line] = /^like (\d+) (\w+) (\d+)$/.exec(text) ?? []
    const [problem, hint] = (Object.hasOwn(FORMS, form) && FORMS[form]?.(names[Number(number)] ?? '')) || []
    if (problem !== undefined) throw new ProbeError(`line ${line} ${problem}`, { hint })
  }
}
