/**
 * A host may have thousands of resources, so a search among them names keys, and tests only the resources that have one.
 * The keys must cover all that pass the test. Each `thingOf` is a key too.
 */
import { type Follows, type Resource, thingOf, writtenBy } from './resource.ts'

const withSlash = (path: string): string => (path.endsWith('/') ? path : `${path}/`)

/** Each ends with a slash. */
export const directoriesAbove = (path: string): readonly string[] =>
  [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index + 1))

export const ofType = (name: string): string => `of type ${name}`

/** An imported resource may have another `thingOf` than its type and id suggest. */
export const named = (type: string, id: string): string => `named ${type} ${id}`

/** The resources that write this path. */
export const writingAt = (path: string): string => `at ${withSlash(path)}`

/** The resources that write this path, or one below it. */
export const writingWithin = (path: string): string => `within ${withSlash(path)}`

/** The resources that write this path, or one below or above it. */
export const writingAround = (path: string): readonly string[] => [
  writingWithin(path),
  ...directoriesAbove(path).map(writingAt),
]

/** The resources for which `runsProgram` is true. */
export const RUNNING_PROGRAM = 'running a program'

/** No plan lists the files that such a program writes. */
export const runsProgram = ({ type: { order } }: Resource): boolean =>
  order?.asksProgram === true || order?.installs !== undefined

export const keysOf = (resource: Resource): readonly string[] => [
  thingOf(resource),
  ofType(resource.type.name),
  named(resource.type.name, resource.id),
  ...(runsProgram(resource) ? [RUNNING_PROGRAM] : []),
  ...writtenBy(resource).flatMap(({ path }) => [
    writingAt(path),
    ...directoriesAbove(withSlash(path)).map(writingWithin),
  ]),
]

/** Whether an earlier change has one of these types. */
export const followsType = (names: readonly string[], follows: Follows | undefined): boolean =>
  follows?.(({ type }) => names.includes(type.name), names.map(ofType)) ?? false
