// What needs the real CrateDB in the lab. It records the statements that CrateDB accepted in test/crate/accepted.json.
export default {
  files: ['test/crate/*.test.ts'],
  extensions: ['ts'],
  concurrency: 1,
  serial: true,
  timeout: '30m',
}
