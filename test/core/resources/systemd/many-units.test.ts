import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { absent } from '../../../../src/core/resources/files/absent.ts'
import { file } from '../../../../src/core/resources/files/file.ts'
import { parseMarker, recordKey } from '../../../../src/core/resources/systemd/marker.ts'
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

test('the marker has the checksum of each input, also after a missing one and one with an escaped name', async (t) => {
  const host = toyHost(t)
  systemctlIn(join(host.dir, 'bin'), { 'toy.service': {} })
  const paths = ['a', 'b-missing', 'c\\ d', 'e=f:g'].map((name) => join(host.dir, name))
  const inputs = paths.map((path) => (path.endsWith('missing') ? absent(path) : file(path, { content: `${path}\n` })))
  await toyRun([host], { app: () => [...inputs, service('toy', { running: true, restartOn: inputs })] })
  const marker = parseMarker(readFileSync(join(host.dir, 'run/toy.service'), 'utf8').trim())
  const sums = paths.map((path) => (path.endsWith('missing') ? 'absent' : hash('sha256', `${path}\n`)))
  t.deepEqual(
    paths.map((path) => marker?.records.get(recordKey('restart', path))),
    sums,
  )
  t.is(marker?.restart, hash('sha256', `${sums.join('\n')}\n`))
})
