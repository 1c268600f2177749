// What your site is made of. Each play is a role on a set of hosts; the order counts.
import { play } from 'caravan'
import * as roles from 'caravan/roles'
import motd from '../roles/motd/index.ts'

export const plays = [
  // these change nothing until the inventory asks for it: npx caravan docs roles/ssh
  [roles.firewall, roles.people.logins, roles.ssh, roles.updates, roles.logs],
  // add roles.docker here to install Docker, and your own as in play(nginx, { on: 'web' })
  [play(motd)],
].flat(2)
