/**
 * With `pipefail`, bash counts a writer as failed when its reader has read enough, as in `dpkg -l | grep -q sudo`. No
 * option changes that, and no trap runs between a pipe and its `if`. So each writer gets a call that corrects its status.
 */
import { createRequire } from 'node:module'
import type { Command, ParsedScript, Pipeline, SyntaxNode } from 'unbash'

type Insertion = readonly [position: number, text: string]

// The variable is unset where a function is exported to another shell. In the subshell, a builtin can die of SIGPIPE.
const WRITER = `{ eval "\${caravan_writer-}"; ( `

/** Whether a script may have a pipe. Most have none, and the parser is slow to load. */
export const mayHavePipe = (script: string): boolean => /(?<!\|)\|(?!\|)/.test(script)

/** The script with the calls that `strict-shell.ts` defines. Its lines keep their numbers. */
export const withMarkedStages = (script: string): string => {
  if (!mayHavePipe(script)) return script
  const { parse } = createRequire(import.meta.url)('unbash') as typeof import('unbash')
  const insertions = nodesOf(parse(script)).flatMap((node) => {
    if (node.type === 'Pipeline') return aroundWriters(script, node)
    return node.type === 'Command' ? inAssignment(script, node) : []
  })
  return insertions
    .toSorted(([one], [other]) => one - other)
    .reduceRight((text, [position, inserted]) => text.slice(0, position) + inserted + text.slice(position), script)
}

/** Parents come first. A script with errors is left to bash, and one in escaped backticks has positions of its own. */
const nodesOf = (value: unknown): readonly SyntaxNode[] => {
  if (typeof value !== 'object' || value === null) return []
  if (Array.isArray(value)) return value.flatMap(nodesOf)
  const node = value as SyntaxNode & { toJSON?: () => object }
  if (node.type === 'Script' && (node.errors?.length || node.source !== undefined)) return []
  // some members are getters, which only the JSON form lists
  return [node, ...Object.values(node.toJSON?.() ?? node).flatMap(nodesOf)]
}

const aroundWriters = (script: string, { commands }: Pipeline): readonly Insertion[] =>
  commands.slice(0, -1).flatMap(({ pos, end }): readonly Insertion[] => {
    const endsAtPipe = /^(\s|\\\n)*\|/.test(script.slice(end))
    // the call would overwrite these variables, and its subshell has no jobs and no traps
    const readsShell = /\$\{?([?]|_\b|PIPESTATUS)|^(jobs|trap)\b/.test(script.slice(pos, end))
    if (!endsAtPipe || readsShell) return []
    return [
      [pos, WRITER],
      [end, ' ); }'],
    ]
  })

/** In `name=$(a | b)` only the subshell has the status of each stage, so it reports a failure. */
const inAssignment = (script: string, { name, prefix, suffix }: Command): readonly Insertion[] => {
  const [assignment] = prefix
  if (name !== undefined || prefix.length + suffix.length !== 1 || assignment?.type !== 'Assignment') return []
  if (!/^\w+="?\$\(/.test(assignment.text) || /\bset\s+\+/.test(script)) return []
  const [inner, ...more] = nodesOf(assignment).filter((node): node is ParsedScript => node.type === 'Script')
  const [statement, ...rest] = inner?.commands ?? []
  if (more.length + rest.length > 0 || statement?.command.type !== 'Pipeline') return []
  const line = script.slice(0, assignment.pos).split('\n').length
  return [[statement.pos, `caravan_assigning=${line}; `]]
}
