// The package `caravan`: the only import for the playbooks and roles of a project.

export { onHosts } from './commands/exec/on-hosts.ts'
export { site } from './commands/site/index.ts'
export { status } from './commands/status/index.ts'
export { type Page, tunnel } from './commands/tunnel.ts'
export { answerOf, factsOf } from './core/declare/facts-of.ts'
export * from './core/index.ts'
export { ansibleVars, secretText } from './core/inventory/ansible-vars.ts'
export * from './hashicorp/index.ts'
export { type CloudRule, hetznerFirewall } from './hetzner/firewall.ts'
export { crateUser } from './roles/crate/resource/crate-user.ts'
export { haproxyConfig } from './roles/haproxy/resource/haproxy-config.ts'
export { dataPlaneApiFor } from './roles/haproxy/series.ts'
