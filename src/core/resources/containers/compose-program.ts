/** A Compose project in a rollout. */
import type { ResourceType } from '../../declare/resource.ts'
import { isInputOf } from '../../declare/stamps.ts'
import { hostFunctions, sequence } from '../../local/host-script.ts'
import { quote } from '../../local/quote.ts'
import { writesAny } from '../common/writes-any.ts'
import { type ComposeWant, choosing, convergeProject, createProject } from './compose-script.ts'
import { type ComposeHave, isDeclaredBefore, nameAndRest, writesProject } from './compose-state.ts'

const sh = hostFunctions('resources/containers/images.sh')

/** For a question to Docker. */
const SECONDS = 30

export const composeProgram: NonNullable<ResourceType<ComposeWant, ComposeHave>['program']> = {
  runs: (_, { state }, { container, rejected }) => state === 'running' && container.length > 0 && rejected.length === 0,
  reads: (want, earlier, { mount }) =>
    earlier.type.program === undefined &&
    (writesProject(want, earlier) ||
      writesAny(
        earlier,
        mount.map((line) => nameAndRest(line)[1]).filter((path) => isDeclaredBefore(want, path)),
      ) ||
      isInputOf([...want.restartOn, ...want.buildOn], earlier)),
  create: (want) => (want.state === 'running' ? createProject(want) : ':'),
  lastError: (_, want) => sequence(choosing(want, SECONDS), sh.call('print_last_container_log')),
  hasOwnState: ({ state }, { container }) => state === 'running' && container.length > 0,
  undo: ({
    want,
    have: {
      project: [project = ''],
      container,
    },
  }) => {
    if (want.undo === false) return undefined
    const inProject = (...scripts: readonly string[]) => sequence(choosing(want, SECONDS), ...scripts)
    // the name of a new project is not known before its files exist
    if (container.length === 0) return { refusal: inProject(sh.call('print_if_started', want.directory)), recover: ':' }
    const saved = `"$undo"/${quote(`${project}.images`)}`
    const volumes = `"$undo"/${quote(`${project}.volumes`)}`
    const refusal = inProject(`${sh.call('print_new_writer', project)} ${saved}`)
    const guarded = {
      save: inProject(
        `${sh.call('print_project_images', project)} >${saved}`,
        `${sh.call('print_anonymous_volumes', project)} >${volumes}`,
        `${sh.call('hold_images', project)} ${saved}`,
        ': >"$undo/saved"',
      ),
      release: inProject(`${sh.call('release_images', project)} ${saved}`),
      ...(want.undo !== true && { refusal, limit: 'a new image runs on a volume' }),
    }
    const recover = inProject(
      `${sh.call('name_former_images')} ${saved}`,
      `${sh.call('attach_former_volumes', project, want.directory)} ${volumes}`,
      convergeProject({ ...want, latest: false, buildOn: [] }, true),
    )
    return { ...guarded, recover }
  },
}
