// What the site is made of: the roles, on which hosts, in which order. site.mjs runs it, setup.mjs offers to.
import { play } from '../core/index.ts'
import { withoutBackups } from '../roles/backup/departure.ts'
import backup from '../roles/backup/index.ts'
import exposed from '../roles/base/exposed.ts'
import base from '../roles/base/index.ts'
import cni from '../roles/cni/index.ts'
import consulAcl from '../roles/consul/acl.ts'
import { consulCluster } from '../roles/consul/cluster.ts'
import { noServerOfConsul } from '../roles/consul/departure.ts'
import consul from '../roles/consul/index.ts'
import consulTokens from '../roles/consul/tokens.ts'
import coredns from '../roles/coredns/index.ts'
import crate, { crateKeys } from '../roles/crate/index.ts'
import docker from '../roles/docker/index.ts'
import hetznerFirewall from '../roles/firewall/hetzner.ts'
import firewall from '../roles/firewall/index.ts'
import haproxy from '../roles/haproxy/index.ts'
import logs from '../roles/logs/index.ts'
import monitoring from '../roles/monitoring/index.ts'
import netplan from '../roles/netplan/index.ts'
import { accessControl as nomadAcl } from '../roles/nomad/acl.ts'
import { nomadCluster } from '../roles/nomad/cluster.ts'
import nomadInConsul from '../roles/nomad/consul.ts'
import { noFormerNodes, noServerOfNomad } from '../roles/nomad/departure.ts'
import nomad from '../roles/nomad/index.ts'
import { nodesOfServers } from '../roles/nomad/node.ts'
import people from '../roles/people/index.ts'
import peopleTokens from '../roles/people/tokens.ts'
import resolved from '../roles/resolved/index.ts'
import ssh from '../roles/ssh/index.ts'
import storage from '../roles/storage/index.ts'
import updates from '../roles/updates/index.ts'

export const plays = [
  play(base),
  // before anything listens
  play(firewall),
  play(hetznerFirewall, { on: 'controller', where: (cluster) => cluster.firewall === 'hetzner', guards: true }),
  // early, so that keys are revoked even if the cluster is broken
  play(people, { permanent: true }),
  play(ssh, { serial: true, permanent: true }),
  play(updates),
  play(logs),
  // a new Consul elects its leader meanwhile
  play(docker, { serial: true, packagesWith: base, atFirstBootAfter: consul }),
  play(cni, { atFirstBootAfter: consul }),
  play(consul, { on: 'servers', cluster: consulCluster }),
  play(consul, { except: 'servers', needs: ['consul'] }),
  play(consulAcl, { on: 'servers', needs: ['consul'] }),
  play(consulTokens, { needs: ['consul'] }),
  // before the agents that offer the volumes
  play(storage),
  // before Nomad, which starts a node as soon as its volume is offered
  play(crateKeys),
  // before Nomad, which starts jobs at once; a new Nomad has none, and waits for its nodes to register
  play(coredns, { atFirstBootAfter: nomadAcl }),
  play(resolved, { atFirstBootAfter: nomadAcl }),
  // can cut a host off, so it runs one host at a time and stops at the first failure
  play(netplan, { serial: true, atFirstBootAfter: nomadAcl }),
  play(nomadInConsul, { on: 'servers', needs: ['consul'] }),
  play(nomad, { on: 'servers', cluster: nomadCluster, needs: ['consul'] }),
  play(nomadAcl, { on: 'servers', needs: ['nomad'] }),
  // meanwhile the servers' nodes register, which takes up to 30 s after a first election
  play(haproxy),
  play(nodesOfServers, { on: 'servers', needs: ['nomad'] }),
  play(nomad, { except: 'servers', needs: ['nomad'] }),
  // before CrateDB, which needs the slot of a removed node
  play(noFormerNodes, { on: 'servers', needs: ['nomad'] }),
  play(peopleTokens, { on: 'servers', needs: ['consul', 'nomad'], permanent: true }),
  play(crate, { on: 'servers', needs: ['nomad'] }),
  play(backup, { on: 'servers', needs: ['consul', 'nomad'] }),
  play(monitoring, { needs: ['consul'] }),
  // a former server still has all secrets of the cluster
  play(noServerOfConsul, { except: 'servers', needs: ['consul'] }),
  play(noServerOfNomad, { except: 'servers', needs: ['nomad'] }),
  play(withoutBackups, { except: 'servers' }),
  // once everything listens
  play(exposed),
]
