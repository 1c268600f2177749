export const CA_FILE = '/etc/nomad.d/tls/ca.pem'

/** Nomad's local API. Source: Nomad's "HTTP API" reference. */
export const API = { url: 'https://127.0.0.1:4646', ca: CA_FILE } as const

/** Needs no token. With `stale`, the agent responds at once, also without a leader. */
export const LEADER = '/v1/status/leader?stale'
