import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { declare, type Resource } from '../../../core/declare/resource.ts'
import { CaravanError } from '../../../core/errors.ts'
import { projectRoot } from '../../../core/local/project.ts'
import { checkText } from '../../../core/resources/common/declared.ts'
import type { HttpAccess } from '../../../core/resources/http/access.ts'
import { http } from '../../../core/resources/http/http.ts'
import { didYouMean } from '../../../core/text/nearest.ts'
import { codeOf, expressionOf, foundIn, isFile, labelsIn, withFiles } from '../../../hashicorp/nomad/hcl.ts'
import { type JobText, nameIn } from '../../../hashicorp/nomad/namespace.ts'
import { nomadDeployment } from '../../../hashicorp/nomad/nomad-deployment.ts'
import { type NomadJobWant, nomadJobType } from '../../../hashicorp/nomad/nomad-job.ts'
import { type Items, jobVariables } from './variables.ts'

export type { ParsedGroup, ParsedJob } from '../../../hashicorp/nomad/job-state.ts'

export type Advise = NonNullable<NomadJobWant['advise']>

type Options = Readonly<{
  access: HttpAccess
  /** Relative to the project. */
  file: string
  vars: Readonly<Record<string, unknown>>
  items: Items
  /** Seconds. */
  within: number
  retry: boolean
  advise: Advise
}>

/** `submitted`: the resources up to the submission. `judged`: those from the wait on. */
export type InventoryJob = Readonly<{ text: JobText; submitted: readonly Resource[]; judged: readonly Resource[] }>

// No resource asks an application, so its release does not make the plans of later jobs provisional.
const applicationType: typeof nomadJobType = { ...nomadJobType, order: { asksProgram: true } }

/** A job of the inventory. `id` is its name, or `NAMESPACE/NAME`. @throws CaravanError if its file does not fit */
export const inventoryJob = (id: string, options: Options): InventoryJob => {
  const { access, items, within, retry, advise } = options
  const hcl = read(id, options)
  const lines = Object.entries(options.vars).map(([name, value]) => `${name} = ${expressionOf(value)}\n`)
  const want = { access, hcl, ...(lines.length > 0 && { variables: lines.sort().join('') }) }
  const variables = jobVariables({ id, ...want }, items)
  const secrets = Object.keys(items).length > 0 ? variables : undefined
  const isBatch = foundIn(hcl, /\btype\s*=\s*"([^"]*)"/).some((type) => /^(sys)?batch$/.test(type))
  const digest = createHash('sha256')
    .update([hcl, ...lines].join('\0'))
    .digest('hex')
  const runsOnce = isBatch && !/\b(periodic|parameterized)\s*\{/.test(codeOf(hcl))
  const done = runsOnce ? { path: `/v1/var/caravan/done/${id}`, digest } : undefined
  // a batch job reads its secrets at its next start
  const kept = { retry, secrets, rolls: secrets !== undefined && !isBatch, done }
  const job = declare(applicationType, id, { ...want, kept, advise })
  const tasks = labelsIn(hcl, 'task').filter((name) => /^[\w.-]+$/.test(name))
  const wait = nomadDeployment({ access, job, tasks, within, again: `run with --vars jobs.${id}.retry=true` })
  return {
    text: { id, ...want },
    submitted: [variables, job],
    judged: [wait, ...(done === undefined ? [] : [succeeded(id, access, done.path, digest)])],
  }
}

const succeeded = (id: string, access: HttpAccess, path: string, digest: string): Resource => {
  const body = { Items: { digest } }
  return http(`record that ${id} has run`, {
    ...access,
    observe: path,
    want: body,
    apply: { method: 'PUT', path, body },
  })
}

/** Nomad's API ignores a value for an unknown variable, so that is checked here. */
const read = (id: string, { file, vars }: Options): string => {
  const path = resolve(projectRoot, file)
  if (!isFile(path))
    throw new CaravanError(`jobs.${id}.file: there is no ${path}`, { hint: 'a path is relative to the project' })
  const hcl = checkText(`jobs.${id}`, file, readFileSync(path, 'utf8'))
  const [name = nameIn(id)] = labelsIn(hcl, 'job')
  if (name !== nameIn(id) && foundIn(hcl, /\b(id)\s*=/).length === 0)
    throw new CaravanError(`jobs.${id}: ${file} has the job ${name}`, { hint: 'give both the same name' })
  const blocks = foundIn(hcl, /\bvariables\s*\{(.*?)(?:^\}|\bjob\s)/ms)
  const known = [...labelsIn(hcl, 'variable'), ...blocks.flatMap((block) => foundIn(block, /([\w-]+)\s*=/))]
  const unknown = Object.keys(vars).find((one) => !known.includes(one))
  if (unknown !== undefined)
    throw new CaravanError(`jobs.${id}.vars: ${file} has no variable "${unknown}"${didYouMean(unknown, known)}`, {
      hint: `declare it there: variable "${unknown}" {}`,
    })
  return withFiles(`jobs.${id}`, hcl, [dirname(path), projectRoot])
}
