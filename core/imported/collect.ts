/** Takes the resources that a role yields, and hands them to its handlers. */
import type { Resource } from '../declare/resource.ts'
import { DeclarationError } from '../errors.ts'
import { Missing } from '../templates/jinja/values.ts'
import { followable, joinedTo } from './adjust.ts'
import { type Declaring, final } from './frame.ts'
import { holeType } from './stop.ts'
import type { Task, Tasks } from './tasks.ts'

const isList = (task: Task): task is readonly Task[] => Array.isArray(task)

const resourcesOf = (declaring: Declaring, task: Task): readonly Resource[] => {
  if (!task) return []
  if (isList(task)) return task.flatMap((inner) => resourcesOf(declaring, inner))
  if (!('task' in task)) return [joinedTo(declaring.resources, task)]
  const resources = resourcesOf(declaring, task.task).map((own) => (own.type === holeType ? own : followable(own)))
  const changes = resources.filter(({ type }) => type !== holeType)
  for (const name of task.handlers ?? []) {
    const listeners = [...declaring.listeners.values()].filter(({ names }) => names().includes(name))
    if (listeners.length === 0 && changes.length > 0)
      throw new DeclarationError(`the handler "${name}" does not exist`, { at: changes[0]?.at })
    for (const listener of listeners) listener.changes.push(...changes)
  }
  if (task.result !== undefined) {
    const unknown = new Missing('failed', `${task.result} is the result of a change, which a plan does not have`)
    declaring.memory.results.set(task.result, changes)
    declaring.memory.facts.set(task.result, final(unknown))
  }
  return resources
}

export const collect = (declaring: Declaring, tasks: Tasks): void => {
  for (const task of tasks) for (const resource of resourcesOf(declaring, task)) declaring.resources.push(resource)
}

/** Handlers are declared in the order of their definition, and may notify each other. */
export const flushHandlers = ({ listeners }: Declaring): void => {
  const waiting = new Set(listeners.values())
  const next = () => [...waiting].find(({ changes }) => changes.length > 0)
  for (let listener = next(); listener !== undefined; listener = next()) {
    waiting.delete(listener)
    listener.run([...new Set(listener.changes.splice(0))])
  }
}
