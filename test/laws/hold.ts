import type { ExecutionContext } from 'ava'
import { brokenLaws } from '../../testing/index.ts'
import type { LawOptions } from '../../testing/laws/judge.ts'
import { privateMachine } from '../../testing/laws/private-machine.ts'
import { needs } from '../programs/needs.ts'
import { seed } from '../property.ts'
import type { Subject } from './subject.ts'
import { ON_PRIVATE_MACHINE } from './trials/index.ts'

/** Asserts that the three laws hold for a subject. */
export const lawsHold = async (t: ExecutionContext, subject: Subject, options: LawOptions): Promise<void> => {
  const machine = () => privateMachine({ sharesNetwork: subject.sharesNetwork ?? false })
  t.deepEqual(await brokenLaws(await subject.trial(t), { machine, seed, ...options }), [], `CARAVAN_SEED=${seed}`)
}

/** Declares a test for each trial that needs only a private machine. */
export const testOnPrivateMachines = (options: LawOptions): void => {
  for (const [name, subject] of Object.entries(ON_PRIVATE_MACHINE))
    needs('private-host', 'apt', ...(subject.programs ?? [])).serial(`the three laws hold for ${name}`, (t) =>
      lawsHold(t, subject, options),
    )
}
