import { isDeepStrictEqual } from 'node:util'
import {
  CaravanError,
  defineRole,
  type Finding,
  isServer,
  onOne,
  play,
  type Resource,
  type RoleInput,
  varsOf,
} from '../../core/index.ts'
import { CrateVars, passwordOf } from '../crate/index.ts'
import { asManager } from '../nomad/index.ts'
import { adviceFor } from './advice.ts'
import { type InventoryJob, inventoryJob, inventoryJobHealth } from './resource/inventory-job.ts'
import { orphanedJobs } from './resource/orphans.ts'
import { surroundingsOf } from './surroundings.ts'
import { earlierThan, type Job, type Jobs, JobsVars, jobsIn, prerequisitesOf, sourcesOf } from './vars.ts'

type Input = RoleInput<Jobs>

/** The user's Nomad jobs, from plain HCL files, with their variables and secrets. */
const jobs = defineRole(
  'jobs',
  JobsVars,
  (input) => {
    const all = jobsIn(input.vars)
    const declared = new Map(Object.entries(all).map(([id, job]) => [id, declare(id, job, input)]))
    const texts = [...declared.values()].map(({ text }) => text)
    return onOne(...inOrder(all, declared), orphanedJobs(asManager(input.secrets), texts))
  },
  {
    secrets: { 'nomad-management-token': 'uuid' },
    secretsOf: (vars) =>
      Object.fromEntries(
        Object.entries(jobsIn(vars)).flatMap(([id, job]) => [
          ...sourcesOf(id, job).map(({ name, kind }) => [name, kind]),
          ...(job.database === undefined ? [] : [[passwordOf(job.database), 'password']]),
        ]),
      ),
    preflight: (input) => differing(input),
    health: ({ vars, secrets }) =>
      Object.entries(jobsIn(vars)).flatMap(([id, job]) =>
        inventoryJobHealth(id, { ...job, access: asManager(secrets) }),
      ),
    reads: [CrateVars],
    builtOn: ['nomad'],
    yieldsName: true,
    isOff: ({ vars }) => Object.keys(jobsIn(vars)).length === 0,
  },
)
export default jobs

export const plays = [play(jobs, { on: 'servers', needs: ['nomad'] })]

const declare = (id: string, job: Job, input: Input): InventoryJob => {
  const { host, hosts, cluster, secrets } = input
  const { file, vars, within, retry } = job
  const surroundings = surroundingsOf(host, hosts, cluster)
  return inventoryJob(id, {
    access: asManager(secrets),
    file,
    vars,
    retry,
    items: {
      ...Object.fromEntries(sourcesOf(id, job).map(({ item, name }) => [item, secrets.value(name)])),
      ...databaseOf(id, job, input),
    },
    within: Number.parseInt(within, 10) * (within.endsWith('m') ? 60 : 1),
    advise: adviceFor(id, file, surroundings),
    seesUndeclared: surroundings.sites.length > 0,
  })
}

const databaseOf = (id: string, { database }: Job, { host, secrets }: Input) => {
  if (database === undefined) return {}
  if (!Object.hasOwn(varsOf(host, CrateVars).users, database))
    throw new CaravanError(`jobs.${id}.database: ${database} is not a user in crate.users`, {
      hint: `vars: { crate: { users: { ${database}: { schemas: [${database}] } } } }`,
    })
  return { DB_USER: database, DB_PASSWORD: secrets.value(passwordOf(database)) }
}

/** Submits each job as early as its prerequisites allow, and waits as late, so that independent jobs deploy together. */
const inOrder = (all: Jobs, declared: ReadonlyMap<string, InventoryJob>): readonly Resource[] => {
  const judged = (id: string) => declared.get(id)?.judged ?? []
  const sorted = Object.entries(all).toSorted(
    ([one], [other]) => earlierThan(one, all).size - earlierThan(other, all).size,
  )
  const submissions = sorted.flatMap(([id, job]) => [
    ...prerequisitesOf(job).flatMap(judged),
    ...(declared.get(id)?.submitted ?? []),
  ])
  return [...new Set([...submissions, ...sorted.flatMap(([id]) => judged(id))])]
}

/** Any server may submit the jobs, so the jobs of a single host would be ignored or reported as orphans. */
const differing = ({ hosts, vars }: Input): readonly Finding[] =>
  hosts.flatMap((other) => {
    const own = jobsIn(other.vars.jobs)
    if (isDeepStrictEqual(own, jobsIn(vars)) || (!isServer(other) && Object.keys(own).length === 0)) return []
    const hint = 'jobs belong to the cluster: set them in the top-level vars, and place them with constraint blocks'
    return [{ level: 'error', message: `${other.name} has other jobs in its vars than this server`, hint }]
  })
