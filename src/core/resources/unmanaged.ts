import { amended } from '../declare/amended.ts'
import { factory } from '../declare/mistakes.ts'
import { declare, describe, type Resource, type ResourceType } from '../declare/resource.ts'
import { cachedFor } from '../local/cached.ts'
import { declarationError } from './common/declared.ts'

const unmanagedType: ResourceType<object, null> = {
  name: 'unmanaged',
  effect: 'none',
  probe: () => ':',
  parse: (_, all) => all.map(() => null),
  diff: () => [],
  apply: () => ':',
}

/** The resources, with what each `unmanaged` wraps in its place. For a type that removes all that is not declared. */
export const withUnmanaged = cachedFor((resources: readonly Resource[]): readonly Resource[] =>
  resources.flatMap((resource) => (resource.type === unmanagedType ? (resource.releases ?? []) : resource)),
)

/**
 * Keeps these things as they are on the host, and makes Caravan forget that it created them. Delete the declaration once
 * each host has had a run with it, unless it protects them from an `exclusive`. @throws DeclarationError
 */
export const unmanaged = factory((resources: Resource | readonly Resource[]): Resource => {
  const releases = [resources].flat()
  if (releases.length === 0 || !releases.every((resource) => typeof resource?.type?.probe === 'function'))
    throw declarationError(
      'unmanaged',
      'it takes a resource, or a list of them',
      "unmanaged(file(PATH, { content: '' }))",
    )
  return amended(declare(unmanagedType, releases.map(describe).join(', '), {}), { releases })
})
