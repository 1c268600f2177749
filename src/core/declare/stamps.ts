import { hash } from 'node:crypto'
import { amended } from './amended.ts'
import { type Follows, type Resource, stamped, writtenBy } from './resource.ts'
import { directoriesAbove, writingWithin } from './search-keys.ts'

/** The directory of the change stamps. A missing stamp is not part of any digest. */
export const STAMPS = '/var/lib/caravan/changed/by-type'

/** The file that a run rewrites before each change of a resource whose `restarts.inputs` is `stamped`. */
export const typedStampOf = ({ type, id }: Resource): string =>
  `${STAMPS}/${hash('sha256', `${type.name} ${id}`).slice(0, 32)}`

/**
 * The host paths that show a change of a resource. They include the stamp that all types with its id share on hosts
 * of an older Caravan, so the records there stay valid.
 */
export const inputsOf = (resource: Resource): readonly string[] => {
  if (resource.watchedStamp !== undefined) return [resource.watchedStamp]
  const inputs = resource.type.restarts?.inputs
  const paths = inputs?.(resource.id, resource.want) ?? []
  return inputs === stamped ? [...paths, typedStampOf(resource)] : paths
}

/**
 * Lets any resource notify as in Ansible, where only a change by a run counts. All resources with one name share a stamp.
 * @returns the resource to declare, and that for `restartOn`, `reloadOn` or `on`
 */
export const signalling = (resource: Resource, name: string): Readonly<Record<'declared' | 'input', Resource>> => {
  const watchedStamp = `${STAMPS}/${hash('sha256', `signal ${name}`).slice(0, 32)}`
  return {
    declared: amended(resource, { stampsToRenew: [...(resource.stampsToRenew ?? []), watchedStamp] }),
    input: amended(resource, { watchedStamp }),
  }
}

/** An empty file that is older than every change that Caravan has made on a host. */
export const FIRST_CHANGE = '/var/lib/caravan/first-change'

/** An input path with a trailing slash stands for all that the directory holds. */
export const isDirectoryInput = (path: string): boolean => path.endsWith('/')

export const directoriesOf = (inputs: readonly Resource[] = []): readonly string[] =>
  inputs.flatMap(inputsOf).filter(isDirectoryInput)

/** Whether a resource declares a path below one of these directories. */
export const writesIn = (directories: readonly string[], resource: Resource): boolean =>
  directories.some((directory) => writtenBy(resource).some(({ path }) => path.startsWith(directory)))

/** Whether an earlier change declares a path below one of these directories. */
export const followsWriteIn = (directories: readonly string[], follows: Follows | undefined): boolean =>
  follows?.((earlier) => writesIn(directories, earlier), directories.map(writingWithin)) ?? false

export const inputDirectoriesOf = ({ type, want }: Resource): readonly string[] => type.order?.directories?.(want) ?? []

/** The paths that show a change of these inputs. */
export const inputPathsOf = (inputs: readonly Resource[]): readonly string[] =>
  inputs.flatMap((input) => [input, ...(input.relays ?? [])]).flatMap(inputsOf)

/** The input paths that a change of the resource changes. */
export const changedInputsOf = (resource: Resource): ReadonlySet<string> =>
  new Set([
    ...inputsOf(resource),
    ...(resource.stampsToRenew ?? []),
    ...writtenBy(resource).flatMap(({ path }) => directoriesAbove(path)),
  ])

/** Whether a change of the resource changes one of these inputs. */
export const isInputOf = (inputs: readonly Resource[], resource: Resource): boolean => {
  const changed = changedInputsOf(resource)
  return inputPathsOf(inputs).some((path) => changed.has(path))
}
