import { type ClusterHealth, canReplace, hasQuorum } from '../../core/converge/cluster/quorum.ts'
import type { Host } from '../../core/declare/host.ts'
import { checkOptions } from '../../core/declare/options.ts'
import type { Play } from '../../core/declare/play.ts'
import { isServer } from '../../core/declare/servers.ts'
import { CaravanError } from '../../core/errors.ts'
import { type CommonOptions, commandOf } from '../../core/terminal/cli.ts'
import { clustersNow, hostNamed, rolesOf } from '../shared/members.ts'
import { type BootLab, runPlaybook } from '../shared/runner.ts'
import { runSite } from '../site/index.ts'
import { leavingFlags } from './leaving.ts'
import { announceRestore, runAndRestore } from './volumes-back.ts'

const usage = {
  playbook: 'replace',
  summary: 'Replaces a lost host with an empty machine, which gets its name, vote and data.',
  positionals: 'HOST',
  examples: ['node-2                      once the new machine has its addresses'],
  common: [...leavingFlags, 'acceptNewHostKeys'],
} as const

export type Replacing = Readonly<{
  plays: readonly Play[]
  /** Plays that remove the old machine from the other servers' state, before the new one is set up. */
  forget: (host: Host) => readonly Play[]
  /** Plays that wait for recovery at the end. */
  whole: readonly Play[]
  lab: BootLab
}>

/** The hint for a rejected replacement. Its steps must not lead to the same error. */
const wayFrom = ({ name }: Host, health: ClusterHealth, options: Pick<CommonOptions, 'lab' | 'inventory'>): string =>
  hasQuorum(health)
    ? `if it is the new machine already: ${commandOf('site', options)} does the rest; if it is the old one: ${commandOf('reboot', options)} --off ${name}, then give a new machine its addresses`
    : `turn the other servers on. If they are lost too, this recovers the quorum and sets up the new machines: ${commandOf('repair', options)} ${name}`

/** The playbook `replace`: removes the old machine's cluster state, then runs the site. */
export const replace = ({ plays, forget, whole, lab }: Replacing): Promise<void> =>
  runPlaybook({ ...usage, lab }, rolesOf(plays), async (input) => {
    // Checked first, because `whole` runs only after the old machine's state is gone.
    checkOptions('replace', { forget, whole }, { forget: 'function!', whole: 'list!' })
    const host = hostNamed(usage.playbook, input.options.positionals, input.inventory)
    for (const { cluster, health } of await clustersNow(plays, input)) {
      const answer = canReplace(host.name, health)
      if (answer !== true)
        throw new CaravanError(`${cluster.name}: ${answer}`, { hint: wayFrom(host, health, input.options) })
    }
    // fails with a hint if the host key has changed
    await input.fleet.connect(host)
    const all = { ...input, options: { ...input.options, limit: [], roles: [] } }
    const only = forget(host)
    announceRestore(host, input)
    // a separate run, because the next run recreates what this one removes
    const forgotten = await runSite(
      { playbook: usage.playbook, plays: [...plays, ...only], only },
      { ...all, hosts: input.hosts.filter((one) => one !== host && isServer(one)) },
    )
    if (forgotten === 1) return 1
    const exit = await runAndRestore({ playbook: usage.playbook, plays: [...plays, ...whole] }, [host], all)
    return exit === 0 ? forgotten : exit
  })
