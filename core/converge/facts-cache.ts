import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import type { Facts, Host } from '../declare/host.ts'
import { writeWholeSync } from '../local/write-whole.ts'

const factsSchema = z.strictObject({
  arch: z.string(),
  os: z.strictObject({ id: z.string(), version: z.string(), codename: z.string() }),
  kernel: z.string(),
  systemd: z.number(),
  cpus: z.number(),
  cpuSpeed: z.boolean(),
  memory: z.number(),
  cgroup: z.union([z.literal(1), z.literal(2)]),
  resolved: z.boolean(),
  hostsTemplate: z.boolean(),
  privateInterface: z.string().optional(),
  privateMtu: z.number().optional(),
  publicInterface: z.string().optional(),
  ipv6Only: z.boolean(),
  sshPort: z.number().optional(),
})

/** Facts from the last run. They only save a round trip: a probe reads them again and replaces them if they differ. */
export type FactsCache = Readonly<{
  get: (host: Host) => Facts | undefined
  put: (host: Host, facts: Facts) => void
}>

/** Stores each host's facts in its own file. Read and write errors count as a cache miss. */
export const factsCache = (directory: string): FactsCache => {
  const get = (host: Host): Facts | undefined => {
    try {
      const read = factsSchema.parse(JSON.parse(readFileSync(join(directory, `${host.name}.json`), 'utf8')))
      return {
        ...read,
        privateInterface: read.privateInterface,
        privateMtu: read.privateMtu,
        publicInterface: read.publicInterface,
        sshPort: read.sshPort,
      }
    } catch {
      return undefined
    }
  }
  const put = (host: Host, facts: Facts): void => {
    const known = get(host)
    if (known !== undefined && sameFacts(known, facts)) return
    try {
      mkdirSync(directory, { recursive: true, mode: 0o700 })
      writeWholeSync(join(directory, `${host.name}.json`), `${JSON.stringify(facts, null, 2)}\n`, 0o600)
    } catch {
      // The next run reads the facts from the host again.
    }
  }
  return { get, put }
}

export const sameFacts = (one: Facts, other: Facts): boolean => isDeepStrictEqual(one, other)
