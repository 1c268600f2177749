import { command, debconf, packages, type Resource } from '../../../index.ts'
import { engineOn } from '../../../testing/laws/engine.ts'
import { privateMachine } from '../../../testing/laws/private-machine.ts'
import { NEIGHBOURS } from '../../laws/subject.ts'
import { needs } from '../../programs/needs.ts'

needs('private-host')('warns about a new answer only when its package is installed before it', async (t) => {
  const machine = await privateMachine()
  t.teardown(() => machine.close())
  await machine.run(NEIGHBOURS)
  const warnings = async (...resources: readonly Resource[]) => (await engineOn(machine)(resources)).warnings.join()
  const answer = (name: string) => debconf(`${name}/colour`, { type: 'string', value: 'red' })
  t.regex(await warnings(answer('bash')), /bash is installed before this answer/)
  t.is(await warnings(answer('bash'), answer('not-installed')), '')
  // the failure keeps apt from running
  const stop = command('stop', { unless: 'test -e /nonexistent', run: 'false' })
  t.regex(await warnings(stop, ...packages(['later']), answer('later')), /later is installed before this answer/)
  t.is(await warnings(stop, answer('later'), ...packages(['later'])), '')
})
