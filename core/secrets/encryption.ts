import { createRequire } from 'node:module'

const require = createRequire(import.meta.url)

/** Loads the encryption library lazily. That takes a fifth of the startup time, and most commands need no secret. */
export const age = (): typeof import('age-encryption') => require('age-encryption')
