import type { Host } from '../../core/declare/host.ts'
import { type HostShell, hostShell, thrownByPlaybook } from '../../core/remote/host-shell.ts'
import { limiter } from '../../core/remote/limiter.ts'
import { openHosts } from '../../core/remote/open-hosts.ts'
import type { Options } from '../../core/terminal/cli.ts'
import type { Flags, NoFlags } from '../../core/terminal/flags.ts'
import { type Playbook, runPlaybook } from '../shared/runner.ts'

export type ShellHost = Host & Readonly<{ $: HostShell }>

export type OnHosts<Own extends Flags> = Readonly<{ hosts: readonly ShellHost[]; options: Options<Own> }>

/**
 * Runs your own code on the hosts that `--limit` selects. Each host has a `$` that runs commands on it.
 * On an error, it prints the error and exits with 1. `work` may return another exit status.
 */
export const onHosts = <const Own extends Flags = NoFlags>(
  playbook: Playbook<Own>,
  work: (input: OnHosts<Own>) => Promise<number | undefined> | Promise<void>,
): Promise<void> =>
  runPlaybook(playbook, [], async ({ options, hosts, fleet }) => {
    const limit = limiter(options.forks)
    // prompt for credentials before anything runs. An unreachable host fails at its first command.
    if (fleet.ask !== undefined)
      await openHosts(hosts, { ...fleet, forks: options.forks, failed: () => {} }, async () => {})
    const shells = hosts.map((host) => ({
      ...host,
      $: hostShell(host, fleet.transport(host), { check: options.check, limit }),
    }))
    try {
      return (await work({ hosts: shells, options })) ?? 0
    } catch (error) {
      throw thrownByPlaybook(error)
    }
  })
