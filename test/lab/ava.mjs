import { basename } from 'node:path'

// The lab is one set of machines: its tests run one after the other, and each leaves the machines as it found them.
// CARAVAN_LAB_FULL=1 (npm run test:lab:full) adds what takes many minutes, which says by itself that it was skipped.

// Most files need a converged cluster, and some make machines anew: first the file that converges new ones, last those that
// leave others behind. Each converge takes minutes.
const FIRST = ['site']
const LAST = ['hetzner', 'lived-in', 'setup', 'example', 'lab', 'day-two', 'sshd', 'laws', 'netplan']
const place = (/** @type {string} */ file) => {
  const name = basename(file, '.test.ts')
  return FIRST.includes(name) ? -1 : LAST.indexOf(name) + 1
}

export default {
  sortTestFiles: (/** @type {string} */ one, /** @type {string} */ other) =>
    place(one) - place(other) || one.localeCompare(other),
  files: ['test/lab/**/*.test.ts'],
  extensions: ['ts'],
  concurrency: 1,
  serial: true,
  timeout: '20m',
}
