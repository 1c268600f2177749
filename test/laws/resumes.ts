import type { ExecutionContext } from 'ava'
import type { Call } from '../../testing/laws/failing-programs.ts'
import { privateMachine } from '../../testing/laws/private-machine.ts'
import { resumeLaw, type Transition } from '../../testing/laws/resume.ts'
import type { Breach, Trial } from '../../testing/laws/trial.ts'

/** Asserts the law of resumption for some calls of one change. */
export const resumes = async (
  t: ExecutionContext,
  trial: Trial,
  change: Transition,
  fails: (call: Call) => boolean,
) => {
  const breaches: Breach[] = []
  const court = { trial, newMachine: privateMachine, report: (breach: Breach) => void breaches.push(breach) }
  await resumeLaw(court, change, (calls) => {
    t.true(calls.some(fails), 'the apply makes such a call')
    return calls.filter(fails)
  })
  t.deepEqual(breaches, [])
}
