/** Shell functions for the scripts that move shards. They need `ASK`. */
import { sql } from './local-node.ts'
import { ROLE } from './statements.ts'

/** The first name in Caravan's exclusion of nodes. No node has it, and it tells that exclusion from a user's. */
export const MARK = 'caravan-leaving'

/** `read_value` sets `$value` to the only value of the last response. `must` ends the script after a rejection. */
export const READ = `
read_value() {
  [ "$code" = 200 ] || return 1
  value=\${answer#*'"rows":[['} value=\${value%']]'*} value=\${value#\\"} value=\${value%\\"}
  [ "$value" != null ] || value=
}
must() { [ "$code" = 200 ] || { refused >&2; exit 1; }; }
`

/** A node that stops holds back all replicas until a node starts, and none starts in place of one that leaves. */
export const LIFT = `
lift_handover() {
  ${sql(ROLE.allocation)}  must
  read_value
  [ "$value" = primaries ] || return 0
  ${sql(ROLE.allocateAll)}  must
}
`
