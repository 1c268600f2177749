import { join, resolve } from 'node:path'
import type { Duplex } from 'node:stream'
import type { Host } from '../declare/host.ts'
import { CaravanError } from '../errors.ts'
import { withHome } from '../local/directories.ts'
import { ignoresModes } from '../local/modes.ts'
import { writeWholeSync } from '../local/write-whole.ts'
import { type Connection, type Person, sshConnection } from './connection.ts'
import { controlDirectory, privateDirectory, shortHash } from './control-path.ts'
import { dial } from './dial.ts'
import { configsOf } from './host-configs.ts'
import { startFor } from './launcher.ts'
import { type Route, sshArguments } from './over-ssh.ts'
import { OWN_CONFIG, textOf } from './own-config.ts'
import { pinnedKeys, sshConfig } from './ssh-config.ts'
import { sshVersion } from './ssh-settings.ts'
import type { Transport } from './transport.ts'

/** An inventory's hosts, reached through OpenSSH. */
export type Fleet = Readonly<{
  /** Always the same transport for a host. It connects on first use. */
  transport: (host: Host) => Transport
  /** Opens the connection as root, without prompts. @throws ConnectError; `askable` if a prompt could fix it */
  connect: (host: Host) => Promise<void>
  /** Like `connect`, with prompts, one host at a time. Undefined if prompts are impossible. @throws ConnectError */
  ask: ((host: Host) => Promise<void>) | undefined
  /** A connection to a TCP port on the loopback of a host. See `dial`. */
  dial: (host: Host, port: number, address?: string) => Duplex
  /** The arguments of an ssh that runs a command as the login user. It prompts if the fleet may. */
  login: (host: Host, options: readonly string[]) => readonly string[]
  /** Only a fleet that prints its scripts has it. It then removes the secrets of this value from them. */
  conceal?: (value: unknown) => void
  /** Ends scripts that still run. Connections stay open for 10 minutes, for the next run. */
  close: () => Promise<void>
}>

export type FleetOptions = Readonly<{
  /** Where known_hosts and the generated configuration live, such as `.caravan`. */
  dir: string
  /** Accepts and records the keys of unknown hosts. A changed key is still rejected. */
  acceptNewHostKeys: boolean
  /** The user to prompt. Default: no prompts. */
  person?: Person | undefined
  /** A sudo password that was typed for all hosts. */
  sudoPassword?: string | undefined
  /** The user's ssh configuration. Default: ~/.ssh/config and /etc/ssh/ssh_config. */
  ownConfig?: readonly string[]
}>

/** @throws InventoryError for an unsafe value; CaravanError for an unusable `dir` */
export const sshFleet = (hosts: readonly Host[], options: FleetOptions): Fleet => {
  const dir = resolve(options.dir)
  const own = options.ownConfig ?? OWN_CONFIG
  const sockets = controlDirectory()
  // An edited ssh configuration may point to another machine, so it must not reuse the old connection.
  const ownTexts = own.map((path) => textOf(withHome(path)))
  const socket = ({ address, ssh }: Host) => join(sockets, shortHash([dir, address, ssh, own, ownTexts]))

  const knownHosts = join(dir, 'known_hosts')
  const store = contentStore(configDirectory(join(dir, 'ssh'), sockets))
  const version = sshVersion()
  const write = (some: readonly Host[]) =>
    store('config', sshConfig(some, { knownHosts, pinned: store('pinned', pinnedKeys(some)), own }, socket, version))
  const configs = configsOf(hosts, write)
  const configOf = ({ name }: Host) => configs.get(name) ?? ''

  // ssh does not treat a host as new if it has any key for it, even of another type.
  const hostKeys = ({ ssh }: Host) =>
    (options.acceptNewHostKeys || ssh.acceptsNewKey) && ssh.hostKeys.length === 0 ? 'accept-new' : 'refuse'
  const start = startFor(hosts.length)
  const routeOf = (host: Host): Route => ({ host, config: configOf(host), hostKeys: hostKeys(host), start })
  const connections = new Map<string, Connection>(
    hosts.map((host) => [host.name, sshConnection(routeOf(host), socket(host), options.sudoPassword)]),
  )
  const of = ({ name }: Host): Connection => {
    const connection = connections.get(name)
    if (connection === undefined) throw new CaravanError(`${name} is not a host of this inventory`)
    return connection
  }
  const { person } = options
  return {
    transport: (host) => of(host).transport,
    connect: (host) => of(host).connect(),
    ask: person && ((host) => person.handOver(() => of(host).ask(person))),
    dial: (host, port, address) => dial(routeOf(host), port, address),
    login: (host, more) => sshArguments(routeOf(host), person === undefined, more),
    close: async () => {
      await Promise.all([...connections.values()].map(({ transport }) => transport.close()))
    },
  }
}

/** A project on a file system without modes keeps its generated configuration in `otherwise`. @throws CaravanError */
const configDirectory = (wanted: string, otherwise: string): string => {
  try {
    return privateDirectory(wanted)
  } catch (error) {
    if (ignoresModes(wanted)) return otherwise
    throw error
  }
}

// Files are named by content, so that a parallel run with another inventory has its own.
const contentStore =
  (directory: string) =>
  (name: string, content: string): string => {
    const path = join(directory, `${name}-${shortHash(content)}`)
    if (textOf(path) === content) return path
    writeWholeSync(path, content, 0o600)
    return path
  }
