import { join } from 'node:path/posix'
import { isDeepStrictEqual } from 'node:util'
import {
  type ApplyInput,
  type Change,
  codeUnlessNew,
  creates,
  creation,
  declare,
  type Fault,
  type PlanSoFar,
  type Resource,
  type ResourceType,
  Unknown,
  type Warning,
  writtenBy,
} from '../../declare/resource.ts'
import { followsType, writingAround } from '../../declare/search-keys.ts'
import { followsWriteIn, writesIn } from '../../declare/stamps.ts'
import type { ThingKind } from '../../declare/things.ts'
import { consecutive } from '../../local/consecutive.ts'
import { sequence } from '../../local/host-script.ts'
import { need } from '../common/need.ts'
import { type Read, reading } from '../common/reads.ts'
import { aptFragment } from './apt.ts'
import { failIfUnknown, refuseBlocked } from './blocked.ts'
import { fileNameOf, finishDebs, stageDebs } from './deb.ts'
import { type PackageHave, type PackageWant, parsePackages, probePackages, requestOf } from './observe-packages.ts'
import { failIfReplacesResolvconf } from './resolver-conflict.ts'

type Wanted = Extract<PackageWant, { state: 'installed' }>
type Present = Exclude<PackageHave, { state: 'absent' }>

const readsOf = (want: PackageWant): readonly Read[] =>
  want.state === 'installed' && want.deb?.path !== undefined ? [{ path: want.deb.path, isChecked: true }] : []

/** These change only apt's records. */
const RECORDS = ['hold', 'mark']

const isRecord = ({ property }: Change): boolean => RECORDS.includes(property)

export const packageType: ResourceType<PackageWant, PackageHave> = reading(readsOf, {
  name: 'package',
  effect: (changes) =>
    changes.length > 0 && changes.every(({ property }) => property === 'mark') ? 'none' : codeUnlessNew(changes),
  observes: (_, want) =>
    // the latest version may come from a repository in any directory
    want.state === 'installed' && (want.latest || want.newest)
      ? ['/']
      : ['/etc/apt', '/etc/dpkg', '/var/lib/apt', '/var/lib/dpkg', ...readsOf(want).map(({ path }) => path)],
  probe: probePackages,
  parse: parsePackages,
  diff: (want, have, plan) => {
    if (want.state === 'installed' && have.state === 'absent') refuseUninstallable(want, have, plan)
    if (want.state === 'absent' || have.state !== 'installed') return stateChange(want, have)
    const real = mayBecomeReal(have, plan)
      ? [{ property: 'state', from: `provided by ${have.provider}`, to: 'installed' }]
      : []
    const mark = have.isAutomatic ? [{ property: 'mark', from: 'automatic', to: 'manual' }] : []
    return [...real, ...versionChange(want, have), ...holdChange(want.hold, have.hold), ...mark]
  },
  apply: (input) => applyPackages([input]),
  faults: (_, have) => faultsOf(have),
  warnings: (want, have) => (want.state === 'installed' && have.state !== 'absent' ? latestWarnings(want, have) : []),
  things: (id, { state }) => (state === 'absent' ? [] : [{ kind: 'package', id, identities: [`package:${id}`] }]),
  owners: {
    merge: (one, other) => {
      if (one.state === 'absent' || other.state === 'absent') return one.state === other.state ? one : undefined
      const contradicts = (['version', 'hold', 'release', 'deb'] as const).some(
        (key) => one[key] !== undefined && other[key] !== undefined && !isDeepStrictEqual(one[key], other[key]),
      )
      const { minimal, ...both } = { ...one, ...other }
      if (contradicts || ((both.release || both.latest) && (both.version || both.deb))) return undefined
      return one.minimal && other.minimal ? { ...both, minimal: true } : both
    },
  },
  guards: {
    rehearse: ({ id, want, have, changes }, { all, others, later = [] }, thorough) => {
      const mayAddSource =
        all.some(changesSources) ||
        others.some(
          ({ kind, resource }) => kind === 'provisional' || resource.type.order?.asksProgram || resource.want.deb,
        )
      if (mayAddSource || Unknown.is(have) || want.state === 'absent' || want.deb) return undefined
      const conflict = have.state === 'absent' ? failIfReplacesResolvconf(id, [...all, ...later]) : undefined
      if (!mayLack({ id, want, have, changes }, thorough)) return conflict
      // the host keeps apt's answer to the first question, which covers the later packages too
      const isAsked = others.some(
        ({ resource, ...work }) => resource.type.name === 'package' && mayLack({ ...resource, ...work }, thorough),
      )
      return sequence(conflict ?? '', failIfUnknown(requestOf(id, want), isAsked ? [] : requestsIn(later)))
    },
  },
  restarts: {
    inputs: (id) => [`/var/lib/dpkg/info/${id}.md5sums`],
    ignores: RECORDS,
    // a new package stops nothing, but a version change restarts the package's services
    nonDisruptive: (changes) => changes.every((change) => isRecord(change) || creates(change)),
  },
  order: {
    installs: (changes) => (changes.some((change) => !isRecord(change) && !change.removes) ? 'package' : undefined),
    ifInstalled: ({ state }) =>
      state === 'absent'
        ? [{ property: 'state', from: '(another package may need it)', to: 'absent', removes: true }]
        : [],
    isOutdated: (want, follows) => {
      if (want.state === 'installed' && want.latest) return followsWriteIn(SOURCES, follows)
      const { path, sha256 } = (want.state === 'installed' && want.deb) || {}
      if (path === undefined || sha256 !== undefined) return false
      const writesDeb = (earlier: Resource) =>
        writtenBy(earlier).some((written) => `${path}/`.startsWith(join(written.path, '/')))
      return followsType(['command'], follows) || follows(writesDeb, writingAround(path))
    },
  },
  batches: {
    applyAll: (inputs) =>
      inputs.some(({ want }) => want.state === 'installed' && want.staysMinimal)
        ? Promise.all(byMinimal(inputs).map(async (own) => ({ count: own.length, text: await applyPackages(own) })))
        : applyPackages(inputs),
    // apt installs the recommended packages of all or of none
    transaction: (want, [first]) =>
      want.state === 'installed' && !want.deb && (first?.was === 'absent' || first?.property === 'mark')
        ? `install${want.minimal ? ' minimal' : ''}`
        : undefined,
  },
})

/** Whether only new lists can show that apt has the package. */
const mayLack = (
  { id, want, have, changes }: Readonly<{ id: string; want: PackageWant; have?: unknown; changes: readonly Change[] }>,
  thorough: boolean,
): boolean => {
  if (Unknown.is(have) || want.state === 'absent' || want.deb) return false
  const observed = have as PackageHave | undefined
  const unknown = observed?.state === 'absent' ? observed.unknown : undefined
  const isDoubtful = requestOf(id, want) !== id && !changes.every(isRecord)
  return unknown === 'no lists' ? thorough : Boolean(unknown) || isDoubtful
}

const SOURCES = ['/etc/apt/']

const changesSources = (resource: Resource): boolean => writesIn(SOURCES, resource)

/** @throws ProbeError */
const refuseUninstallable = (
  { deb }: Wanted,
  have: Extract<PackageHave, { state: 'absent' }>,
  plan: PlanSoFar,
): void => {
  if (have.blocked !== undefined) refuseBlocked(have.blocked)
  need(plan, !have.lacksDeb, `there is no file ${deb?.path}`)
}

/** A new repository may have a real package with a name that is virtual so far. */
const mayBecomeReal = ({ provider }: PackageHave, { follows }: PlanSoFar) =>
  provider !== undefined && (followsWriteIn(SOURCES, follows) || followsType(['command'], follows))

const requestsIn = (resources: readonly Resource[]): readonly string[] =>
  resources.flatMap((resource) => {
    if (resource.type.name !== packageType.name) return []
    const want = resource.want as PackageWant
    return want.state === 'absent' || want.deb ? [] : [requestOf(resource.id, want)]
  })

const stateChange = (want: PackageWant, have: PackageHave): readonly Change[] => {
  if (want.state === have.state) return []
  if (want.state === 'absent') return [{ property: 'state', from: have.state, to: 'absent', removes: true }]
  const origin = want.release ?? (want.deb && fileNameOf(want.deb))
  const to = ['installed', want.version, origin && `from ${origin}`].filter(Boolean).join(' ')
  if (have.state === 'absent') return [creation(to), ...holdChange(want.hold, false)]
  return [{ property: 'state', from: have.state, to }, ...holdChange(want.hold, have.hold)]
}

const matches = (pattern: string, version: string): boolean =>
  new RegExp(`^${pattern.replaceAll(/[.+]/g, '\\$&').replaceAll('*', '.*')}$`).test(version)

/** A hold that no role declares is a person's decision. */
const followsLatest = ({ latest, hold }: Wanted, have: PackageHave | undefined): boolean =>
  latest === true && (hold !== undefined || have?.state === 'absent' || !have?.hold)

const latestWarnings = (want: Wanted, have: Present): readonly Warning[] => {
  const { version, candidate = version } = have
  const held = {
    message: `a held package stays at ${version}, although the latest is ${candidate}`,
    hint: 'apt-mark showhold on the host names it. Declare its hold to upgrade it',
  }
  return want.latest && !followsLatest(want, have) && candidate !== version ? [held] : []
}

const STALE: Fault = {
  message: 'new package lists cannot be read, so the latest version is unknown',
  hint: 'apt-get update on the host shows the cause',
  mayEndWith: () => true,
}

const conflictWith = (removed: string): Fault => ({
  message: `apt would remove ${removed} to install it`,
  hint: 'declare that with packages.absent() before it, or choose another package',
  mayEndWith: (change) => change.want.state === 'absent' || change.type.name === 'command' || changesSources(change),
})

const faultsOf = (have: PackageHave): readonly Fault[] => {
  if (have.state === 'absent') return have.removes === undefined ? [] : [conflictWith(have.removes)]
  return have.isStale ? [STALE] : []
}

const wantedVersion = (want: Wanted, have: PackageHave | undefined): string | undefined =>
  want.version ?? ((want.newest || followsLatest(want, have)) && have?.state !== 'absent' ? have?.candidate : undefined)

const versionChange = (want: Wanted, have: Present): readonly Change[] => {
  const change = (to: string) => [{ property: 'version', from: have.version, to }]
  const version = wantedVersion(want, have)
  if (version !== undefined && !matches(version, have.version)) return change(version)
  if (have.isBehind) return change(`that of ${want.release}`)
  if (want.deb === undefined) return []
  if (have.debVersion !== undefined && have.debVersion !== have.version) return change(have.debVersion)
  if (have.isOtherBuild && !have.lacksDeb) return change(`that of ${fileNameOf(want.deb)}`)
  if (have.debVersion !== undefined) return []
  // a file on the host is often deleted after its installation
  const isUnneeded = have.lacksDeb || version === have.version
  return isUnneeded ? [] : change(`that of ${fileNameOf(want.deb)}`)
}

const holdChange = (want: boolean | undefined, have: boolean): readonly Change[] =>
  want === undefined || want === have ? [] : [{ property: 'hold', from: have ? 'on' : 'off', to: want ? 'on' : 'off' }]

type Input = ApplyInput<PackageWant, PackageHave>

/** Consecutive packages that agree in `minimal`. A removal stays with the next installation, which may replace it. */
const byMinimal = (inputs: readonly Input[]): readonly (readonly Input[])[] => {
  const installed = (all: readonly Input[]) => all.flatMap(({ want }) => (want.state === 'installed' ? want : []))
  const isMinimal = inputs.map((_, index) => (installed(inputs.slice(index))[0] ?? installed(inputs).at(-1))?.minimal)
  return consecutive([...inputs.entries()], ([one], [next]) => isMinimal[one] === isMinimal[next]).map((group) =>
    group.map(([, input]) => input),
  )
}

// One apt run for all packages is faster than one run each.
const applyPackages = async (inputs: readonly Input[]): Promise<string> => {
  const present = inputs.flatMap(({ id, want, have: observed, changes }) => {
    if (want.state === 'absent') return []
    const have = Unknown.is(observed) ? undefined : observed
    // an earlier change may have replaced the file, or added a repository
    const mayDiffer = want.deb !== undefined || have?.provider !== undefined || followsLatest(want, have)
    const isRecheck = mayDiffer && changes.some(({ property }) => property === 'state')
    const isDue = have?.state !== 'installed' || isRecheck || versionChange(want, have).length > 0
    const name = isRecheck ? id : (have?.provider ?? id)
    return [{ ...want, name, version: want.latest ? undefined : wantedVersion(want, have), have, isDue }]
  })
  const due = present.filter(({ isDue }) => isDue)
  const debs = due.flatMap(({ name, deb, version, have }) =>
    deb ? [{ name, deb, version, isOptional: have?.state === 'installed' && have.lacksDeb === true }] : [],
  )
  const [first] = inputs
  return aptFragment({
    install: due.flatMap((want) => (want.deb ? [] : [requestOf(want.name, want)])),
    ...(first && debs.length > 0 && { staging: await stageDebs(debs, first.upload), finishing: finishDebs() }),
    remove: inputs.filter(({ want }) => want.state === 'absent').map(({ id }) => id),
    hold: present.filter(({ hold }) => hold === true).map(({ name }) => name),
    unhold: present.filter(({ hold }) => hold === false).map(({ name }) => name),
    manual: present.filter(({ have }) => have?.state === 'installed' && have.isAutomatic).map(({ name }) => name),
    pinned: due.some(({ version, deb }) => version !== undefined || deb !== undefined),
    minimal: due.every(({ minimal }) => minimal),
    broken: due.some(({ have }) => have?.state === 'broken'),
  })
}

export const packageKind: ThingKind = {
  removal: ({ id }) => declare(packageType, id, { state: 'absent' }),
  holdsData: true,
  declaration: ({ id }) => `packages.absent(['${id}'])`,
}
