import { checkOptions } from '../../declare/options.ts'
import {
  type ApplyInput,
  type Change,
  declare,
  type Resource,
  type ResourceType,
  Unknown,
  writtenBy,
} from '../../declare/resource.ts'
import { declarationError } from '../common/declared.ts'
import { unexpectedOutput } from '../common/observe.ts'
import { aptFragment } from './apt.ts'
import { type Blocked, failIfUnknown, findBlocked, parseBlocked, refuseBlocked } from './blocked.ts'

/** A package and its options. */
export type PackageOptions = Readonly<{
  /** The name in apt, such as `docker.io`, or `libc6:arm64` for another architecture. */
  name: string
  /** The exact version, such as `20.10.24+dfsg1-1+b3`. It may be a downgrade. Default: any installed version. */
  version?: string
  /** True: apt does not upgrade the package automatically. False: apt may upgrade it. Default: unchanged. */
  hold?: boolean
  /** True: skips recommended packages, if all packages in the same apt run are minimal. Default false. */
  minimal?: boolean
}>

export type PackageWant =
  | Readonly<{ state: 'absent' }>
  | Readonly<{
      state: 'installed'
      version?: string
      hold?: boolean
      minimal?: true
      /** Requires the newest version in the package lists. */
      newest?: true
    }>

/** `broken`: dpkg was interrupted or failed. `apt-get install` fixes that. */
export type PackageHave =
  | Readonly<{
      state: 'absent'
      blocked?: Blocked /** apt's lists lack it, or the host has no lists. */
      unknown?: 'in lists' | 'no lists'
    }>
  | Readonly<{
      state: 'installed' | 'broken'
      version: string
      hold: boolean
      /** The version that apt would install. Set only with `newest`. */
      candidate?: string
    }>

const withVersion = (name: string, version: string | undefined): string =>
  version === undefined ? name : `${name}=${version}`

export const packageType: ResourceType<PackageWant, PackageHave> = {
  name: 'package',
  // dpkg's selection state shows holds, so apt-mark is not needed; the dpkg package has the host's architecture
  probe: (all) => `
format='\${Package}|\${Architecture}|\${Version}|\${db:Status-Want}|\${db:Status-Status}|\${db:Status-Eflag}\\n'
if ! command -v dpkg-query >/dev/null; then echo unknown; exit 0; fi
status=0
found=$(timeout 30 dpkg-query -W -f="$format" dpkg ${all.map(({ id }) => id).join(' ')} 2>/dev/null) || status=$?
[ $status -le 1 ]
printf '%s\\n' "$found"${findBlocked(all.flatMap(({ id, want }) => (want.state === 'installed' ? [withVersion(id, want.version)] : [])))}${candidatesOf(all.flatMap(({ id, want }) => (want.state === 'installed' && want.newest ? [id] : [])))}`,
  parse: (output, all) => {
    if (output.trim() === 'unknown') return all.map(() => new Unknown('the host has no dpkg'))
    const lines = output.split('\n')
    const blocked = new Map(lines.map(parseBlocked).filter((one) => one !== undefined))
    const installed = parsePackages(lines.filter((line) => !/^(blocked|unknown)\|/.test(line)).join('\n'))
    return all.map(({ id }) => {
      const have = installed.get(id) ?? { state: 'absent' }
      const why = blocked.get(id)
      const unknown = lines.find((line) => line.startsWith(`unknown|${id}|`))
      if (have.state === 'absent' && unknown)
        return { ...have, unknown: unknown.endsWith('|') ? 'no lists' : 'in lists' }
      return have.state === 'absent' && why !== undefined ? { ...have, blocked: why } : have
    })
  },
  diff: (want, have) => {
    if (want.state === 'installed' && have.state === 'absent' && have.blocked !== undefined) refuseBlocked(have.blocked)
    if (want.state === 'absent' || have.state !== 'installed') return stateChange(want, have)
    return [...versionChange(wantedVersion(want, have), have.version), ...holdChange(want.hold, have.hold)]
  },
  apply: (input) => applyPackages([input]),
  owners: {
    merge: (one, other) => {
      if (one.state === 'absent' || other.state === 'absent') return one.state === other.state ? one : undefined
      const contradicts = (property: 'version' | 'hold') =>
        one[property] !== undefined && other[property] !== undefined && one[property] !== other[property]
      if (contradicts('version') || contradicts('hold')) return undefined
      const { minimal, ...both } = { ...one, ...other }
      return one.minimal && other.minimal ? { ...both, minimal: true } : both
    },
  },
  guards: {
    rehearse: ({ id, have }, { all, others }, thorough) => {
      const unknown = Unknown.is(have) || have.state !== 'absent' ? undefined : have.unknown
      const mayAddSource =
        all.some((one) => writtenBy(one).some(({ path }) => path.startsWith('/etc/apt/'))) ||
        others.some(({ kind, resource }) => kind === 'provisional' || resource.type.order?.asksProgram)
      return mayAddSource || !(unknown === 'in lists' || (unknown && thorough)) ? undefined : failIfUnknown(id)
    },
  },
  restarts: {
    inputs: (id) => [`/var/lib/dpkg/info/${id}.md5sums`],
    ignores: ['hold'],
    // a new package stops nothing, but a version change restarts the package's services
    nonDisruptive: (changes) => changes.every(({ property, from }) => property === 'hold' || from === 'absent'),
  },
  order: {
    installs: (changes) =>
      changes.some(({ property, to }) => property !== 'hold' && to !== 'absent') ? 'package' : undefined,
    ifInstalled: ({ state }) =>
      state === 'absent' ? [{ property: 'state', from: '(another package may need it)', to: 'absent' }] : [],
  },
  batches: {
    applyAll: (inputs) => applyPackages(inputs),
    // apt installs the recommended packages of all or of none
    transaction: (want, [first]) =>
      want.state === 'installed' && first?.from === 'absent' ? `install${want.minimal ? ' minimal' : ''}` : undefined,
  },
}

// Source: apt-cache(8), policy
const candidatesOf = (names: readonly string[]): string =>
  names.length === 0
    ? ''
    : `
LC_ALL=C timeout 30 apt-cache policy ${names.join(' ')} | awk '/^[^ ]/ { sub(/:$/, "", $1); name = $1 } /^  Candidate:/ { print "candidate|" name "|" $2 }'`

const wantedVersion = (
  { version, newest }: Extract<PackageWant, { state: 'installed' }>,
  have: PackageHave,
): string | undefined => (newest && version === undefined && have.state !== 'absent' ? have.candidate : version)

/** Makes a package resource require the newest version. Pinned and absent packages are returned unchanged. */
export const asNewest = (resource: Resource): Resource => {
  const want = resource.want as PackageWant
  if (resource.type.name !== packageType.name || want.state === 'absent' || want.version !== undefined) return resource
  return { ...resource, want: { ...want, newest: true } satisfies PackageWant }
}

/**
 * Installed packages, one resource each. The apply fails if apt would have to remove other packages.
 * If a `Multi-Arch: same` library is a service's input, name it with its architecture.
 * @throws DeclarationError
 */
export const packages = (all: readonly (string | PackageOptions)[]): readonly Resource<PackageWant>[] =>
  listOf(all).map((one) => {
    const options: PackageOptions = typeof one === 'string' ? { name: one } : one
    checkOptions(`package ${options?.name}`, options, { name: 'text!', version: 'text', hold: 'flag', minimal: 'flag' })
    const { name, version, hold, minimal } = options
    checkName(name)
    // Source: deb-version(7)
    if (version !== undefined && !/^[0-9][A-Za-z0-9.+:~-]*$/.test(version))
      throw declarationError(`package ${name}`, `${JSON.stringify(version)} is not a version of a package`)
    const pinned = { ...(version === undefined ? {} : { version }), ...(hold === undefined ? {} : { hold }) }
    return declare(packageType, name, { state: 'installed', ...pinned, ...(minimal && { minimal }) })
  })

/** Removes packages and keeps their configuration files. The apply fails if apt would remove other packages. */
packages.absent = (names: readonly string[]): readonly Resource<PackageWant>[] =>
  listOf(names).map((name) => declare(packageType, checkName(name), { state: 'absent' }))

const listOf = <Item>(all: readonly Item[]): readonly Item[] => {
  if (!Array.isArray(all)) throw declarationError('packages', 'it takes a list', "write it as packages(['nginx'])")
  return all
}

// Source: Debian policy 5.6.1. apt-get reads a final - as removal.
const checkName = (name: string): string => {
  if (!/^[a-z0-9][a-z0-9+.-]*[a-z0-9+.](:[a-z0-9]+)?$/.test(name))
    throw declarationError(`package ${name}`, 'this is not a name of a package')
  return name
}

const parsePackages = (output: string): ReadonlyMap<string, PackageHave> => {
  const lines = output.trimEnd().split('\n')
  const candidates = new Map(
    lines.flatMap((line) => {
      const [mark, name = '', version = '', ...more] = line.split('|')
      return mark === 'candidate' && more.length === 0 ? [[name, version] as const] : []
    }),
  )
  const rows = lines.filter((line) => !line.startsWith('candidate|')).map(parseRow)
  const native = rows.find(({ name }) => name === 'dpkg')?.architecture ?? unexpectedOutput('package', output)
  const found = new Map<string, PackageHave>()
  for (const { name, architecture, have: own } of rows) {
    const candidate = candidates.get(name)
    const have = own.state === 'absent' || candidate === undefined ? own : { ...own, candidate }
    found.set(`${name}:${architecture}`, have)
    if (architecture === native || architecture === 'all') found.set(name, have)
  }
  return found
}

const parseRow = (line: string) => {
  const [name, architecture, version, wanted, status, flag, ...more] = line.split('|')
  if (!name || architecture === undefined || version === undefined || !status || !flag || more.length > 0)
    return unexpectedOutput('package', line)
  const gone = status === 'not-installed' || status === 'config-files'
  const state = status === 'installed' && flag === 'ok' ? 'installed' : 'broken'
  const have: PackageHave = gone ? { state: 'absent' } : { state, version, hold: wanted === 'hold' }
  return { name, architecture, have }
}

const stateChange = (want: PackageWant, have: PackageHave): readonly Change[] => {
  if (want.state === have.state) return []
  const to = want.state === 'installed' && want.version !== undefined ? `installed ${want.version}` : want.state
  const held = want.state === 'installed' ? holdChange(want.hold, have.state !== 'absent' && have.hold) : []
  return [{ property: 'state', from: have.state, to }, ...held]
}

const versionChange = (want: string | undefined, have: string): readonly Change[] =>
  want === undefined || want === have ? [] : [{ property: 'version', from: have, to: want }]

const holdChange = (want: boolean | undefined, have: boolean): readonly Change[] =>
  want === undefined || want === have ? [] : [{ property: 'hold', from: have ? 'on' : 'off', to: want ? 'on' : 'off' }]

// One apt run for all packages is faster than one run each.
const applyPackages = (inputs: readonly ApplyInput<PackageWant, PackageHave>[]): string => {
  const all = inputs.map(({ id, want, have }) => ({ id, want, have: Unknown.is(have) ? undefined : have }))
  const present = all.flatMap(({ id, want, have }) =>
    want.state === 'installed' ? [{ id, ...want, version: have ? wantedVersion(want, have) : want.version, have }] : [],
  )
  const due = present.filter(
    ({ version, have }) => have?.state !== 'installed' || (version ?? have.version) !== have.version,
  )
  return aptFragment({
    install: due.map(({ id, version }) => withVersion(id, version)),
    remove: all.filter(({ want }) => want.state === 'absent').map(({ id }) => id),
    hold: present.filter(({ hold }) => hold === true).map(({ id }) => id),
    unhold: present.filter(({ hold }) => hold === false).map(({ id }) => id),
    pinned: due.some(({ version }) => version !== undefined),
    minimal: due.every(({ minimal }) => minimal),
    broken: due.some(({ have }) => have?.state === 'broken'),
  })
}
