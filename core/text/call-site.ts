import { existsSync, readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { dirname, resolve } from 'node:path'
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
    const [, file, row, column] = /(?:file:\/\/|\(|at )(\/[^()]+):(\d+):(\d+)\)?$/.exec(line) ?? []
    if (file === undefined) continue
    const [path, number] = sourceOf(file, Number(row), Number(column))
    if (!isOwn(path)) return `${shortPath(path)}:${number}`
  }
  return undefined
}

const maps = new Map<string, SourceMap | undefined>()

/** The source file and line of a place in the package's bundle. Other places stay as they are. */
const sourceOf = (file: string, line: number, column: number): readonly [string, number] => {
  if (!maps.has(file)) maps.set(file, file.startsWith(caravanRoot) ? readMap(`${file}.map`) : undefined)
  const origin = maps.get(file)?.findOrigin(line, column)
  return origin && 'fileName' in origin ? [resolve(dirname(file), origin.fileName), origin.lineNumber] : [file, line]
}

const readMap = (path: string): SourceMap | undefined =>
  existsSync(path) ? new SourceMap(JSON.parse(readFileSync(path, 'utf8'))) : undefined

/** Resource types that one role alone uses are in that role. */
const isOwn = (path: string): boolean =>
  path.startsWith(caravanRoot) && /^(core|hetzner|roles\/[^/]+\/resource)\//.test(path.slice(caravanRoot.length))

/** `roles/web/index.ts` of the project; `caravan/roles/consul/index.ts` of the package. */
const shortPath = (path: string): string => {
  if (path.startsWith(caravanRoot)) return `${OWN}${path.slice(caravanRoot.length)}`
  return path.startsWith(projectRoot) ? path.slice(projectRoot.length) : path
}

const OWN = caravanRoot === projectRoot ? '' : 'caravan/'
