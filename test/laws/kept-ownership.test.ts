// No later run corrects an owner or group that is not declared, so no failure may lose it.
import { file, json } from '../../index.ts'
import { privateMachine } from '../../testing/laws/private-machine.ts'
import { resumeLaw } from '../../testing/laws/resume.ts'
import type { Breach } from '../../testing/laws/trial.ts'
import { needs } from '../programs/needs.ts'
import { owned } from './effects.ts'
import { NEIGHBOURS } from './subject.ts'

const FIRST = '/home/alice/0.json'
const PATHS = Array.from({ length: 10 }, (_, index) => `/home/alice/${index}.json`)
const foreign = `${NEIGHBOURS}
echo {} | tee ${PATHS.join(' ')}
chown alice:web ${FIRST}; chmod 640 ${FIRST}`

const kept = (path: string) => file(path, { content: 'new\n', keepPermissions: true })
const declarations = {
  json: [json(FIRST, { merge: { debug: true } })],
  file: [kept(FIRST)],
  'a batch of files': PATHS.map(kept),
}

for (const to of Object.keys(declarations))
  needs('private-host', 'apt')(`${to} keeps a group that only root can set, also after a failure`, async (t) => {
    const trial = { foreign, declarations, effects: { [to]: owned(FIRST, 'alice:web 640') } }
    const breaches: Breach[] = []
    const court = { trial, newMachine: privateMachine, report: (breach: Breach) => void breaches.push(breach) }
    await resumeLaw(court, { from: undefined, to }, (calls) => {
      const chosen = calls.filter(({ program, nth }) => ['readlink', 'mv', 'rm'].includes(program) && nth === 1)
      t.is(chosen.length, 3)
      return chosen
    })
    t.deepEqual(breaches, [])
  })
