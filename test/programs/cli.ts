/**
 * `fetch` unpacks missing programs into the cache, and `report` prints those that are still missing.
 * For CI, `packages` prints the Debian packages that are missing, and `names` prints all programs.
 */
import { debianPackage } from '../../lab/mirror/debian.ts'
import { mirrorPath } from '../../lab/mirror/paths.ts'
import { allowedBy, KNOWN, locate, NAMES, type Program } from './known.ts'

const missing = NAMES.filter((name) => locate(name) === undefined)
const packagesOf = (name: Program) => KNOWN[name].apt ?? []

const COMMANDS: Readonly<Record<string, () => unknown>> = {
  // without apt, its lists or a network, the program stays missing
  fetch: () => {
    const packages = missing.filter((name) => KNOWN[name].fetch).flatMap(packagesOf)
    return Promise.allSettled(packages.map((name) => debianPackage(name, console.log)))
  },
  report: () => {
    if (missing.length > 0) console.log('\nTests that need these programs were skipped. To install them, run as root:')
    for (const name of missing)
      console.log(`  ${name.padEnd(11)} ${KNOWN[name].install ?? `apt-get install ${packagesOf(name).join(' ')}`}`)
  },
  packages: () => {
    // the cache does not count, because CI guards only installed programs
    const absent = NAMES.filter((name) => locate(name)?.startsWith(mirrorPath()) ?? true)
    for (const name of absent.flatMap(packagesOf)) console.log(name)
  },
  names: () => console.log([...new Set(allowedBy(NAMES))].join('\n')),
}

await COMMANDS[process.argv[2] ?? '']?.()
