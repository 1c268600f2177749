import { CaravanError, defineRole, type Host, onOne, type Role, ready } from '../../core/index.ts'
import { mayReplace } from './copies.ts'
import { CrateVars } from './vars.ts'

/** Waits until CrateDB has all nodes and all copies again, for example after a node returned empty. */
export const allCopies: Role = defineRole(
  'crate',
  CrateVars,
  ({ secrets }) => onOne(ready('crate has all its copies', { check: mayReplace(secrets), within: '3600s' })),
  { secrets: { 'consul-dns-token': 'uuid' } },
)

/** Rejects the removal of a host that holds a CrateDB node's data. @throws CaravanError */
export const sparedByCrate = ({ name, slot }: Host): Role =>
  defineRole('crate', CrateVars, ({ vars: { nodes } }) => {
    if (slot === undefined || slot >= nodes) return []
    throw new CaravanError(`${name} has slot ${slot}, and with it the data of one of CrateDB's ${nodes} nodes`, {
      hint: `a new machine in its place: playbooks/replace.mjs; or, with fewer nodes: crate.nodes: ${nodes - 1} and a run of the site first`,
    })
  })
