import { createRequire } from 'node:module'

/** The names that `zx/globals` sets, without `fetch`. */
export const ZX_GLOBALS =
  `$ Fail ProcessOutput ProcessPromise VERSION YAML argv bus cd chalk defaults dotenv echo expBackoff
fs glob globby kill log minimist nothrow os parseArgv path ps question quiet quote quotePowerShell
resolveDefaults retry sleep spinner stdin syncProcessCwd tempdir tempfile tmpdir tmpfile updateArgv useBash
usePowerShell usePwsh version versions which within`.split(/\s/)

const setGlobal = (name: string, value: unknown): void =>
  void Object.defineProperty(globalThis, name, { value, configurable: true, enumerable: true, writable: true })

/** The `fetch` of zx calls the global one that it found when it was loaded, which is this function. */
const throughZx = (native: typeof fetch): typeof fetch => {
  let isInZx = false
  return (...args) => {
    if (isInZx) return native(...args)
    isInZx = true
    try {
      return (loadZx().fetch as typeof fetch)(...args)
    } finally {
      isInZx = false
    }
  }
}

/** Provides the globals that zx scripts expect. zx loads at their first use, because most playbooks use none. */
export const provideZxGlobals = (): void => {
  setGlobal('fetch', throughZx(fetch))
  for (const name of ZX_GLOBALS)
    Object.defineProperty(globalThis, name, {
      configurable: true,
      enumerable: true,
      get: () => loadZx()[name],
      set: (value) => setGlobal(name, value),
    })
}

const loadZx = (): Readonly<Record<string, unknown>> => createRequire(import.meta.url)('zx')
