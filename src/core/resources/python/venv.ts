import { isDeepStrictEqual } from 'node:util'
import { factory } from '../../declare/mistakes.ts'
import { checkOptions, type OptionsOf, optional } from '../../declare/options.ts'
import {
  type Change,
  codeUnlessNew,
  creation,
  declare,
  type Placed,
  type PlanSoFar,
  type Resource,
  type ResourceType,
  stamped,
  Unknown,
} from '../../declare/resource.ts'
import { writingAround } from '../../declare/search-keys.ts'
import { directoriesOf, followsWriteIn } from '../../declare/stamps.ts'
import { withoutRepeats, withWant } from '../../declare/steps.ts'
import { checkEnvironment } from '../../remote/as-user.ts'
import { type Secret, secretsIn } from '../../secrets/secret.ts'
import { accumulated, complementary } from '../common/complementary.ts'
import { checkAccount, checkInputs, checkPath, declarationError } from '../common/declared.ts'
import { eachProbe } from '../common/each.ts'
import { need, needPath } from '../common/need.ts'
import { unexpectedOutput } from '../common/observe.ts'
import { faultsOfReads, reading } from '../common/reads.ts'
import { checkSeconds } from '../common/seconds.ts'
import { followsWriteOf, writesAny } from '../common/writes-any.ts'
import { isSystemPath } from '../files/absent.ts'
import { filledThing } from '../files/removal.ts'
import { writesInto } from '../trees/staging.ts'
import { exclusiveTreesIn, readsOf } from './venv-paths.ts'
import { applyVenv, probeVenv, type VenvWant } from './venv-script.ts'

const VENV_OPTIONS = {
  /** Lines of a requirements file, such as `'gunicorn==23.0.0'`, `'-e /srv/shop'` or `'-c /srv/constraints.txt'`. */
  packages: optional('list'),
  /** The path of a requirements file on the host. A path in it, such as `-e .`, is relative to its directory. */
  requirements: optional('text'),
  /** The names of packages that are removed, even if another one depends on them. */
  without: optional('list'),
  /** Each probe asks the index, and a newer version that the requirements allow is drift. It needs pip 22.2. Default: `false`. */
  latest: optional('flag'),
  /** Installs the packages of paths and URLs again after one of these changed, such as a checkout. */
  reinstallOn: optional<readonly Resource[]>('list'),
  /** The interpreter, such as `python3.12`, from 3.8 on. Default: unchanged, or `python3` for a new venv. */
  python: optional('text'),
  /** Whether it also has the packages of the system. Default: unchanged, or not for a new venv. */
  systemPackages: optional('flag'),
  /** The user who owns it and runs pip. Default: `'root'`. */
  owner: optional<string | number>('any'),
  /** Further arguments of `pip install`, such as `['--no-deps']`. The process list shows them. */
  pipArguments: optional('list'),
  /** Variables for pip, such as `PIP_INDEX_URL`. A secret is never shown. */
  env: optional<Readonly<Record<string, string | number | Secret>>>('any'),
  /** The timeout of the installation. Default: `'1800s'`. */
  within: optional('seconds'),
}

export type VenvOptions = OptionsOf<typeof VENV_OPTIONS>

const KINDS = ['defect', 'lacks', 'system', 'stale', 'reads', 'unreadable', 'theirs', 'due'] as const

/** The rest of each line of the probe, by its first word. */
type VenvHave = Readonly<Record<(typeof KINDS)[number], readonly string[]>>

const parse = (output: string): VenvHave => {
  const lines = output.split('\n').filter((line) => line !== '')
  const rests = (kind: string) =>
    lines.flatMap((line) => (line.startsWith(`${kind} `) ? line.slice(kind.length + 1) : []))
  if (lines.length === 0 || KINDS.flatMap(rests).length < lines.length) unexpectedOutput('venv', output)
  return Object.fromEntries(KINDS.map((kind) => [kind, rests(kind)])) as Record<keyof VenvHave, string[]>
}

const REINSTALL: Change = { property: 'sources', from: 'changed', to: 'installed again' }

const diff = (want: VenvWant, have: VenvHave, plan: PlanSoFar): readonly Change[] => {
  need(plan, have.lacks.length === 0, `${have.lacks[0]} or the package python3-venv is not installed`)
  const [defect] = have.defect
  if (defect !== undefined)
    return [defect === 'absent' ? creation() : { property: 'state', from: defect, to: 'made again' }]
  for (const path of have.unreadable)
    needPath(plan, path, false, `there is no file ${path} that ${want.owner} can read`)
  // only the probe finds the files that a requirements file includes
  const isRewritten = plan.follows?.(
    (earlier) => writesAny(earlier, have.reads) && !writesAny(earlier, sourcesOf(want)),
    have.reads.flatMap(writingAround),
  )
  const reasons = [...have.due, ...(isRewritten || have.unreadable.length > 0 ? ['its requirements change'] : [])]
  return [
    ...systemChange(want, have.system[0]),
    ...(reasons.length > 0 ? [{ property: 'packages', from: reasons.join('; '), to: 'as declared' }] : []),
    ...(have.stale.length > 0 || changesInputs(want, plan) ? [REINSTALL] : []),
  ]
}

const systemChange = ({ systemPackages }: VenvWant, from = ''): readonly Change[] =>
  `${systemPackages ?? from}` === from ? [] : [{ property: 'systemPackages', from, to: `${systemPackages}` }]

const changesInputs = ({ reinstallOn }: VenvWant, { triggersRestart, follows }: PlanSoFar) =>
  reinstallOn.some(triggersRestart) || followsWriteIn(directoriesOf(reinstallOn), follows)

const sourcesOf = ({ requirements, packages }: VenvWant): readonly string[] => [
  ...requirements,
  ...packages.filter((line) => /^\/.*\.(whl|zip|gz)$/.test(line)),
]

// Source: "Names and normalization" of packaging.python.org
const nameIn = (line: string): string => (/^[\w.-]*/.exec(line)?.[0] ?? '').toLowerCase().replaceAll(/[-_.]+/g, '-')

/** The name of a package that is both wanted and removed, or that has two exact versions. */
const contradictionIn = ({ packages, without }: VenvWant): string | undefined =>
  packages.map(nameIn).find((name) => {
    const pins = packages.flatMap((line) =>
      nameIn(line) === name ? (/^[^;]*==\s*([\w.]+)$/.exec(line)?.[1] ?? []) : [],
    )
    return without.map(nameIn).includes(name) || new Set(pins).size > 1
  })

const merge = (first: VenvWant, second: VenvWant): VenvWant | undefined => {
  const shared = { within: Math.max(first.within, second.within), latest: first.latest || second.latest }
  const both = complementary({ ...first, ...shared }, { ...second, ...shared }, [
    'packages',
    'requirements',
    'without',
    'reinstallOn',
  ])
  return both && contradictionIn(both) === undefined ? both : undefined
}

/** The files and lines that may limit a version, which are all but bare names. */
const limitsOf = ({ requirements, packages }: VenvWant): readonly string[] => [
  ...requirements,
  ...packages.filter((line) => !/^\w[\w.-]*$/.test(line)),
]

/** A step upgrades only if it has the limits of all roles, because a later one would undo the upgrade. */
const steps = (declarations: readonly Placed<VenvWant>[], _: unknown, merged: VenvWant) => {
  const limited = accumulated(declarations).map((step) => {
    const { want } = step.resource
    const hasAllLimits = limitsOf(merged).every((limit) => limitsOf(want).includes(limit))
    return withWant(step, { ...want, latest: want.latest && hasAllLimits })
  })
  return withoutRepeats(limited, isDeepStrictEqual)
}

export const venvType: ResourceType<VenvWant, VenvHave> = reading(readsOf, {
  name: 'venv',
  effect: codeUnlessNew,
  ...eachProbe<VenvWant, VenvHave>('venv', (_, want) => probeVenv(want), parse),
  diff,
  apply: ({ want, have, changes }) =>
    applyVenv(
      want,
      Unknown.is(have) ? want.reinstallOn.length > 0 : changes.some(({ property }) => property === REINSTALL.property),
    ),
  sensitive: ({ env }) => secretsIn(env).length > 0,
  faults: (want, { theirs }) =>
    faultsOfReads(
      theirs
        .filter((path) => !readsOf(want).some((read) => read.path === path))
        .map((path) => ({ read: { path }, reason: 'a requirements file names it' })),
    ),
  things: (path) => [filledThing('venv', path)],
  owners: { merge, steps },
  paths: {
    writes: (_, want) => writesInto(want.path, want),
    among: ({ want }, resources) => ({ ...want, trees: exclusiveTreesIn(resources) }),
  },
  restarts: { nonDisruptive: () => true, inputs: stamped, reasons: ['packages'] },
  order: { isOutdated: (want, follows) => followsWriteOf(sourcesOf(want), follows) },
})

/** A virtual environment of Python with these packages. The host needs `python3-venv`. @throws DeclarationError */
export const venv = factory((path: string, options: VenvOptions = {}): Resource<VenvWant> => {
  const resource = `venv ${path}`
  checkOptions(resource, options, VENV_OPTIONS)
  if (isSystemPath(checkPath('venv', path)))
    throw declarationError(
      resource,
      'this is a part of the system',
      'give it a directory of its own, such as /opt/shop/venv',
    )
  const {
    packages = [],
    requirements,
    without = [],
    reinstallOn = [],
    python,
    systemPackages,
    pipArguments,
    env,
  } = options
  checkLists(resource, options)
  checkInputs(resource, reinstallOn)
  checkEnvironment(resource, env ?? {})
  const want = {
    path,
    owner: checkAccount(resource, 'owner', options.owner ?? 'root'),
    packages: packages.map((line) => line.trim()),
    requirements: requirements === undefined ? [] : [checkPath('venv', requirements)],
    without,
    reinstallOn,
    latest: options.latest ?? false,
    within: checkSeconds(resource, 'within', options.within ?? '1800s'),
    python,
    systemPackages,
    pipArguments,
    env,
  }
  const twice = contradictionIn(want)
  if (twice !== undefined) throw declarationError(resource, `it has two versions of ${twice}, or also removes it`)
  return declare(venvType, path, want)
})

const checkLists = (resource: string, { packages = [], without = [], pipArguments = [] }: VenvOptions): void => {
  if ([...packages, ...without, ...pipArguments].some((text) => typeof text !== 'string' || !/^[^\0\r\n]+$/.test(text)))
    throw declarationError(resource, 'each package and argument must be one line of text', 'pass a secret through env')
  if (without.some((name) => !/^\w[\w.-]*$/.test(name)))
    throw declarationError(resource, '"without" takes names without versions')
}
