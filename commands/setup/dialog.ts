import { UsageError } from '../../core/errors.ts'
import { GoBack } from '../../core/terminal/question.ts'
import type { Ui } from '../../core/terminal/ui.ts'
import { type AnswersInput, createGivenAnswers, type GivenAnswers } from './given-answers.ts'

export type Open = Readonly<{
  ask: string
  note?: readonly string[] | undefined
  /** What answers it on the command line, such as `--user`. */
  flag: string
  /** What Enter answers, unless something else is proposed. */
  initial?: string | undefined
  /** One of these is the answer; undefined: a text. */
  choices?: readonly string[]
  /** What is wrong with an answer; undefined: nothing. */
  problem?: (text: string) => string | undefined
  /** Whether it may stay open where nobody is asked. Default: it may not. */
  optional?: boolean | undefined
}>

type DialogInput = AnswersInput &
  Readonly<{
    ui: Ui
    /** Who answers what is open: the person, the proposals, or nobody. */
    by: 'person' | 'proposals' | 'nobody'
  }>

/** Questions and their answers, in an order that can be gone back. */
export type Dialog = Readonly<{
  ui: Ui
  canAsk: boolean
  answers: GivenAnswers
  /** The answer that there is, as long as it holds; else a new one. Undefined: it stays open. @throws as the ui does. */
  ask: (key: string, open: Open) => Promise<string | undefined>
  /** Goes through all questions again: these are asked once more, the others have their answers. */
  reopen: (...keys: readonly string[]) => never
}>

class Again extends Error {}

/** Does work that asks, until all is answered: after a step back it begins anew, with the answers that are left. */
export const untilAnswered = async <T>({ answers }: Dialog, work: () => Promise<T>): Promise<T> => {
  for (;;) {
    try {
      return await work()
    } catch (error) {
      if (error instanceof GoBack) answers.withdraw(...[answers.last() ?? []].flat())
      else if (!(error instanceof Again)) throw error
    }
  }
}

export const createDialog = ({ ui, by, ...input }: DialogInput): Dialog => {
  const answers = createGivenAnswers(input)
  return {
    ui,
    canAsk: by === 'person',
    answers,
    ask: async (key, open) => {
      const text = answers.get(key)
      const problem = text === undefined ? undefined : problemOf(text, open)
      if (text !== undefined && problem === undefined) return text
      if (by === 'person') return askPerson(ui, answers, key, open, problem)
      if (problem !== undefined) throw new UsageError(`${open.flag}: ${problem}`)
      const answer = by === 'proposals' ? proposal(answers, key, open) : undefined
      if (answer !== undefined || open.optional) return answer
      throw new UsageError(`an answer is required, but there is no terminal: ${open.ask}`, {
        hint: `give ${open.flag}`,
      })
    },
    reopen: (...keys) => {
      answers.withdraw(...keys)
      throw new Again()
    },
  }
}

const problemOf = (text: string, { choices, problem }: Open): string | undefined =>
  choices === undefined || choices.includes(text) ? problem?.(text) : `one of ${choices.join(', ')}`

const proposal = (answers: GivenAnswers, key: string, open: Open): string | undefined =>
  [answers.proposed(key), open.initial, open.choices?.[0]].find(
    (text) => text !== undefined && text !== '' && problemOf(text, open) === undefined,
  )

/** @param refused what is wrong with the answer that there was. */
const askPerson = async (
  ui: Ui,
  answers: GivenAnswers,
  key: string,
  open: Open,
  refused: string | undefined,
): Promise<string> => {
  const { ask, note, flag, choices, problem } = open
  if (refused !== undefined) ui.print(ui.style.yellow(`${flag}: ${refused}`))
  const asked = { note, hint: `give ${flag}`, back: answers.last() !== undefined }
  const text = await (choices === undefined
    ? ui.ask(ask, { ...asked, initial: proposal(answers, key, open), ...(problem && { problem }) })
    : ui.pick(ask, choices, asked))
  answers.put(key, text)
  return text
}
