/** Gives a playbook the globals that it has under `zx`. */
import { createRequire } from 'node:module'
import type {} from 'zx/globals'

const require = createRequire(import.meta.url)

const NAMES = `$ Fail ProcessOutput ProcessPromise VERSION YAML argv bus cd chalk defaults dotenv echo expBackoff fetch fs glob
globby kill log minimist nothrow os parseArgv path ps question quiet quote quotePowerShell resolveDefaults retry sleep spinner
stdin syncProcessCwd tempdir tempfile tmpdir tmpfile updateArgv useBash usePowerShell usePwsh version versions which within`

/** zx reads the arguments while it loads, and `cli` may have sorted them since. */
const loadZx = (argv: string[]): Readonly<Record<string, unknown>> => {
  const now = process.argv
  process.argv = argv
  const zx = require('zx')
  process.argv = now
  return zx
}

const isLoadingZx = (): boolean => require.cache[require.resolve('zx')]?.loaded === false

/** zx loads at the first use of a global, because that takes 0.1 s and most playbooks use none. */
export const defineZxGlobals = (): void => {
  const [argv, ownFetch] = [[...process.argv], fetch]
  for (const name of NAMES.split(/\s/)) {
    const set = <Value>(value: Value): Value => {
      Object.defineProperty(globalThis, name, { value, writable: true })
      return value
    }
    // zx wraps the fetch that it finds
    const get = () => (name === 'fetch' && isLoadingZx() ? ownFetch : set(loadZx(argv)[name]))
    Object.defineProperty(globalThis, name, { configurable: true, enumerable: true, get, set })
  }
}
