import { caravanRoot, projectRoot } from '../local/project.ts'

/** `file:line` of the first caller that is neither the engine nor a resource type. */
export const callSite = (): string => callSiteLater()()

/** Formats the stack lazily, because that is slow. */
export const callSiteLater = (): (() => string) => {
  const limit = Error.stackTraceLimit
  Error.stackTraceLimit = 20
  const trace = new Error()
  Error.stackTraceLimit = limit
  return () => placeIn(trace.stack ?? '') ?? 'unknown'
}

/** `file:line` of the first line of a stack trace that is neither of the engine nor of a resource type. */
export const placeIn = (stack: string): string | undefined => {
  for (const line of stack.split('\n').slice(1)) {
    const place = /(?:file:\/\/|\(|at )(\/[^()]+):(\d+):\d+\)?$/.exec(line)
    const path = place?.[1]
    if (path !== undefined && !isOwn(path)) return `${shortPath(path)}:${place?.[2]}`
  }
  return undefined
}

/** Resource types that one role alone uses are in that role. */
const isOwn = (path: string): boolean =>
  path.startsWith(caravanRoot) && /^(core|hetzner|roles\/[^/]+\/resource)\//.test(path.slice(caravanRoot.length))

/** `roles/web/index.ts` of the project; `caravan/roles/consul/index.js` of the package. */
const shortPath = (path: string): string => {
  if (path.startsWith(caravanRoot)) return `${OWN}${path.slice(caravanRoot.length)}`
  return path.startsWith(projectRoot) ? path.slice(projectRoot.length) : path
}

const OWN = caravanRoot === projectRoot ? '' : 'caravan/'
