/** A port on which a role listens for other machines. Roles declare it once, and firewalls are made from it. */
export type Port = Readonly<{
  /** A number, or a range such as `20000-32000`. */
  port: number | `${number}-${number}`
  /** True: also by UDP. Default: TCP alone. */
  udp?: true
  /** What listens there, for people, such as `gossip of Consul`. */
  what: string
  /** Who may reach it: the cluster alone, the private network, the management addresses, or everybody. */
  for: 'cluster' | 'network' | 'management' | 'everybody'
}>
