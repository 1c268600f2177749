import type { Secrets } from '../../core/index.ts'
import { CA_FILE } from './files.ts'

/** Nomad's API on a host. Source: Nomad's "HTTP API" reference. */
export const API = { url: 'https://127.0.0.1:4646', ca: CA_FILE } as const

/** The same, with the management token. */
export const asManager = (secrets: Secrets) => ({
  ...API,
  tokenHeader: 'X-Nomad-Token',
  token: secrets.value('nomad-management-token'),
})

/**
 * The same, as the node of the host itself: by its own secret, which is the host's already, it may read itself.
 * Source: hashicorp/nomad, client/client.go (nodeID) and nomad/node_endpoint.go (GetNode)
 */
export const asOwnNode = {
  ...API,
  tokenHeader: 'X-Nomad-Token',
  tokenFile: '/opt/nomad/data/client/secret-id',
} as const

/** Asks for the host's own node, as the servers know it. */
export const ASK_NODE = 'read -r id </opt/nomad/data/client/client-id; api "/v1/node/$id"'

/** A command that asks for what needs no token, and prints the answer. */
export const asking = (path: string): string =>
  `curl -q -sS --fail --noproxy '*' --max-time 9 --cacert ${API.ca} '${API.url}${path}'`
