import type { Secrets } from '../secrets/handles.ts'
import type { Secret } from '../secrets/secret.ts'
import type { Host } from './host.ts'

/** One who belongs to a cluster, or did: a server, and in Consul any agent. */
export type Member = Readonly<{
  /** As the program reports it, which may add a region. */
  name: string
  /** Its private address. */
  address: string
  /** failed: it is gone, and nobody said that it has left. */
  state: 'alive' | 'failed' | 'left'
}>

/** What one server says of its part in a cluster. A server that does not answer is neither of the three. */
export type ServerHealth = Readonly<{
  /** It runs, and takes part. */
  healthy: boolean
  leader: boolean
  voter: boolean
  /** The private addresses of all voters, as this server knows them; undefined: it does not say. */
  voters?: readonly string[] | undefined
  /** All whom this server knows; undefined: it does not say. */
  members?: readonly Member[] | undefined
}>

/** A cluster that a role forms of the hosts of its play: how healthy its servers are, and how leadership is handed over. */
export type ClusterRole = Readonly<{
  /** Names the mark of an established cluster, such as `consul`. */
  name: string
  /** The unit that runs a server. It is stopped before its host goes away. */
  unit?: string
  /** A file that only Caravan writes. A server without it and without the mark was set up by others. */
  sign?: string
  /** A read-only `sh` fragment that prints the server's health. Slow programs run under `timeout`. */
  observe: (host: Host, secrets: Secrets) => string | Secret
  /** Understands what it printed; whatever makes no sense is a server that does not answer. */
  parse: (output: string, host: Host) => ServerHealth
  /** A fragment that makes the leader hand over, run on the leader before it is disrupted. */
  handOver?: (host: Host, secrets: Secrets) => string | Secret
  /** A fragment that prints a snapshot of all that the cluster keeps, as a gzip file. */
  snapshot?: (host: Host, secrets: Secrets) => Secret
  /** What runs in the cluster and stops working with a newer release of it. */
  incompatible?: Readonly<{
    /** A fragment that prints the names, one a line; undefined: everything works after this step. */
    list: (secrets: Secrets, from: string, to: string) => Secret | undefined
    /** The problem. The names follow it. */
    message: string
    /** What a person does about it. */
    hint: string
  }>
  /** The command that removes a voter which is gone for good, by its private address. For people. */
  removeVoter?: (address: string) => string
  /** The command that lets the cluster forget a member which has failed, by its name. For people. */
  forgetMember?: (name: string) => string
  /** Seconds that a gate waits until it gives up. */
  within: number
}>
