import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import test from 'ava'
import { changedNothing, converged, site } from './machines.ts'

test('each tool of the benchmark repairs a file, and leaves what Caravan wants', async (t) => {
  await converged(t, '--roles', 'base')
  const flags = ['--rounds', '1', '--delays', '30', '--cases', 'changed', '--roles', 'base']
  const { stdout } = await promisify(execFile)(process.execPath, ['test/lab/peers/bench.ts', ...flags])
  t.regex(stdout, /^\| one file changed \| 30 ms \| [\d.]+ s( \| [\d.]+ s \([\d.]+ ×\)){3} \| 1, 1, 1, 1 \|$/m)
  changedNothing(t, await site(['--check', '--roles', 'base']))
})
