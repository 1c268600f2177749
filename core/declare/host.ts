import type { People } from './people.ts'

/** What a host says about itself. Facts shape that host's own resources; they never reach another host's. */
export type Facts = Readonly<{
  /** Debian's name of the architecture: `amd64`, `arm64`. */
  arch: string
  /** From /etc/os-release: `debian`, `ubuntu`; `12`, `22.04`; `bookworm`, `jammy`. */
  os: Readonly<{ id: string; version: string; codename: string }>
  /** `uname -r` */
  kernel: string
  /** The major version of systemd. */
  systemd: number
  cpus: number
  /** Whether the kernel knows how fast they are; that of virtual arm64 machines does not. */
  cpuSpeed: boolean
  /** MiB of memory. */
  memory: number
  /** 1 or 2. */
  cgroup: 1 | 2
  /** Whether systemd-resolved is installed. */
  resolved: boolean
  /** Whether cloud-init writes /etc/hosts anew at each boot, from its template. */
  hostsTemplate: boolean
  /** The interface that holds the host's private address, and its MTU in bytes; undefined where no interface has it. */
  privateInterface: string | undefined
  privateMtu: number | undefined
  /** The interface of the default route, that of IPv4 where there are two. */
  publicInterface: string | undefined
  /** Whether its only default route is one of IPv6. */
  ipv6Only: boolean
  /** The port on which sshd took our connection; undefined where there is none. */
  sshPort?: number | undefined
}>

/** One machine of the inventory, without facts: what roles may know of other hosts. */
export type Host = Readonly<{
  name: string
  /** The SSH destination: an address, a name, or an alias of the person's ssh configuration. */
  address: string
  privateIp: string
  /** The host's place in a stateful job; given once and never renumbered. */
  slot: number | undefined
  groups: readonly string[]
  ssh: SshSettings
  /** Vars per role, merged: all < group < host < command line. Those of the playbook's roles are checked, with defaults. */
  vars: Readonly<Record<string, Readonly<Record<string, unknown>>>>
}>

/** How a host is reached. What is undefined is left to the person's own ssh configuration. */
export type SshSettings = Readonly<{
  user: string | undefined
  port: number | undefined
  /** Absolute. */
  identityFile: string | undefined
  /** Public host keys as in a known_hosts line without the names, such as `ssh-ed25519 AAAA…`; empty: not pinned. */
  hostKeys: readonly string[]
  /** Absolute path of a file (0600) whose first line is the password of sudo, for people without a terminal. */
  sudoPasswordFile: string | undefined
}>

/** A host with its facts, as its own roles see it. */
export type HostWithFacts = Host & Readonly<{ facts: Facts }>

/** What holds for the whole cluster. */
export type Cluster = Readonly<{
  name: string
  /** A DNS label. */
  datacenter: string
  /** The private network, such as `10.33.0.0/16`. */
  network: string
  /** Where pages and APIs listen: privately, or also publicly for the management addresses of a firewall. */
  expose: 'private' | 'management'
  /** From where people manage the cluster: addresses and networks, as `isNetwork` takes them. */
  management?: readonly string[] | undefined
  /** What guards the public addresses: `external` is a firewall that Caravan leaves alone. */
  firewall?: 'external' | 'hetzner' | undefined
  /** Names of warnings that are not shown, such as `cgroups`. */
  acceptWarnings?: readonly string[] | undefined
  /** Days after which `status` warns that a secret needs rotation; default 365. */
  rotateAfter?: number | undefined
  /** The section `people` of the inventory. */
  people?: People
}>

/** The name under which plays address this computer: for resources behind a vendor's API. No host may have it. */
export const CONTROLLER = 'controller'

/** This computer, as a host that is never connected to. */
export const controllerHost: Host = Object.freeze({
  name: CONTROLLER,
  address: 'localhost',
  privateIp: '127.0.0.1',
  slot: undefined,
  groups: [],
  ssh: { user: undefined, port: undefined, identityFile: undefined, hostKeys: [], sudoPasswordFile: undefined },
  vars: {},
})
