import { availableParallelism } from 'node:os'
import { join } from 'node:path'

// the longest first, so that no core is idle at the end
const LONGEST = [
  'laws/types',
  'commands/job',
  'certificates-pebble',
  'nomad/nomad-job',
  'artifact/artifact',
  'packaging/package',
  'roles/certificates',
  'apt/packages',
  'http/http',
  'obstacles',
  'resources/links',
  'nomad/outcome',
  'setup/terminal',
  'rollout',
]

const rank = (/** @type {string} */ file) => {
  const index = LONGEST.findIndex((name) => file.endsWith(`${name}.test.ts`))
  return index < 0 ? LONGEST.length : index
}

export default {
  files: ['test/**/*.test.ts', '!test/{lab,crate,faults,fuzz,scale}/**'],
  extensions: ['ts'],
  // its imports are resolved faster
  require: ['./core/start.mjs'],
  // on a busy computer
  timeout: '3m',
  sortTestFiles: (/** @type {string} */ a, /** @type {string} */ b) => rank(a) - rank(b) || a.localeCompare(b),
  // many tests wait for a program or a clock, and others use the core meanwhile
  concurrency: availableParallelism() + 2,
  // each file of tests loads most of the core: processes share what Node compiled, which worker threads do not
  workerThreads: false,
  // absolute, because programs that tests start elsewhere use it too
  environmentVariables: { NODE_COMPILE_CACHE: join(import.meta.dirname, 'node_modules/.cache/compiled') },
}
