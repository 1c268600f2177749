import type { HealthCheck } from '../declare/health.ts'
import { ProbeError } from '../errors.ts'
import { quote, unseenShell } from '../remote/shell.ts'
import type { ScriptResult, Transport } from '../remote/transport.ts'
import { isSecret } from '../secrets/secret.ts'
import { newNonce } from './frames.ts'

export type Health = Readonly<{
  host: string
  role: string
  check: HealthCheck
  answer: string
  /** The exit status of the question; 124: it took too long. */
  status: number
  well: boolean
}>

export type Question = Readonly<{ role: string; check: HealthCheck }>

const TIMEOUT_SECONDS = 10
/** Bytes that all answers of a host may have together; each has its share. */
const MOST = 8 * 1024 ** 2

/** Seconds that a check has. */
export const timeoutOf = ({ within = TIMEOUT_SECONDS }: HealthCheck): number => within

const shellFor = ({ ask }: HealthCheck): string =>
  isSecret(ask) ? unseenShell(ask.reveal()) : `sh -c ${quote(ask)} </dev/null`

const asked = (check: HealthCheck): string => `
ask() { timeout ${timeoutOf(check)} ${shellFor(check)}
}
answer=$(ask 2>&1) && status=0 || status=$?
report`

const scriptOf = (questions: readonly Question[], nonce: string): string => {
  const share = Math.floor(MOST / Math.max(1, questions.length))
  // a shell cannot hold the byte that ends an answer
  const report = `report() { printf '%s %s %.${share}s\\0' ${nonce} $status "$answer"; }`
  return [`printf '${nonce}\\0'`, report, ...questions.map(({ check }) => asked(check))].join('\n')
}

const secondsFor = (questions: readonly Question[]): number =>
  questions.reduce((sum, { check }) => sum + timeoutOf(check), 60)

/** Asks a host all questions in one round trip. @throws ProbeError when its answer makes no sense; ConnectError */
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
 * A transport that adds the questions to the first script that it runs, whatever that script does. So a host is probed and
 * asked in one round trip. A probe does not wait for an apply that is at work. `heard` gets the answers; it is not called where there are none.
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
      const result = await transport.run(`patience=2\n${script}\n${scriptOf(questions, nonce)}`, {
        ...options,
        timeout,
      })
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
  return questions.map((question, index) => {
    const { role, check } = question
    const [, status, text] = new RegExp(`${nonce} (\\d{1,3}) (.*)$`, 's').exec(answers[index] ?? '') ?? []
    if (status === undefined || text === undefined)
      throw new ProbeError(`the host returned nothing about "${check.name}"`, {
        host,
        role,
        detail: stderr.trim() || undefined,
      })
    return { host, ...question, status: Number(status), ...judged(check, text.trim(), Number(status)) }
  })
}

export const judged = (check: HealthCheck, text: string, status: number): Pick<Health, 'answer' | 'well'> => {
  try {
    const answer = check.read?.(text) ?? text
    return { answer, well: check.judge(answer, status) }
  } catch {
    // what cannot be read is shown as it came, such as the reason why nothing did
    return { answer: text, well: false }
  }
}

/** A check whose answers must be the same on all hosts is not well where they are not: it is said of every host. */
export const compared = (all: readonly Health[]): readonly Health[] => {
  const answers = Map.groupBy(
    all.filter(({ check }) => check.same === true),
    ({ role, check }) => `${role} ${check.name}`,
  )
  return all.map((one) => {
    const others = answers.get(`${one.role} ${one.check.name}`) ?? []
    return others.some(({ answer }) => answer !== one.answer) ? { ...one, well: false } : one
  })
}
