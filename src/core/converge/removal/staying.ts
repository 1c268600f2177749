import type { Remains } from '../../declare/remains.ts'

const FOREIGN = ['edited', 'packaged', 'relinked', 'aliased'] as const

type Foreign = (typeof FOREIGN)[number]

/** Whether the thing on the host may differ from the one that Caravan created. */
export const isForeign = (state: string): state is Foreign => FOREIGN.includes(state as Foreign)

/** Why a thing stays on a host although no role declares it any more. */
export type Reason = 'found' | 'data' | 'asks' | 'server' | 'unknown' | Foreign | 'full' | 'shared'

export type Staying = Readonly<{ remains: Remains; reason: Reason }>
