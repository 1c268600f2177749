import type { Secrets } from '../secrets/handles.ts'
import type { Secret } from '../secrets/secret.ts'
import type { Cluster, Host } from './host.ts'
import type { Port } from './ports.ts'
import type { ImageOf } from './providers.ts'

/** One question that a host is asked about how it does. It changes nothing there. */
export type HealthCheck = Readonly<{
  /** Such as `has a leader`. */
  name: string
  /** For `sh`, as root; what it prints is the answer. A secret one is never shown, but for its name. */
  ask: string | Secret
  /** Extracts what `judge` and people get. When it throws, the check fails. Default: the text itself. */
  read?: (text: string) => string
  /** Seconds that it has. Default 10. */
  within?: number
  /** What a good answer is, for people: `the address of a server`. */
  expect: string
  /**
   * What is wrong where the answer is not well, such as `Consul has no leader`. It may be made from the answer. Default: the
   * names of the role and the check, and the answer.
   */
  problem?: string | ((answer: string) => string)
  /**
   * The playbook that fixes it, with its arguments: `['exec', '--limit', 'HOSTS', 'apt-get clean']`. `HOSTS` stands for the hosts
   * where the check failed. Default: `site`, where the host is not as declared.
   */
  remedy?: readonly [playbook: string, ...words: readonly string[]]
  /** True: it also fails where another host is off or broken. Default false. */
  ofOthers?: boolean
  /** True: a failure cuts the host off from the cluster, which explains failures on every host. Default false. */
  isolates?: boolean
  /** `answer` is without white space at its ends; `status` is the exit status of `ask`. */
  judge: (answer: string, status: number) => boolean
  /** The answers of all hosts must be one and the same. Default false. */
  same?: boolean
  /** Takes long, or starts something: only with `--deep`. Default false. */
  deep?: boolean
}>

/** What a role's checks are made from. */
export type HealthInput<Vars> = Readonly<{
  host: Host
  hosts: readonly Host[]
  cluster: Cluster
  vars: Vars
  /** The ports of a host, from all roles of the playbook. */
  portsOf: (host: Host) => readonly Port[]
  /** Of those that the role declared. */
  secrets: Secrets
  image: ImageOf
}>
