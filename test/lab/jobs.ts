import { quote } from '../../core/remote/shell.ts'
import { askNomad, bodyOf, secret } from './cluster.ts'

/** Submits a job as a user would with `nomad job run`. */
export const submit = async (hcl: string): Promise<void> => {
  const token = await secret('nomad-management-token')
  const post = async (path: string, body: object) =>
    bodyOf(await askNomad('node-1', token, path, `-X POST -d ${quote(JSON.stringify(body))}`))
  await post('/v1/jobs', { Job: await post('/v1/jobs/parse', { JobHCL: hcl, Canonicalize: true }) })
}

export const purge = async (job: string): Promise<void> => {
  await askNomad('node-1', await secret('nomad-management-token'), `/v1/job/${job}?purge=true`, '-X DELETE')
}
