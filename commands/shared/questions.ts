import type { Host } from '../../core/declare/host.ts'
import { declaredIn, type Play, playsOfHost } from '../../core/declare/play.ts'
import type { Providers } from '../../core/declare/providers.ts'
import { ownVarsOf } from '../../core/declare/role.ts'
import type { Inventory } from '../../core/inventory/read.ts'
import type { Question } from './health.ts'

type Known = Pick<Providers, 'secrets' | 'image'>

/** The health checks of a host's roles. */
export const questionsFor = (
  plays: readonly Play[],
  inventory: Inventory,
  host: Host,
  { secrets, image }: Known,
  declared = declaredIn(plays, inventory),
): readonly Question[] =>
  playsOfHost(plays, host, inventory).flatMap(({ role }) => {
    const { hosts, cluster } = inventory
    const vars = ownVarsOf(role, host)
    const input = { host, hosts, cluster, vars, secrets: secrets(role, true), image, ...declared }
    return role.health(input).map((check) => ({ role: role.name, check }))
  })
