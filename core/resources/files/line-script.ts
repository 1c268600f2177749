/** Finds and changes lines on the host, because a package of the same play may bring the file. Source: grep(1), -P */
import type { Change } from '../../declare/resource.ts'
import { ProbeError } from '../../errors.ts'
import { quote } from '../../remote/shell.ts'
import { hidden, isSecret, revealed, type Secret } from '../../secrets/secret.ts'
import { beginEdit, endEdit, failWith, type Validation } from '../common/replace.ts'

export type LineWant = Validation &
  Readonly<{
    /** For `grep -P`. It matches `line` too. */
    pattern: string
    /** Undefined: no line may match. */
    line: string | Secret | undefined
    /** Where a new line goes: a pattern, and the lines to keep above the last one that it matches. */
    anchor?: readonly [pattern: string, offset: 0 | -1]
    /** The mode of a new file. Undefined: the file must exist. */
    create?: string
    /** True: removes all other lines that match. */
    alone?: true
  }>

/** `isPrivate`: only the owner can read the file, so its lines are not shown. `unfit`: what is there instead. */
export type LineHave = 'absent' | Readonly<{ lines: readonly string[]; isPrivate: boolean; unfit?: string }>

const grep = (flags: string, pattern: string): string =>
  `{ LC_ALL=C grep -aP ${flags} -e ${quote(pattern)} -- "$path" || [ $? = 1 ]; }`

export const findLines = (path: string, { pattern }: LineWant): string => `
path=${quote(path)}
if [ -f "$path" ] && [ ! -L "$path" ]; then stat -c %a -- "$path" && ${grep('', pattern)}
elif [ -e "$path" ] || [ -L "$path" ]; then stat -c %F -- "$path"
else echo absent
fi`

export const parseLines = (output: string): LineHave => {
  const [first = '', ...lines] = output.replace(/\r?\n$/, '').split(/\r?\n/)
  if (first === 'absent') return first
  return { lines, isPrivate: first.endsWith('00'), ...(!/^\d+$/.test(first) && { unfit: first }) }
}

export const lineChanges = ({ line, alone }: LineWant, have: LineHave): readonly Change[] => {
  if (have !== 'absent' && have.unfit !== undefined)
    throw new ProbeError(
      `it is a ${have.unfit.replace('fifo', 'FIFO').replace('special file', 'device')}, not a file`,
      { hint: 'name the file where it really is' },
    )
  const wanted = line === undefined ? [] : [revealed(line) as string]
  const lines = have === 'absent' ? [] : line === undefined || alone ? have.lines : have.lines.slice(-1)
  if (lines.length === wanted.length && lines[0] === wanted[0]) return []
  const show = (all: readonly string[], isHidden: boolean) =>
    all.length === 0 ? 'absent' : isHidden ? hidden(all.join('\n')) : all.join(' ⏎ ')
  const [from, to] = [
    show(lines, isSecret(line) || (have !== 'absent' && have.isPrivate)),
    show(wanted, isSecret(line)),
  ]
  return [{ property: have === 'absent' ? 'state' : 'line', from, to }]
}

export const editLines = (path: string, want: LineWant): string => {
  const { pattern, line, anchor, create, alone } = want
  const last = (sought: string) => `$(${grep('-n', sought)} | tail -n 1 | cut -d : -f 1)`
  const print = `printf '%s\\n' ${quote((revealed(line) as string | undefined) ?? '')}`
  // awk ends the last line, where the file does not
  const around = `head -n "$above" -- "$path" | LC_ALL=C awk 1; ${print}; tail -n +$((below + 1)) -- "$path"`
  const place = `
below=${last(pattern)}
if [ -n "$below" ]; then above=$((below - 1))
else
  above=${anchor === undefined ? '' : last(anchor[0])}
  if [ -n "$above" ]; then above=$((above + ${anchor?.[1] ?? 0})); else above=$(($(wc -l <"$path") + 1)); fi
  below=$above
fi`
  const edit =
    line === undefined || alone
      ? `{ ${grep('-v', pattern)}; ${line === undefined ? ':' : print}; } >"$tmp"`
      : `${place}\n{ ${around}; } >"$tmp"`
  const fresh =
    line === undefined
      ? 'exit 0'
      : create === undefined
        ? failWith('the file does not exist')
        : `${print} >"$tmp"; chmod ${create} -- "$tmp"`
  return `${line === undefined ? `[ -e ${quote(path)} ] || exit 0` : ''}
${beginEdit(path)}
if [ -n "$there" ]; then ${edit}
else ${fresh}
fi
${endEdit(path, want)}`
}

/** A pattern for exactly this text. */
export const literally = (text: string): string => text.replaceAll(/[!-/:-@[-`{-~]/g, '\\$&')
