import { spawnSync } from 'node:child_process'

/** A line of ssh_config, and the OpenSSH that knows it first; without it, every one that is still in use. */
type Setting = readonly [line: string, since?: number]

const ALWAYS: readonly Setting[] = [
  ['RequestTTY no'],
  ['RemoteCommand none'],
  ['SessionType default', 8.7],
  ['StdinNull no', 8.7],
  ['ForkAfterAuthentication no', 8.7],
  ['ClearAllForwardings yes'],
  ['ForwardAgent no'],
  ['ForwardX11 no'],
  ['PermitLocalCommand no'],
  ['Tunnel no'],
  ['ChannelTimeout none', 9.6],
  ['ConnectTimeout 10'],
  ['ServerAliveInterval 15'],
  ['ServerAliveCountMax 3'],
  ['LogLevel INFO'],
  ['LogVerbose none', 8.5],
  ['FingerprintHash sha256'],
  ['VisualHostKey no'],
  ['CheckHostIP no'],
  ['WarnWeakCrypto no', 10.1],
]

const FILES_ALONE: readonly Setting[] = [['KnownHostsCommand none', 8.5]]

const knownTo = (settings: readonly Setting[], version: number): readonly string[] =>
  settings.flatMap(([line, since = 0]) => (version < since ? [] : [line]))

/**
 * Settings for every call of ssh, before the person's own configuration (see own-config.ts), of which the first value wins:
 * nothing in there may change what ssh runs, reads or prints. An unknown line would end ssh; `IgnoreUnknown` is the person's to set.
 * Source: ssh_config(5), openssh.com/releasenotes.html
 */
export const sshSettings = (version: number): readonly string[] => knownTo(ALWAYS, version)

/** Lets the files of known hosts alone vouch for a host. */
export const knownHostsFilesAlone = (version: number): readonly string[] => knownTo(FILES_ALONE, version)

/** The OpenSSH of this computer, such as 9.2; 0 where it is unknown. */
export const sshVersion = (): number => {
  const { stderr } = spawnSync('ssh', ['-V'], { encoding: 'utf8', timeout: 10_000 })
  return Number(/OpenSSH_\D*(\d+\.\d+)/.exec(stderr ?? '')?.[1] ?? 0)
}
