import { execFileSync } from 'node:child_process'
import test from 'ava'
import * as zx from 'zx'
import { ZX_GLOBALS } from '../../commands/caravan/zx-globals.ts'

const withGlobals = (code: string): string => {
  const start = "(await import('./commands/caravan/zx-globals.ts')).provideZxGlobals()"
  return execFileSync(process.execPath, ['--input-type=module'], { input: `${start}\n${code}`, encoding: 'utf8' })
}

test('knows every global of zx', (t) => {
  t.deepEqual([...ZX_GLOBALS, 'fetch'].sort(), Object.keys(zx).sort())
})

test('a playbook can use and replace the globals of zx, also beside an import', (t) => {
  const code = `const imported = await import('zx')
globalThis.sleep = 'own'
echo(await $\`echo shell\`, await fetch('data:,piped').pipe\`cat\`, sleep, imported.$ === $)`
  t.is(withGlobals(code), 'shell piped own true\n')
})
