import { basename, resolve } from 'node:path/posix'
import { isDeepStrictEqual } from 'node:util'
import { factory } from '../../declare/mistakes.ts'
import { checkOptions, type OptionsOf, optional } from '../../declare/options.ts'
import {
  declare,
  describe,
  type Resource,
  type ResourceType,
  stamped,
  Unknown,
  writtenBy,
} from '../../declare/resource.ts'
import { directoriesOf, followsWriteIn } from '../../declare/stamps.ts'
import { withWant } from '../../declare/steps.ts'
import type { Thing } from '../../declare/thing.ts'
import type { ThingKind, ThingState } from '../../declare/things.ts'
import { ConflictError } from '../../errors.ts'
import { cachedFor } from '../../local/cached.ts'
import { lookupBy } from '../../local/lookup.ts'
import { words } from '../../remote/shell.ts'
import { isPlainObject } from '../../secrets/secret.ts'
import { onlyAfterBoot } from '../common/after-boot.ts'
import { accumulated } from '../common/complementary.ts'
import { checkAccount, checkInputs, checkPath, declarationError } from '../common/declared.ts'
import { eachProbe } from '../common/each.ts'
import { type Read, reading } from '../common/reads.ts'
import { checkSeconds } from '../common/seconds.ts'
import { followsWriteOf } from '../common/writes-any.ts'
import { codeOf, codeOfText, removalChanges } from '../files/removal.ts'
import { projectHealth } from './compose-health.ts'
import { composeProgram } from './compose-program.ts'
import { ALL_SERVICES, type ComposeWant, convergeProject, endProject, probeProject } from './compose-script.ts'
import {
  type ComposeHave,
  doomedVolumes,
  parseProject,
  projectChanges,
  projectPaths,
  unsetVariables,
} from './compose-state.ts'

const COMPOSE_OPTIONS = {
  /** The prefix of its containers and volumes. Default: the name in the Compose file, or that of the directory. */
  name: optional('text'),
  /** Compose files on the host, relative to the directory. Default: those that Compose finds, such as compose.yaml. */
  files: optional('list'),
  /** Files on the host with the variables of the Compose files. Default: the file `.env`, if it exists. */
  envFiles: optional('list'),
  /** The active profiles. */
  profiles: optional('list'),
  /** Services that are meant to end with status 0. A service whose completion another one depends on is a job anyway. */
  jobs: optional('list'),
  /** Restarts the containers that started before one of these changed. An object has a list for each service. */
  restartOn: optional<readonly Resource[] | Readonly<Record<string, readonly Resource[]>>>('any'),
  /** Builds the images again after one of these changed, such as a checkout. Default: only missing images are built. */
  buildOn: optional<readonly Resource[]>('list'),
  /** Each probe asks the registries, and a tag that has moved is drift. Default: `false`. */
  latest: optional('flag'),
  /** Keeps containers whose service was removed or whose profile is off, as Ansible does. Default: `false`. */
  keepOrphans: optional('flag'),
  /** The user who runs Compose, and who alone may change the directory. It needs access to Docker. Default: `'root'`. */
  owner: optional('text'),
  /** The timeout of each of pulling, building, starting and becoming healthy. Default: `'600s'`. */
  within: optional('seconds'),
  /** With `false`, the containers are created and do not run. Default: `true`. */
  running: optional('flag'),
  /** Removes the containers and networks. Volumes, images and files stay. Default: `false`. */
  absent: optional('flag'),
  /** With `absent`, also deletes the named volumes that Compose created. The plan lists them. Default: `false`. */
  removeVolumes: optional('flag'),
  /** With `false`, a failed change is not undone. With `true`, it is undone even if a container has used a volume. */
  undo: optional('flag'),
}

export type ComposeOptions = OptionsOf<typeof COMPOSE_OPTIONS>

// Source: cli/options.go of github.com/compose-spec/compose-go
const USUAL_FILES = ['compose', 'docker-compose'].flatMap((name) =>
  ['yaml', 'yml', 'override.yaml', 'override.yml'].map((ending) => `${name}.${ending}`),
)

const readsOf = ({ directory, files, envFiles, owner }: ComposeWant): readonly Read[] =>
  [...(files.length > 0 ? files : USUAL_FILES), ...(envFiles.length > 0 ? envFiles : ['.env'])].map((file) => ({
    path: resolve(directory, file),
    reader: owner,
  }))

/** Containers stay while a declaration may mean the same project, under another name or in another directory. */
const projectThing = (id: string, { directory, name, owner, files, envFiles }: ComposeWant): Thing => {
  // Source: NormalizeProjectName of github.com/compose-spec/compose-go
  const project =
    name ??
    basename(directory)
      .toLowerCase()
      .replaceAll(/[^a-z0-9_-]/g, '')
      .replace(/^[_-]+/, '')
  const lacks = (label: string) =>
    `[ -z "$(timeout 30 docker ps -aq ${words(['--filter', `label=com.docker.compose.${label}`])} || echo unknown)" ]`
  return {
    kind: 'compose',
    id,
    identities: [`compose:${id}`],
    keptBy: [`compose project:${project}`, name === undefined ? `compose in:${directory}` : `compose:${directory}`],
    claims: [`compose project:${project}`, `compose in:${directory}`],
    path: directory,
    trace: JSON.stringify({ name, owner, files, envFiles }),
    isMissing: () => lacks(name === undefined ? `project.working_dir=${directory}` : `project=${name}`),
  }
}

export const composeType: ResourceType<ComposeWant, ComposeHave> = reading(readsOf, {
  name: 'compose',
  effect: 'none',
  ...eachProbe<ComposeWant, ComposeHave>('compose', (_, want, purpose) => probeProject(want, purpose), parseProject),
  diff: projectChanges,
  apply: ({ want, have, isImported = false }) =>
    want.state !== 'absent'
      ? convergeProject(want, isImported)
      : endProject(want, Unknown.is(have) ? [] : doomedVolumes(want, have).map(({ name }) => name)),
  health: (_, want, have) => (want.state === 'running' ? projectHealth(want, have) : []),
  faults: unsetVariables,
  prominent: true,
  program: composeProgram,
  inImage: onlyAfterBoot,
  things: (id, want) => (want.state === 'absent' ? [] : [projectThing(id, want)]),
  owners: {
    merge: (first, second) => merged(first, second),
    // the containers of a later role's profile are not orphans
    steps: (declarations) =>
      accumulated(declarations).map((step, index) =>
        index === declarations.length - 1 ? step : withWant(step, { ...step.resource.want, keepOrphans: true }),
      ),
  },
  paths: {
    writes: (_, { directory, owner }) => [{ path: `${directory}/`, becomes: 'as it is', user: owner }],
    among: (resource, resources) => ({
      ...requireOwnName(resource, resources),
      declaredFiles: {
        lastPlaces: filePlacesIn(resources),
        ownPlace: projectPlacesIn(resources).get(resource.id) ?? -1,
      },
    }),
  },
  restarts: { inputs: stamped, reasons: ['containers'] },
  order: {
    asksProgram: true,
    followsLaterChange: ({ stale }) => stale.length > 0,
    rechecks: ({ state }) => state !== 'absent',
    isOutdated: (want, follows) =>
      want.state !== 'absent' &&
      (followsWriteOf(projectPaths(want), follows) ||
        followsWriteIn(directoriesOf([...want.restartOn, ...want.buildOn]), follows)),
  },
})

const MUST_AGREE = ['owner', 'state', 'files', 'envFiles', 'removeVolumes'] as const

const merged = (first: ComposeWant, second: ComposeWant): ComposeWant | undefined =>
  MUST_AGREE.every((key) => isDeepStrictEqual(first[key], second[key]))
    ? {
        ...first,
        profiles: [...new Set([...first.profiles, ...second.profiles])],
        jobs: [...new Set([...first.jobs, ...second.jobs])],
        restartsOf: [...first.restartsOf, ...second.restartsOf],
        restartOn: [...first.restartOn, ...second.restartOn],
        buildOn: [...first.buildOn, ...second.buildOn],
        latest: first.latest || second.latest,
        keepOrphans: first.keepOrphans || second.keepOrphans,
        undo: first.undo === false ? false : (second.undo ?? first.undo),
        within: Math.max(first.within, second.within),
      }
    : undefined

/** The last index of a resource with each name. */
const placesBy = (namesOf: (resource: Resource) => readonly string[]) =>
  cachedFor(
    (resources: readonly Resource[]): ReadonlyMap<string, number> =>
      new Map(resources.flatMap((resource, place) => namesOf(resource).map((name) => [name, place] as const))),
  )

const filePlacesIn = placesBy((resource) =>
  writtenBy(resource).flatMap(({ path, becomes }) => (becomes === 'a file' ? path : [])),
)

const projectPlacesIn = placesBy(({ type, id }) => (type === composeType ? [id] : []))

const projectsByName = lookupBy<Resource>(({ type, want }) =>
  type === composeType && want.name !== undefined ? [want.name] : [],
)

const requireOwnName = (resource: Resource<ComposeWant>, resources: readonly Resource[]): ComposeWant => {
  const { id, want, at } = resource
  const namesakes = want.name === undefined ? [] : projectsByName(resources).filter([want.name])
  const rival = namesakes.find((other) => other.id !== id)
  if (rival === undefined) return want
  throw new ConflictError(`${describe(resource)} (${at}) and ${describe(rival)} (${rival.at}) have the same name`, {
    hint: 'give each project a name of its own',
  })
}

/** The containers of the Docker Compose project in a directory of the host. Declare its files first. @throws DeclarationError */
export const compose = factory((directory: string, options: ComposeOptions = {}): Resource<ComposeWant> => {
  const resource = `compose ${directory}`
  checkPath('compose', directory)
  checkOptions(resource, options, COMPOSE_OPTIONS)
  const problem = problemOf(directory, options)
  if (problem !== undefined) throw declarationError(resource, problem)
  const { name, files = [], envFiles = [], profiles = [], jobs = [], buildOn = [] } = options
  const restartsOf = restartsIn(options)
  const restartOn = restartsOf.flatMap(([, inputs]) => inputs)
  checkInputs(resource, [...restartOn, ...buildOn])
  const absolute = (path: string): string => checkPath('compose', resolve(directory, path))
  return declare(composeType, name === undefined ? directory : `${directory} // ${name}`, {
    directory,
    name,
    owner: checkAccount(resource, 'owner', options.owner ?? 'root'),
    state: options.absent ? 'absent' : options.running === false ? 'stopped' : 'running',
    files: files.map(absolute),
    envFiles: envFiles.map(absolute),
    profiles,
    jobs,
    restartsOf,
    restartOn,
    buildOn,
    latest: options.latest ?? false,
    keepOrphans: options.keepOrphans ?? false,
    removeVolumes: options.removeVolumes ?? false,
    undo: options.undo,
    within: checkSeconds(resource, 'within', options.within ?? '600s'),
  })
})

/** A project of the same name in another directory is not the one that Caravan has started. */
const stateOf = ({ orphan, network, elsewhere }: ComposeHave): ThingState =>
  elsewhere.length > 0 ? 'edited' : orphan.length + network.length > 0 ? 'present' : 'gone'

const removalType: typeof composeType = {
  ...composeType,
  diff: (_, have, plan) => removalChanges(stateOf(have), plan),
}

export const composeKind: ThingKind = {
  removal: ({ id, path = '', traces: [trace = '{}'] = [] }) =>
    declare(removalType, id, compose(path, { ...JSON.parse(trace), absent: true }).want),
  stateOf,
  declaration: ({ path = '', traces: [trace = '{}'] = [] }) => {
    const { name } = JSON.parse(trace)
    return codeOf('compose', path, `${name === undefined ? '' : `name: ${codeOfText(name)}, `}absent: true`)
  },
  phase: 'first',
}

const restartsIn = ({ restartOn = {} }: ComposeOptions): ComposeWant['restartsOf'] =>
  Object.entries(isPlainObject(restartOn) ? restartOn : { [ALL_SERVICES]: restartOn })

// Source of the names: the schema of github.com/compose-spec/compose-spec
const problemOf = (directory: string, options: ComposeOptions): string | undefined => {
  const { name, files = [], envFiles = [], profiles = [], jobs = [], absent, running, removeVolumes } = options
  if (/\.ya?ml$/.test(directory)) return 'it takes the directory of the project: list its Compose file in "files"'
  if (/^\/$|[\t\n]/.test(directory)) return 'the directory cannot be / or have a tab or a line break'
  if (name !== undefined && !/^[a-z0-9][a-z0-9_-]*$/.test(name))
    return 'the name must have only lower-case letters, digits, "-" and "_"'
  if ([...files, ...envFiles].some((path) => typeof path !== 'string')) return '"files" and "envFiles" take paths'
  if (restartsIn(options).some(([, inputs]) => !Array.isArray(inputs)))
    return '"restartOn" takes a list of resources, or such a list for each service'
  const wrong = [...profiles, ...jobs].filter((word) => typeof word !== 'string' || !/^([\w.-]+|\*)$/.test(word))
  if (wrong.length > 0) return `${JSON.stringify(wrong[0])} is not the name of a service or profile`
  if (absent && running) return 'it cannot be both absent and running'
  return removeVolumes && !absent ? '"removeVolumes" requires "absent"' : undefined
}
