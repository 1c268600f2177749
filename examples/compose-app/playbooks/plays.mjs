import { play } from 'caravan'
import * as roles from 'caravan/roles'
import { caddy } from '../roles/caddy/index.ts'
import { gallery } from '../roles/gallery/index.ts'

export const plays = [
  [roles.firewall, roles.people.logins, roles.ssh, roles.updates, roles.logs],
  [roles.docker, play(gallery), play(caddy)],
  [roles.serverBackups],
].flat(2)
