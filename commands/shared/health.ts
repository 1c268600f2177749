import { ENVIRONMENT, newNonce } from '../../core/converge/script/frames.ts'
import type { HealthCheck } from '../../core/declare/health.ts'
import { ProbeError } from '../../core/errors.ts'
import { stretched } from '../../core/local/slow.ts'
import { FETCHED, fetchAll, wasAnswered } from '../../core/remote/requests.ts'
import { heredoc, quote } from '../../core/remote/shell.ts'
import { EXPORT_LIMITS, noticingTimeouts, TIMED_OUT } from '../../core/remote/time-limits.ts'
import type { ScriptResult, Transport } from '../../core/remote/transport.ts'
import { isSecret } from '../../core/secrets/secret.ts'

export type Health = Readonly<{
  host: string
  role: string
  check: HealthCheck
  answer: string
  /** The check's exit status. 124: timeout. */
  status: number
  well: boolean
  /** True: a program of the check ran into its own time limit. */
  timedOut?: boolean
  /** Set if a resource brings the check itself, such as `service nginx.service`. */
  resource?: string
  /** For such a check: a command on the host that shows more. */
  hint?: string
}>

export type Question = Readonly<{ role: string; check: HealthCheck }>

const TIMEOUT_SECONDS = 10
/** Byte limit for all answers of a host. Each check gets an equal share. */
const MOST = 8 * 1024 ** 2

/** In seconds. */
export const timeoutOf = ({ within = TIMEOUT_SECONDS }: HealthCheck): number => within

/** A check waits for its children, so that its timeout also ends one that holds its output open. */
const awaitingChildren = (ask: string): string => noticingTimeouts(`trap wait EXIT; ${ask}`)

/** Like `unseenShell`, without its subshell, so that `$$` is the process of the check. */
const unseenCheck = (ask: string): string => `sh -s ${heredoc(`{ :; ${awaitingChildren(ask)}\n\nexit; } </dev/null`)}`

/** Sets `answer` and `status`. */
const commandOf = (check: HealthCheck): string => {
  const { ask, apiRequest } = check
  const shell = isSecret(ask) ? unseenCheck(ask.reveal()) : `sh -c ${quote(awaitingChildren(ask))} </dev/null`
  return `ask() { exec timeout -k 1 ${stretched(timeoutOf(check))} ${shell}
}
status=0
${apiRequest ? `${wasAnswered(apiRequest)} || ` : ''}answer=$(ask 2>&1) || status=$(($? == 137 ? 124 : $?))`
}

/** Checks that ask the same share one answer. */
const commandsOf = (questions: readonly Question[]): readonly string[] => [
  ...new Set(questions.map(({ check }) => commandOf(check))),
]

// The stages of a pipeline ask at once, and each prints its answer after those of the stages before it.
const asked = (command: string): string => `{\n${command}\nreport\n}`

/** The checks of one wave. More at once starve each other and the host's programs, so healthy checks time out. */
const AT_ONCE = 8

// A dot passes a stage once that has its answer. A wave starts with the next dot, or after a second if a check waits.
const inWaves = (stages: readonly string[]): string => {
  const [wave, later] = [stages.slice(0, AT_ONCE).join(' | '), stages.slice(AT_ONCE)]
  if (later.length === 0) return wave || 'cat'
  return `${wave} | {\ntimeout 1 dd bs=1 count=1 >/dev/null 2>&1\n${inWaves(later)}\n}`
}

const wavesOf = (questions: readonly Question[]): number => Math.ceil(questions.length / AT_ONCE)

const scriptOf = (questions: readonly Question[], nonce: string): string => {
  const share = Math.floor(MOST / Math.max(1, questions.length))
  // NUL ends an answer, because a shell variable cannot contain it.
  const report = `report() { cat; printf '%s %s %.${share}s\\0' ${nonce} $status "$answer"; }`
  const dots = '.'.repeat(wavesOf(questions))
  const fetching = fetchAll(questions.flatMap(({ check }) => check.apiRequest ?? []))
  const asking = `printf '${dots}${nonce}\\0' | ${inWaves(commandsOf(questions).map(asked))}`
  return ['{', EXPORT_LIMITS, report, FETCHED, fetching, asking, '}'].join('\n')
}

const secondsFor = (questions: readonly Question[]): number =>
  60 + wavesOf(questions) + Math.max(0, ...questions.map(({ check }) => timeoutOf(check)))

/** Runs all checks of a host in one round trip. @throws ProbeError for unexpected output; ConnectError */
export const examine = async (
  host: string,
  transport: Transport,
  questions: readonly Question[],
): Promise<readonly Health[]> => {
  const nonce = newNonce()
  const result = await transport.run(scriptOf(questions, nonce), { timeout: secondsFor(questions) })
  return answersIn(host, questions, nonce, result)
}

/**
 * A transport that runs the checks beside its first script, so that they share the probe's round trip. The
 * probe waits only briefly for a running apply. `heard` receives the answers, if there are any.
 */
export const examining = (
  host: string,
  transport: Transport,
  questions: readonly Question[],
  heard: (answers: readonly Health[]) => void,
): Transport => {
  let isAsked = false
  return {
    ...transport,
    run: async (script, options = {}) => {
      if (isAsked) return transport.run(script, options)
      isAsked = true
      const nonce = newNonce()
      const timeout = (options.timeout ?? 120) + secondsFor(questions)
      const probe = `(patience=2\n${script.replace(ENVIRONMENT, '')}\n) </dev/null; [ $? != 75 ] || exit 75`
      const both = `${ENVIRONMENT}\n${scriptOf(questions, nonce)} | {\n${probe}\ncat\n}`
      const result = await transport.run(both, { ...options, timeout })
      if (result.stdout.includes(nonce)) heard(answersIn(host, questions, nonce, result))
      return result
    },
  }
}

const answersIn = (
  host: string,
  questions: readonly Question[],
  nonce: string,
  { stdout, stderr }: ScriptResult,
): readonly Health[] => {
  const begin = stdout.indexOf(`${nonce}\0`) + nonce.length + 1
  const answers = stdout.subarray(begin).toString().split('\0')
  const commands = commandsOf(questions)
  return questions.map((question) => {
    const { role, check } = question
    const [, status, text] =
      new RegExp(`${nonce} (\\d{1,3}) (.*)$`, 's').exec(answers[commands.indexOf(commandOf(check))] ?? '') ?? []
    if (status === undefined || text === undefined)
      throw new ProbeError(`the host returned nothing about "${check.name}"`, {
        host,
        role,
        detail: stderr.trim() || undefined,
      })
    const verdict = judged(check, text.replace(TIMED_OUT, '').trim(), Number(status))
    return {
      host,
      ...question,
      status: Number(status),
      ...verdict,
      ...(text.endsWith(TIMED_OUT) && { timedOut: true }),
    }
  })
}

export const judged = (check: HealthCheck, text: string, status: number): Pick<Health, 'answer' | 'well'> => {
  try {
    const answer = check.read?.(text) ?? text
    return { answer, well: check.judge(answer, status) }
  } catch {
    // Show unparsable output unchanged: it may be an error message.
    return { answer: text, well: false }
  }
}

/** Judges the checks that depend on the answers of other hosts. `silent`: the hosts that gave none. */
export const compared = (results: readonly Health[], silent: readonly string[] = []): readonly Health[] => {
  const keyOf = ({ role, check }: Health) => `${role} ${check.name}`
  const byCheck = Map.groupBy(results, keyOf)
  const agreed = new Map([...byCheck].map(([key, all]) => [key, all[0]?.check.same ? majorityOf(all) : undefined]))
  return results.map((result) => {
    const { host, well, answer, check } = result
    if (well) return check.same && answer !== agreed.get(keyOf(result)) ? { ...result, well: false } : result
    if (check.excusedBy === undefined) return result
    const others = (byCheck.get(keyOf(result)) ?? []).flatMap((one) => (one.host === host ? [] : [one.answer]))
    return { ...result, well: check.excusedBy([...others, ...silent.map(() => undefined)]) }
  })
}

/** The answer of more than half of the hosts that pass the check by themselves. */
const majorityOf = (all: readonly Health[]): string | undefined => {
  const passed = all.filter(({ well }) => well)
  return [...Map.groupBy(passed, ({ answer }) => answer)].find(([, same]) => same.length > passed.length / 2)?.[0]
}
