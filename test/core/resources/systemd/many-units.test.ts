import { join } from 'node:path'
import test from 'ava'
import { file } from '../../../../src/core/resources/files/file.ts'
import { service } from '../../../../src/core/resources/systemd/service.ts'
import { systemctlIn } from '../../../stand-ins/systemctl.ts'
import { toyHost, toyRun } from '../../converge/toy.ts'

test('the apply script names a unit, and has the functions of its undo, as often beside many units as beside one', async (t) => {
  const countsBeside = async (others: number) => {
    const host = toyHost(t)
    const names = ['first', ...Array.from({ length: others }, (_, index) => `other${index}`)]
    systemctlIn(join(host.dir, 'bin'), Object.fromEntries(names.map((name) => [`${name}.service`, {}])))
    const resources = names.flatMap((name) => {
      const settings = file(join(host.dir, name), { content: '1' })
      return [settings, service(name, { running: true, restartOn: [settings] })]
    })
    t.deepEqual((await toyRun([host], { app: () => resources }, { undoes: true })).errors, [])
    const script = host.scripts.find((text) => text.includes('note_program')) ?? ''
    return [/first\.service/g, /^activate_unit\(\)/gm].map((pattern) => script.match(pattern)?.length ?? 0)
  }
  const few = await countsBeside(1)
  t.true(few.every((count) => count > 0))
  t.deepEqual(await countsBeside(4), few)
})
