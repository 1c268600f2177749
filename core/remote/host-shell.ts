import type { ProcessOutput } from 'zx'
import type { Host } from '../declare/host.ts'
import { checkOptions } from '../declare/options.ts'
import { CaravanError, DeclarationError, UsageError } from '../errors.ts'
import { callSite, placeIn } from '../text/call-site.ts'
import type { Limit } from './limiter.ts'
import { quote } from './shell.ts'
import type { RunOptions, ScriptResult, Transport } from './transport.ts'

export type HostShellOptions = Readonly<{
  /** True: the command changes nothing, so it also runs under `--check`. Default false. */
  readOnly?: boolean
  /** True: an exit status other than 0 is not an error. Default false. */
  nothrow?: boolean
  /** Timeout in seconds. Default 120. */
  timeout?: number
}>

type Word = string | number | bigint | boolean | ProcessOutput
type Value = Word | readonly Word[]
type Tag<Result> = (pieces: TemplateStringsArray, ...values: (Value | PromiseLike<Value>)[]) => Result

/**
 * zx's `$` on a host: `` await host.$`systemctl is-active ${unit}` ``. The command runs as root in `sh`. Each value is
 * quoted as one word, and an array as several. Another command's output is also a valid value. As in zx, it resolves or
 * rejects with a `ProcessOutput`.
 * Options come first: `` host.$({ readOnly: true })`uptime` ``.
 */
export type HostShell = Tag<Promise<ProcessOutput>> & ((options: HostShellOptions) => Tag<Promise<ProcessOutput>>)

/** The `$` of one host; `limit` queues calls. @throws UsageError under `--check` unless read-only; ConnectError */
export const hostShell = (
  host: Host,
  transport: Transport,
  { check, limit }: { check: boolean; limit: Limit },
): HostShell => {
  const start = async (
    options: HostShellOptions,
    pieces: TemplateStringsArray,
    values: readonly unknown[],
    at: string,
  ) => {
    const command = commandOf(pieces, await Promise.all(values), { host: host.name, at })
    if (check && options.readOnly !== true)
      throw new UsageError(`--check changes nothing, and this command may: ${command}`, {
        host: host.name,
        at,
        hint: 'mark it if it only reads: host.$({ readOnly: true })`…`',
      })
    const run: RunOptions = options.timeout === undefined ? {} : { timeout: options.timeout }
    return limit(async () => {
      const began = Date.now()
      const output = await outputOf(await transport.run(command, run), command, began)
      if (output.exitCode === 0 || options.nothrow) return output
      throw Object.defineProperty(output, AS_SHOWN, { value: failed(output, command, { host: host.name, at }) })
    })
  }
  return ((first: TemplateStringsArray | HostShellOptions, ...values: unknown[]) => {
    if (isTemplate(first)) return start({}, first, values, callSite())
    checkOptions('host.$', first, { readOnly: 'flag', nothrow: 'flag', timeout: 'number' })
    return (pieces: TemplateStringsArray, ...inner: unknown[]) => start(first, pieces, inner, callSite())
  }) as HostShell
}

// zx's own error lacks the host and the source line.
const AS_SHOWN: unique symbol = Symbol('as it is shown')

/** Prepares a playbook's error for display: adds the host to a failed command, or the source line to other errors. */
export const thrownByPlaybook = (thrown: unknown): unknown => {
  if (thrown instanceof AggregateError) return new AggregateError(thrown.errors.map(thrownByPlaybook))
  if (!(thrown instanceof Error) || thrown instanceof CaravanError) return thrown
  if (AS_SHOWN in thrown) return thrown[AS_SHOWN]
  return new CaravanError(`${thrown.name}: ${thrown.message}`, { at: placeIn(thrown.stack ?? '') })
}

type Origin = Readonly<{ host: string; at: string }>

const isTemplate = (first: TemplateStringsArray | HostShellOptions): first is TemplateStringsArray =>
  Array.isArray(first)

const commandOf = (pieces: TemplateStringsArray, values: readonly unknown[], place: Origin): string => {
  // JavaScript sets a piece to undefined if it has an invalid escape.
  if (pieces.some((piece) => piece === undefined)) throw new DeclarationError('the command holds a bad escape', place)
  return pieces.map((piece, index) => piece + (index < values.length ? words(values[index], place) : '')).join('')
}

// zx's own `quote` writes `$'…'`, which only bash understands.
const words = (value: unknown, place: Origin): string =>
  [value]
    .flat()
    .map((one) => quote(textOf(one, place)))
    .join(' ')

const textOf = (value: unknown, place: Origin): string => {
  const text = isOutput(value) ? value.stdout.trimEnd() : value
  if (!['string', 'number', 'bigint', 'boolean'].includes(typeof text))
    throw new DeclarationError(
      `a command cannot be given ${text === null ? 'null' : `a value of type ${typeof text}`}`,
      place,
    )
  const word = String(text)
  if (word.includes('\0') || !word.isWellFormed())
    throw new DeclarationError('a command cannot be given a NUL byte, or half a character', place)
  return word
}

const isOutput = (value: unknown): value is ProcessOutput =>
  typeof value === 'object' && value !== null && 'stdout' in value && typeof value.stdout === 'string'

// Loads zx on demand.
const outputOf = async (
  { stdout, stderr, code }: ScriptResult,
  command: string,
  began: number,
): Promise<ProcessOutput> => {
  const { ProcessOutput } = await import('zx')
  const text = stdout.toString()
  const message = code === 0 ? '' : ProcessOutput.getExitMessage(code, null, stderr, `\n    in: ${command}`, stderr)
  const output = new ProcessOutput(code, null, text, stderr, text + stderr, message, Date.now() - began)
  // zx's own encodes the text again, which corrupts binary data
  return Object.defineProperty(output, 'buffer', { value: () => Buffer.concat([stdout, Buffer.from(stderr)]) })
}

const failed = ({ exitCode, stderr, stdout }: ProcessOutput, command: string, place: Origin): CaravanError => {
  const said = (stderr.trim() || stdout.trim()).slice(-4000)
  return new CaravanError(`exit ${exitCode}: ${command}`, { ...place, detail: said || undefined })
}
