// What the site is made of, in order. Each entry is a list of plays. site.mjs runs them, setup.mjs offers to.
import * as roles from '../roles/index.ts'

const { base, firewall, people, ssh, updates, logs, docker, cni, consul, storage } = roles
const { dns, nomad, haproxy, crate, backup, monitoring, formerServers, jobs } = roles

export const plays = [
  // keys are revoked early, so that it works even if the cluster is broken
  [base.system, firewall, people.logins, ssh, updates, logs],
  [docker, cni, consul],
  // Nomad starts jobs at once, so their volumes, keys and names come first
  [storage, crate.keys, dns],
  // HAProxy is installed while the servers' nodes register
  [nomad.servers, haproxy, nomad.nodes, people.tokens],
  [crate.database, backup, monitoring],
  // once everything listens
  [formerServers, base.publicPorts],
  // last, so that a failed application does not block changes to hosts
  [jobs],
].flat(2)
