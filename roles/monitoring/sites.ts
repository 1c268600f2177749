import type { Host } from '../../core/index.ts'
import { backendOf, idOf, type Publish, sitesOf } from '../haproxy/index.ts'

export const publishedOn = ({ vars }: Host): Publish => (vars.haproxy?.publish ?? {}) as Publish

/** The sites of these hosts that lead to a service, each once. `proxy` is HAProxy's backend. */
export const sitesWithService = (hosts: readonly Host[]) => {
  const all = hosts
    .flatMap((host) => sitesOf(publishedOn(host)))
    .flatMap((one) =>
      one.service === undefined ? [] : [{ site: idOf(one), service: one.service, proxy: backendOf(one) }],
    )
  return [...new Map(all.map((one) => [`${one.site} ${one.proxy}`, one])).values()]
}
