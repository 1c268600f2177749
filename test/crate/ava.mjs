// What needs the real CrateDB in the lab. It records the statements that CrateDB accepted in test/crate/accepted.json.

// These restart nodes under a client, so a busy computer fails them first. The whole run takes over an hour.
const FIRST = ['tls', 'procedures']
const place = (/** @type {string} */ file) => FIRST.toReversed().findIndex((name) => file.endsWith(`/${name}.test.ts`))

export default {
  sortTestFiles: (/** @type {string} */ first, /** @type {string} */ second) =>
    place(second) - place(first) || first.localeCompare(second),
  files: ['test/crate/*.test.ts'],
  extensions: ['ts'],
  concurrency: 1,
  serial: true,
  timeout: '30m',
}
