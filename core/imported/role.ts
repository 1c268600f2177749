import { resolve } from 'node:path'
import { z } from 'zod'
import { amended } from '../declare/amended.ts'
import { type Play, type PlayOptions, play } from '../declare/play.ts'
import { FactsRequiredError } from '../declare/private-network.ts'
import type { Resource } from '../declare/resource.ts'
import { defineRole, type Role, type RoleInput } from '../declare/role.ts'
import { CaravanError } from '../errors.ts'
import { projectRoot } from '../local/project.ts'
import { placeIn } from '../text/call-site.ts'
import { adjusted } from './adjust.ts'
import { collect, flushHandlers } from './collect.ts'
import { type Data, type Declaring, labelIn, layerOf, memoryOf, type PlayScope } from './frame.ts'
import { hole, holeType, restAfter, restType, Unsupported } from './stop.ts'
import { type Definition, directoriesOf, type Handler, type TaskList, varsAt } from './vars.ts'

export type ImportedRole = Role & Readonly<{ definition: Definition }>

/** A handler under its name, and under those of `listen`. */
export const handler = (names: string | readonly string[], tasks: TaskList): Handler => ({
  names: [names].flat(),
  tasks,
})

/** An error becomes a resource if the plan has more to show, or if a reply may be its cause. */
const resourceFor = (thrown: unknown, declaring: Declaring): Resource => {
  if (!(thrown instanceof CaravanError) || thrown instanceof FactsRequiredError) throw thrown
  const { resources, memory } = declaring
  const error = thrown.with({ at: placeIn(thrown.stack ?? '') })
  const name = labelIn(declaring, '')
  const mayPass = resources.some(({ type }) => type.inquires) || memory.resources.some(({ type }) => type === restType)
  if (error instanceof Unsupported)
    return amended(hole(`in ${name}`, { reason: error.message, way: error.details.hint }), {
      at: error.details.at ?? 'unknown',
    })
  if (![...memory.resources, ...resources].some(({ type }) => type.inquires || type === holeType)) throw error
  return restAfter(name, error, mayPass)
}

const resourcesOf = (name: string, tasks: TaskList, scope: PlayScope, input: RoleInput<unknown>) => {
  const memory = memoryOf(input.host)
  const declaring: Declaring = { name, input, play: scope, memory, resources: [], listeners: new Map(), flushes: 0 }
  const { resources } = declaring
  try {
    collect(
      declaring,
      tasks(varsAt({ declaring, roles: [], related: [], vars: [], params: [], outer: [], changes: [] })),
    )
    flushHandlers(declaring)
  } catch (error) {
    resources.push(resourceFor(error, declaring))
  }
  // the other resources may fail only because of a hole
  const result = [...memory.resources, ...resources].some(({ type }) => type === holeType)
    ? resources.filter(({ type }) => type === holeType || type === restType || type.inquires)
    : adjusted(resources, memory.resources, (text) => labelIn(declaring, text))
  for (const resource of result) memory.resources.push(resource)
  return result
}

const roleIn = (scope: PlayScope, name: string, tasks: TaskList): Role => ({
  ...defineRole(name, z.strictObject({}), (input) => resourcesOf(name, tasks, scope, input), { yieldsName: true }),
  readsAnyVar: true,
})

const WITHOUT_PLAY: PlayScope = { directory: resolve(projectRoot), vars: new Map(), files: [], roles: [] }

/** A role whose vars, templates and files are those of an Ansible role. Pass it to `play` or `importedPlay`. */
export const importedRole = (name: string, definition: Definition): ImportedRole =>
  Object.freeze({ ...roleIn(WITHOUT_PLAY, name, (vars) => vars.dependOn({ definition })), definition })

type ImportedPlayOptions = PlayOptions &
  Readonly<{
    /** That of the Ansible playbook. Default: the project. */
    directory?: string
    vars?: Data
    /** Relative to `directory`. A name may have Jinja. */
    varsFiles?: readonly string[]
    /** A role, or a role with the tasks that call it, for a condition or parameters. */
    roles: readonly (ImportedRole | readonly [ImportedRole, TaskList])[]
  }>

/** A play for each role. The roles share the vars of the play, and see each other's defaults. */
export const importedPlay = (options: ImportedPlayOptions): readonly Play[] => {
  const { directory = projectRoot, vars = {}, varsFiles: files = [], roles, ...others } = options
  const entries = roles.map((entry): readonly [ImportedRole, TaskList] =>
    'definition' in entry ? [entry, (own) => own.dependOn(entry)] : entry,
  )
  const directories = new Set(entries.flatMap(([{ definition }]) => directoriesOf(definition)))
  const scope = { directory: resolve(directory), vars: layerOf(vars), files, roles: [...directories] }
  return entries.map(([{ name }, tasks]) => play(roleIn(scope, name, tasks), others))
}
