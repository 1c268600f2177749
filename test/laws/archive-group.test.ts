// A case that the thorough laws draw only with some seeds.
import { privateMachine } from '../../testing/laws/private-machine.ts'
import { resumeLaw } from '../../testing/laws/resume.ts'
import type { Breach } from '../../testing/laws/trial.ts'
import { needs } from '../programs/needs.ts'
import type { Subject } from './subject.ts'
import { TREES } from './trials/trees.ts'

needs('private-host', 'apt')("gives an archive's directories their new group after stat has failed", async (t) => {
  const trial = await (TREES.archive as Subject).trial(t)
  const breaches: Breach[] = []
  const court = { trial, newMachine: privateMachine, report: (breach: Breach) => void breaches.push(breach) }
  await resumeLaw(court, { from: 'for the web', to: 'first' }, (calls) => {
    const chosen = calls.filter(({ program }) => program === 'stat')
    t.not(chosen.length, 0)
    return chosen
  })
  t.deepEqual(breaches, [])
})
