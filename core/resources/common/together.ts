import { hoistFunctions, hostFunctions, sequence } from '../../local/host-script.ts'
import { slowFactor } from '../../local/slow.ts'
import { HAND_DOWN, requestsOf } from '../../remote/requests.ts'
import { needsOwnShell, quote, unseenShell } from '../../remote/shell.ts'
import { isSecret, revealed, type Secret } from '../../secrets/secret.ts'

const sh = hostFunctions('resources/common/together.sh')

type Script = string | Secret

/** A command that runs a script in a shell of its own. `limits`: the arguments of timeout(1). */
export const limited = (limits: string, script: Script): string =>
  `timeout ${limits} ${isSecret(script) ? unseenShell(script.reveal()) : `sh -c ${quote(script)}`}`

/** Runs one of the scripts of `together`. */
export const RUN = '(caravan_script=$2; set --; eval "$caravan_script")'

/** Sends equal functions once. Only the scripts that had them get them, because one could hide a program from the others. */
const sharingFunctions = (scripts: readonly string[]) => {
  const parts = scripts.map((script) => hoistFunctions([script]))
  const sets = [...new Set(parts.map(({ functions }) => functions))].filter((functions) => functions !== '')
  return {
    loaders: sets.map((functions, index) => `caravan_define_${index}() {\n${functions}}`),
    texts: parts.map(({ functions, bodies: [body = ''] }) =>
      functions === '' ? body : `caravan_define_${sets.indexOf(functions)}\n${body}`,
    ),
  }
}

const isolated = (script: Script): string => {
  const text = revealed(script) as string
  return needsOwnShell(text) ? limited('-s KILL 10', script) : text
}

/**
 * Runs read-only scripts in parallel, and prints a line for each that starts with its index. They are subshells of one
 * shell with one timeout of 10 s, because starting `timeout` and `sh` costs more than most of them.
 *
 * `answer` prints the line. It has the index in `$1` and runs the script with `RUN`. `late` follows the index of a
 * script that did not end. No secret is an argument of a program. Source: timeout(1) signals its whole process group.
 */
export const together = (scripts: readonly Script[], answer: string, late: string): string => {
  const shares = scripts.some((script) => requestsOf(script).length > 0)
  const { loaders, texts } = sharingFunctions(scripts.map(isolated))
  const starts = texts.map((text, index) => `caravan_answer ${index} ${quote(text)} </dev/null &`)
  const all = [
    '{',
    shares ? HAND_DOWN.take : '',
    ...loaders,
    `caravan_answer() {\n${answer}\n}`,
    ...starts,
    'wait',
    '}',
  ].join('\n')
  let end = 'CARAVAN_TOGETHER'
  while (all.includes(end)) end += '_'
  // `exec` saves a process, but skips the function that stretches the limit
  const runAll = `caravan_together() {
${slowFactor() === 1 ? 'exec ' : ''}timeout -s KILL 10 sh -s <<'${end}' ${shares ? HAND_DOWN.redirection : ''}
${all}
${end}
${shares ? HAND_DOWN.document : ''}
}`
  return `\n${sequence(runAll, sh.call('collect_answers', 'caravan_together', scripts.length, late))}`
}
