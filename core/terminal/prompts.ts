import type { EventEmitter } from 'node:events'
import { UsageError } from '../errors.ts'
import { safeLine } from '../text/safe.ts'
import { askPlainly } from './plain-prompts.ts'
import { GoBack, NoAnswer, type Outcome, type Prompt, type PromptStreams, type Question } from './question.ts'
import { wantsColours } from './style.ts'

/** A text that is not echoed. @throws as `ask` does. */
export const askSecret = (asked: Question, streams: PromptStreams): Promise<string> =>
  ask<string>({ type: 'invisible' }, asked, streams)

/** One question. @throws UsageError where nobody can be asked; NoAnswer for Ctrl-C, GoBack for Esc. */
export const ask = async <T>(prompt: Prompt, asked: Question, streams: PromptStreams): Promise<T> => {
  const { question, hint } = asked
  if (streams.terminal === undefined)
    throw new UsageError(`an answer is required, but there is no terminal: ${question}`, { hint })
  const askHere = streams.env.TERM === 'dumb' ? askPlainly : askWithKeys
  const outcome = await askHere(prompt, { ...asked, question: safeLine(question) }, streams)
  if (outcome === 'stopped') throw new NoAnswer(`no answer to: ${question}`, { hint })
  if (outcome === 'back') throw new GoBack(`no answer to: ${question}`, { hint })
  return outcome.answer as T
}

/** By a prompt of enquirer, whose explanation goes away once it is answered. */
const askWithKeys = async (
  prompt: Prompt,
  { question, note = [], back }: Question,
  { stdin, terminal: stdout, env }: PromptStreams,
): Promise<Outcome> => {
  const { default: Enquirer } = await import('enquirer')
  const enquirer = new Enquirer<{ answer: unknown }>()
  let last: string | undefined
  enquirer.on('start', surviveCtrlC)
  enquirer.on('keypress', (_, key: { name?: string }) => {
    last = key.name
  })
  if (prompt.type === 'input') enquirer.on('prompt', joinPastedLines)
  const around = {
    header: note.join('\n'),
    footer: back ? '  Esc: back' : '',
    styles: { enabled: wantsColours(true, env) },
  }
  const options = { ...prompt, ...overrides[prompt.type], ...around, name: 'answer', message: question, stdin, stdout }
  try {
    return { answer: (await enquirer.prompt(options as Parameters<typeof enquirer.prompt>[0])).answer }
  } catch (error) {
    // enquirer rejects with a text, or nothing at all, when it was cancelled.
    if (error instanceof Error) throw error
    return last === 'escape' ? 'back' : 'stopped'
  }
}

type Shown = Readonly<{ state: Readonly<{ submitted: boolean }> }>
type Line = { input: string; cursor: number; render: () => unknown; reset: () => unknown }

/** What enquirer 2.4.1 lacks: Ctrl-U; Ctrl-E to the very end; marks that differ by more than a colour; a yes in words. */
const overrides: Partial<Record<Prompt['type'], object>> = {
  confirm: {
    format(this: Shown, value: unknown) {
      return this.state.submitted ? (value ? 'yes' : 'no') : ''
    },
  },
  input: {
    undo(this: Line) {
      return this.reset()
    },
    last(this: Line) {
      this.cursor = this.input.length
      return this.render()
    },
  },
  multiselect: { indicator: { on: '[x]', off: '[ ]' }, emptyError: 'none' },
}

// A line end that further keys follow at once was pasted with them, and is not an Enter: a column of addresses is one answer.
const joinPastedLines = (prompt: EventEmitter & { keypress: Keypress; input: string }): void => {
  const { keypress } = prompt
  let enter: NodeJS.Timeout | undefined
  prompt.keypress = async function (this: unknown, input, key) {
    if (enter !== undefined) {
      clearTimeout(enter)
      enter = undefined
      // an Enter that was pressed too early, while nothing was asked yet, is none of a paste
      if (prompt.input !== '') await keypress.call(this, ' ', { name: 'space' })
    }
    if (key?.name !== 'return' && key?.name !== 'enter') return keypress.call(this, input, key)
    enter = setTimeout(() => {
      enter = undefined
      void keypress.call(this, input, key)
    }, 25)
  }
}

type Keypress = (this: unknown, input: string, key?: { name?: string }) => Promise<unknown>

// At Ctrl-C readline closes itself; enquirer 2.4.1 then pauses it, which throws where nobody can catch it.
const surviveCtrlC = (prompt: EventEmitter & { stop: () => void }): void => {
  const { stop } = prompt
  prompt.off('close', stop)
  prompt.once('close', () => {
    try {
      stop()
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && error.code === 'ERR_USE_AFTER_CLOSE')) throw error
    }
  })
}
