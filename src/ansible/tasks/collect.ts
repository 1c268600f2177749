/** Takes the resources that a role yields, and hands them to its handlers. */

import type { Resource } from '../../core/declare/resource.ts'
import { signalling } from '../../core/declare/stamps.ts'
import { DeclarationError } from '../../core/errors.ts'
import { callSite } from '../../core/text/call-site.ts'
import { Missing } from '../jinja/values.ts'
import { joinedTo } from './adjust.ts'
import { recordBefore } from './edited-file.ts'
import { fitted, requireOpenParent } from './fit.ts'
import { type Declaring, final, labelIn } from './frame.ts'
import { notified } from './handlers.ts'
import { underUmask } from './login-session.ts'
import { followHostname } from './name-facts.ts'
import { forgetPositions } from './nearby.ts'
import { pinnedIfNeeded } from './pinned.ts'
import { inSequence, updateState } from './sequence.ts'
import { holeType } from './stop.ts'
import type { Task, Tasks } from './tasks.ts'

const isList = (task: Task): task is readonly Task[] => Array.isArray(task)

/** The positions of a task's resources among those of its role. */
type Positions = readonly number[]

/** Adds the resources to `changes`, and lets them signal. */
const follow = ({ resources }: Declaring, positions: Positions, signal: string, changes: Resource[]): void => {
  for (const position of positions) {
    const resource = resources[position] as Resource
    if (resource.type === holeType || resource.type.waits) continue
    const { declared, input } = signalling(resource, signal)
    changes.push(input)
    resources[position] = declared
  }
}

const notifying = (declaring: Declaring, positions: Positions, name: string): void => {
  const listeners = notified(declaring, name)
  const first = declaring.resources[positions[0] ?? -1]
  if (listeners.length === 0 && first !== undefined)
    throw new DeclarationError(`the handler "${name}" does not exist`, { at: first.at })
  for (const { signal, changes } of listeners) follow(declaring, positions, signal, changes)
}

const registering = (declaring: Declaring, positions: Positions, name: string): void => {
  const changes: Resource[] = []
  const unknown = new Missing('failed', `${name} is the result of a change, which a plan does not have`)
  const cause = labelIn(declaring, `after ${name}`)
  declaring.memory.results.set(name, { cause, changes })
  declaring.memory.facts.set(name, final(unknown))
  follow(declaring, positions, cause, changes)
}

const amongEarlier = (declaring: Declaring, resource: Resource): Resource => {
  const joined = joinedTo(declaring.resources, resource)
  if (joined === resource) return inSequence(declaring, resource)
  updateState(declaring, joined)
  return joined
}

type Amend = (resource: Resource) => Resource

/** Each resource is declared at once, because the next of its task may depend on it. */
const add = (declaring: Declaring, given: Resource, amend: Amend): number => {
  const record = recordBefore(declaring, given)
  if (record !== undefined) declaring.resources.push(record)
  const pinned = pinnedIfNeeded(declaring, underUmask(declaring, given))
  const resource = amongEarlier(declaring, amend(pinned))
  requireOpenParent(declaring, resource)
  const position = declaring.resources.push(resource) - 1
  declaring.memory.paths.add(resource)
  followHostname(declaring, resource)
  return position
}

const addAll = (declaring: Declaring, task: Task, amend: Amend = (resource) => resource): Positions => {
  if (!task) return []
  if (isList(task)) return task.flatMap((inner) => addAll(declaring, inner, amend))
  if (!('task' in task)) return fitted(declaring, task).map((own) => add(declaring, own, amend))
  const positions = addAll(declaring, task.task, 'amend' in task ? (own) => amend(task.amend(own)) : amend)
  if ('result' in task) registering(declaring, positions, task.result)
  if ('handlers' in task) for (const name of task.handlers) notifying(declaring, positions, name)
  return positions
}

export const collect = (declaring: Declaring, tasks: Tasks): void => {
  const { resources } = declaring
  for (const task of tasks) {
    const start = resources.length
    try {
      declaring.positions.set(task, addAll(declaring, task))
    } catch (error) {
      // a part of a task would change the host without its handlers
      resources.push(...resources.splice(start).filter(({ type }) => type.inquires))
      forgetPositions(resources)
      throw error
    }
  }
}

/** Lets a task that was yielded earlier notify a handler. @throws DeclarationError */
export const notifyFrom = (declaring: Declaring, task: Task, name: string): void =>
  notifying(declaring, declaring.positions.get(task) ?? refuseUnyielded(), name)

const refuseUnyielded = (): never => {
  throw new DeclarationError('vars.service() names a task that this role has not yielded', {
    at: callSite(),
    hint: 'yield each task of restartOn and reloadOn by itself, before the service',
  })
}

export const unfinishedSignal = ({ name, handlers }: Declaring): string => `${handlers.owner}: a part of ${name}`

/** A role that ends early has not named its `restartOn` yet. So each of its changes counts, and no restart is lost. */
export const markUnfinished = (declaring: Declaring): void => {
  const positions = declaring.resources.flatMap(({ type }, position) => (type.inquires ? [] : position))
  follow(declaring, positions, unfinishedSignal(declaring), [])
}
