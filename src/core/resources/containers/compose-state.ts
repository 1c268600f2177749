/** The observed state of a Compose project, and its differences. */
import { type Change, creation, type Fault, type PlanSoFar, type Resource } from '../../declare/resource.ts'
import { ForeignError, ProbeError } from '../../errors.ts'
import { didYouMean } from '../../text/nearest.ts'
import { unexpectedOutput } from '../common/observe.ts'
import { followsWriteOf, writesAny } from '../common/writes-any.ts'
import { type ComposeWant, namedServices } from './compose-script.ts'

export const nameAndRest = (line: string): readonly [string, string] => {
  const [name = '', ...rest] = line.split(' ')
  return [name, rest.join(' ')]
}

/** The lines of the probe that are drift, each with its reason for the plan. */
const REASONS = {
  missing: (service: string) => `${service} has no container`,
  stopped: (container: string) => `${container} is stopped`,
  active: (container: string) => `${container} runs`,
  paused: (container: string) => `${container} is paused`,
  outdated: (container: string) => `${container} differs in configuration, image or replicas`,
  stale: (container: string) => `${container} started before its files changed`,
  misled: (line: string) => nameAndRest(line).join(' may still use a former address of '),
  superseded: (service: string) => `the registry has another image for ${service}`,
  unbuilt: () => 'not built since its inputs changed',
  blocked: (why: string) => `Compose reports: ${why}`,
  rejected: (why: string) => `Compose rejects the present files: ${why}`,
}

/** The scripts that print them explain these. */
const FACTS = [
  'project',
  'service',
  'job',
  'idle',
  'built',
  'image',
  'copies',
  'edited',
  'container',
  'orphan',
  'elsewhere',
  'network',
  'volume',
  'unclaimed',
  'needs',
  'address',
  'peer',
  'port',
  'reaches',
  'unplugged',
  'mount',
  'unset',
  'process',
  'frozen',
  'time',
  'ended',
  'log',
] as const

type Kind = keyof typeof REASONS | (typeof FACTS)[number]

/** The rest of each line, sorted, by its first word. */
export type ComposeHave = Readonly<Record<Kind, readonly string[]>>

const CONTAINER = /^\S+ \S+ [a-z]+ -?\d+ \d+ \S+$/

export const parseProject = (output: string): ComposeHave => {
  const lines = new Map([...Object.keys(REASONS), ...FACTS].map((kind) => [kind, new Set<string>()]))
  for (const line of output.split('\n').filter((text) => text !== '')) {
    const [, kind = '', rest = ''] = /^(\w+) (.*)$/s.exec(line) ?? []
    if (!lines.has(kind) || (kind === 'container' && !CONTAINER.test(rest))) unexpectedOutput('compose', line)
    lines.get(kind)?.add(rest.trim())
  }
  return Object.fromEntries([...lines].map(([kind, rests]) => [kind, [...rests].sort()])) as Record<Kind, string[]>
}

/** The paths at which Compose may read. */
export const projectPaths = ({ directory, files, envFiles }: ComposeWant): readonly string[] => [
  directory,
  ...files,
  ...envFiles,
]

export const writesProject = (want: ComposeWant, resource: Resource): boolean => writesAny(resource, projectPaths(want))

/** Whether the path is outside the project, and only resources before the project declare it as a file. */
export const isDeclaredBefore = ({ directory, declaredFiles }: ComposeWant, path: string): boolean =>
  declaredFiles !== undefined &&
  (declaredFiles.lastPlaces.get(path) ?? Infinity) < declaredFiles.ownPlace &&
  !path.startsWith(`${directory}/`)

/** @throws ProbeError */
export const projectChanges = (want: ComposeWant, have: ComposeHave, plan: PlanSoFar): readonly Change[] => {
  const isRewritten = followsWriteOf(projectPaths(want), plan.follows)
  if (want.name === undefined && have.elsewhere.length > 0 && !isRewritten)
    throw new ForeignError(`a project of the same name in another directory has ${have.elsewhere.join(', ')}`, {
      hint: 'set name: a new one for a project of its own, or the same one to take those containers and volumes over',
    })
  requireOwnVolumes(want, have)
  if (want.state === 'absent') return removals(want, have)
  if (plan.nothingBefore) requireValid(want, have)
  const harmless = want.state === 'running' ? ['active'] : ['stopped', 'paused', 'stale', 'misled']
  const to = `${want.state} as declared`
  const reasons = [
    ...Object.entries(REASONS)
      .filter(([kind]) => !harmless.includes(kind))
      .flatMap(([kind, reasonOf]) => have[kind as Kind].map(reasonOf)),
    ...(want.state === 'running' ? replacedMounts(want, have, plan) : []),
    ...(want.keepOrphans ? [] : have.orphan.map((container) => `${container} has no service, and is removed`)),
    ...([...want.restartOn, ...want.buildOn].some(plan.triggersRestart) ? ['its inputs change'] : []),
  ]
  if (reasons.length === 0) return []
  if (have.container.length + have.orphan.length + have.rejected.length === 0) return [creation(to, 'containers')]
  const from = [...reasons, ...(isRewritten ? ['its files change'] : [])].join('; ')
  const isDown = want.state === 'running' && [...have.stopped, ...have.paused, ...have.missing].length > 0
  return [{ property: 'containers', from, to, ...(isDown && { was: 'stopped' }) }]
}

/** A container keeps the file that it has mounted, and a run replaces a file with a new one. */
const replacedMounts = (want: ComposeWant, have: ComposeHave, plan: PlanSoFar): readonly string[] =>
  have.mount.flatMap((line) => {
    const [container, path] = nameAndRest(line)
    if (!isDeclaredBefore(want, path)) return []
    return followsWriteOf([path], plan.follows) ? `${container} mounts ${path}, which changes` : []
  })

export const unsetVariables = (want: ComposeWant, { unset }: ComposeHave): readonly Fault[] => {
  if (unset.length === 0) return []
  const names = unset.map((name) => (name === '?' ? 'the word after a $ in a value' : name))
  return [
    {
      message: `Compose would use empty text for variables that are not set: ${names.join(', ')}`,
      hint: `set them in .env, write \${NAME:-} for an optional variable, or $$ for a dollar sign`,
      mayEndWith: (change) => writesProject(want, change) || change.type.name === 'command',
    },
  ]
}

/** Directories with the same last name share their volumes. Containers or a record prove whose they are. */
const requireOwnVolumes = ({ name, directory }: ComposeWant, { unclaimed, orphan, elsewhere }: ComposeHave): void => {
  if (name !== undefined || unclaimed.length === 0 || orphan.length > elsewhere.length) return
  throw new ForeignError(
    `${unclaimed.join(', ')} may belong to a project of the same name in another directory, because ${directory} has no containers`,
    { hint: "set name to the project's name to delete its volumes anyway, or leave removeVolumes out" },
  )
}

const requireValid = (want: ComposeWant, { rejected: [why], service: services }: ComposeHave): void => {
  if (why !== undefined)
    throw new ProbeError(`Compose rejects the project: ${why}`, {
      hint: `fix its files, or declare them before it. To check them: docker compose config -q in ${want.directory} on the host`,
    })
  const unknown = namedServices(want).find((service) => !services.includes(service))
  if (unknown !== undefined)
    throw new ProbeError(`the project has no active service ${unknown}${didYouMean(unknown, services)}`, {
      hint: 'check jobs, restartOn and profiles',
    })
}

const listed = (property: string, names: readonly string[], to: string): readonly Change[] =>
  names.length === 0 ? [] : [{ property, from: names.join(', '), to }]

export const doomedVolumes = ({ removeVolumes }: ComposeWant, have: ComposeHave) =>
  (removeVolumes ? have.volume : []).map(nameAndRest).map(([name, path]) => ({ name, path }))

const removals = (want: ComposeWant, have: ComposeHave): readonly Change[] => [
  ...listed('containers', have.orphan, 'absent'),
  ...listed('networks', have.network, 'absent'),
  ...doomedVolumes(want, have).map(({ name, path }) => ({
    property: 'volume',
    from: name,
    to: 'deleted',
    loses: path.startsWith('/') ? [path] : [],
  })),
]
