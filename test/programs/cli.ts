/**
 * `fetch` unpacks missing programs into the cache, and `report` prints those that are still missing.
 * For CI, `packages` prints the Debian packages that are missing, and `names` prints all programs.
 */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { allowedBy, CACHE, KNOWN, locate, NAMES, type Program } from './known.ts'

const missing = NAMES.filter((name) => locate(name) === undefined)
const packagesOf = (name: Program) => KNOWN[name].apt ?? []

// Needs no root, unlike the lab's cache. The rename is atomic.
const UNPACK = `mkdir -p "$1" && work=$(mktemp -d "$1/.XXXXXX") && trap 'rm -rf "$work"' EXIT && cd "$work" &&
timeout 60 apt-get -q -o Acquire::Retries=0 download "$3" && dpkg-deb --extract ./*.deb root && mv -T root "$1/$2"`

/** The program stays missing without apt, its package lists or a network. */
const unpack = (name: Program): Promise<void> =>
  promisify(execFile)('sh', ['-c', UNPACK, 'sh', CACHE, name, ...packagesOf(name)]).then(
    () => console.log(`unpacked ${name} into ${CACHE}`),
    ({ stderr }) => console.log(`cannot fetch ${name}: ${String(stderr).trim().split('\n').at(-1)}`),
  )

const COMMANDS: Readonly<Record<string, () => unknown>> = {
  fetch: () => Promise.all(missing.filter((name) => KNOWN[name].fetch).map(unpack)),
  report: () => {
    if (missing.length > 0) console.log('\nTests that need these programs were skipped. To install them, run as root:')
    for (const name of missing)
      console.log(`  ${name.padEnd(11)} ${KNOWN[name].install ?? `apt-get install ${packagesOf(name).join(' ')}`}`)
  },
  packages: () => {
    // the cache does not count, because CI guards only installed programs
    const absent = NAMES.filter((name) => locate(name)?.startsWith(CACHE) ?? true)
    for (const name of absent.flatMap(packagesOf)) console.log(name)
  },
  names: () => console.log([...new Set(allowedBy(NAMES))].join('\n')),
}

await COMMANDS[process.argv[2] ?? '']?.()
