import { HAND_DOWN, requestsOf } from '../../remote/requests.ts'
import { quote, unseenShell } from '../../remote/shell.ts'
import { isSecret, revealed, type Secret } from '../../secrets/secret.ts'

type Script = string | Secret

/** A command that runs a script in a shell of its own. `limits`: the arguments of timeout(1). */
export const limited = (limits: string, script: Script): string =>
  `timeout ${limits} ${isSecret(script) ? unseenShell(script.reveal()) : `sh -c ${quote(script)}`}`

/** Runs one of the scripts of `together`. */
export const RUN = '(caravan_script=$2; set --; eval "$caravan_script")'

/** A script that refers to its own process or sends signals must not share a shell and a process group. */
const NEEDS_OWN_SHELL = /\$\{?(\$|PPID)|\bp?kill\b/

/**
 * Runs read-only scripts in parallel, and prints a line for each that starts with its index. They are subshells of one
 * shell with one timeout of 10 s, because starting `timeout` and `sh` costs more than most of them.
 *
 * `answer` prints the line. It has the index in `$1` and runs the script with `RUN`. `late` follows the index of a
 * script that did not end. No secret is an argument of a program. Source: timeout(1) signals its whole process group.
 */
export const together = (scripts: readonly Script[], answer: string, late: string): string => {
  const shares = scripts.some((script) => requestsOf(script).length > 0)
  const texts = scripts.map((script) => {
    const text = revealed(script) as string
    return NEEDS_OWN_SHELL.test(text) ? limited('-s KILL 10', script) : text
  })
  const all = `{
${shares ? HAND_DOWN.take : ''}
caravan_answer() {
${answer}
}
${texts.map((text, index) => `caravan_answer ${index} ${quote(text)} </dev/null &`).join('\n')}
wait
}`
  let end = 'CARAVAN_TOGETHER'
  while (all.includes(end)) end += '_'
  return `
nl='
'
caravan_together() {
timeout -s KILL 10 sh -s <<'${end}' ${shares ? HAND_DOWN.redirection : ''}
${all}
${end}
${shares ? HAND_DOWN.document : ''}
}
lines=$(caravan_together 2>/dev/null) || :
printf '%s\\n' "$lines"
for index in ${scripts.map((_, index) => index).join(' ')}; do
  case $nl$lines$nl in *"$nl$index"[" $nl"]*) ;; *) echo "$index"${quote(late)} ;; esac
done`
}
