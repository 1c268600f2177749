/** The probe and the apply of a Compose project. */
import { hash } from 'node:crypto'
import { NOT_NEEDED, type Purpose, type Resource } from '../../declare/resource.ts'
import { compose, hostFunctions, sequence } from '../../local/host-script.ts'
import { words } from '../../remote/shell.ts'
import { pathsOf } from '../systemd/observe.ts'

const up = hostFunctions('resources/containers/up.sh')
const down = hostFunctions('resources/containers/down.sh')

/** In `restartsOf`: every service that is not a job. */
export const ALL_SERVICES = '*'

export type ComposeWant = Readonly<{
  directory: string
  name: string | undefined
  owner: string
  state: 'running' | 'stopped' | 'absent'
  files: readonly string[]
  envFiles: readonly string[]
  profiles: readonly string[]
  jobs: readonly string[]
  restartsOf: readonly (readonly [service: string, inputs: readonly Resource[]])[]
  /** All inputs of `restartsOf`, so that the plan warns of one that no role returns. */
  restartOn: readonly Resource[]
  buildOn: readonly Resource[]
  latest: boolean
  keepOrphans: boolean
  removeVolumes: boolean
  within: number
  undo?: boolean | undefined
  /** Indices among the host's resources: the last that writes each file, and the project's. */
  declaredFiles?: Readonly<{ lastPlaces: ReadonlyMap<string, number>; ownPlace: number }>
}>

/** Seconds for a request of the probe. */
const PROBING = 50

/** The services that the options name. */
export const namedServices = ({ jobs, restartsOf }: ComposeWant): readonly string[] =>
  [...jobs, ...restartsOf.map(([service]) => service)].filter((service) => service !== ALL_SERVICES)

/** An empty file with the time of the last build. */
const buildStamp = ({ directory, name = '', buildOn }: ComposeWant): string =>
  `/var/lib/caravan/compose/${hash('sha256', [name, directory, ...pathsOf(buildOn)].join('\n')).slice(0, 32)}.built`

export const choosing = (
  { directory, name, owner, files, envFiles, profiles }: ComposeWant,
  seconds: number,
): string => {
  const options = [
    ...(name === undefined ? [] : [`--project-name=${name}`]),
    `--project-directory=${directory}`,
    ...files.map((file) => `--file=${file}`),
    ...envFiles.map((file) => `--env-file=${file}`),
    ...profiles.map((profile) => `--profile=${profile}`),
  ]
  return sequence(
    up.call('choose_project', directory, owner, seconds),
    `with_options() { local command="$1"; shift; "$command" ${words(options)} "$@"; }`,
  )
}

const definingDrift = (want: ComposeWant): string => {
  const questions = sequence(
    `${up.call('print_outdated')} "$2"`,
    `${up.call('print_edited')} "$1" "$2"`,
    `${up.call('print_peers')} "$project" "$1" "$2"`,
    ...want.restartsOf.map(
      ([service, inputs]) => `${up.call('print_stale')} "$2" ${words([service, ...pathsOf(inputs)])}`,
    ),
    want.buildOn.length > 0
      ? up.call('print_if_newer', 'unbuilt images', buildStamp(want), ...pathsOf(want.buildOn))
      : '',
    want.latest ? `${up.call('print_superseded')} "$1"` : '',
  )
  return compose`print_drift() {\n${questions}\n}`
}

export const probeProject = (want: ComposeWant, purpose?: Purpose): string =>
  want.state !== 'absent'
    ? sequence(
        choosing(want, PROBING),
        definingDrift(want),
        up.call('probe_project', want.jobs.join(' '), purpose === 'health'),
      )
    : sequence(choosing(want, PROBING), down.call('probe_remains', want.directory, want.name ?? '', want.removeVolumes))

/** `mayLackVariables`: Compose may put empty text in place of a variable, as with Ansible, or before an undo. */
export const convergeProject = (want: ComposeWant, mayLackVariables: boolean): string => {
  const { name, keepOrphans, within } = want
  const jobs = want.jobs.join(' ')
  return sequence(
    choosing(want, within),
    definingDrift(want),
    up.call('require_project', name !== undefined, jobs, ...namedServices(want)),
    mayLackVariables ? '' : up.call('require_variables'),
    up.call('prepare_project', want.state, keepOrphans, buildStamp(want), NOT_NEEDED),
    want.state === 'running' ? up.call('start_project', jobs, within) : up.call('stop_project'),
    `${up.call('record_volumes')} "$project" ${words([want.directory])}`,
  )
}

/** Containers that exist stay as they are. */
export const createProject = (want: ComposeWant): string =>
  sequence(choosing(want, want.within), up.call('run_compose', 'create', '--no-recreate'))

/** @param volumes those that the plan has listed as losses */
export const endProject = (want: ComposeWant, volumes: readonly string[]): string => {
  const { directory, name, within } = want
  return sequence(
    choosing(want, within),
    down.call('end_project', directory, name ?? '', name !== undefined),
    volumes.length > 0 ? down.call('run_docker', 'volume', 'rm', '--force', ...volumes) : '',
  )
}
