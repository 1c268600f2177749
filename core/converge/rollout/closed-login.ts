/** No undo opens a login that a command has closed. The open connection still works, so a later play may. */
import { isDeepStrictEqual } from 'node:util'
import type { Play } from '../../declare/play.ts'
import type { HostRun } from '../host-run.ts'
import { forbidsUndo } from '../undo/effects.ts'
import { madeChanges } from '../undo/journal.ts'
import { changesAfter, playsAhead } from './later-plays.ts'
import { isLogin } from './look.ts'
import { isLockedOut } from './spare-shell.ts'
import type { Judgement, Turn } from './turn.ts'

/** Other changes could only break a host that nobody can reach. */
const ABOUT_LOGIN = /\b(sshd?|sshd_config|ufw|ip6?tables|nft|nftables|firewall)\b/i

/** The plays through which the host should go before its failed login counts. `peers`: the hosts of the turn's play. */
export const playsToOpenLogin = async (
  { hostRun, hostRuns, policy, spare, input }: Turn,
  { worse }: Judgement,
  peers: readonly HostRun[],
): Promise<readonly number[]> => {
  const cannotGoBack = madeChanges(hostRun).some(({ effect }) => forbidsUndo(effect))
  if (!cannotGoBack || worse.length === 0 || !worse.every(isLogin)) return []
  const last = policy.turn.at(-1) as number
  const opening = changesAfter(last, hostRun).filter(({ resource }) => ABOUT_LOGIN.test(resource.id))
  if (opening.length === 0 || (await isLockedOut(hostRun, spare))) return []
  const plays = playsAhead([last, Math.max(...opening.map(({ play }) => play))], peers, hostRuns, input) ?? []
  const keepsBatches = ({ serial }: Play) =>
    !serial || peers.length === 1 || isDeepStrictEqual(serial, policy.play.serial)
  return plays.every((index) => keepsBatches(input.plays[index] as Play)) ? plays : []
}
