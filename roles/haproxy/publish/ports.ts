import { type Port, precondition, type Resource } from '../../../core/index.ts'
import type { HaproxyVars } from '../vars.ts'

type Vars = Pick<HaproxyVars, 'publish'>

const isOn = ({ publish }: Vars): boolean => Object.keys(publish).length > 0

/** The IPv4 `bind` addresses of published sites. IPv6 uses the same ports. */
export const publishBinds = (vars: Vars): readonly string[] => (isOn(vars) ? ['*:80', '*:443'] : [])

/** Firewall rules and checks use this list. */
export const publishPorts = (vars: Vars): readonly Port[] =>
  isOn(vars)
    ? [
        { port: 80, what: 'published sites: HTTP, which leads to HTTPS', for: 'everybody' },
        { port: 443, what: 'published sites: HTTPS', for: 'everybody' },
      ]
    : []

/**
 * Requires that no other program or haproxy.cfg frontend uses these ports. HAProxy would share a port between two
 * frontends, and each would get some of the requests.
 * Source: ss(8); HAProxy configuration manual, "bind"
 */
export const portsAreFree = (vars: Vars): readonly Resource[] =>
  isOn(vars)
    ? [
        precondition('ports 80 and 443 are free for HAProxy', {
          check: `found=$({
  ss -Hltnp '( sport = :80 or sport = :443 )' | awk '!/"haproxy"/ {
    port = $4; program = $0
    sub(/.*:/, "", port)
    if (!sub(/.*users:\\(\\("/, "", program)) program = "another program"
    sub(/".*/, "", program)
    print program " listens on port " port
  }' | sort -u
  [ ! -r /etc/haproxy/haproxy.cfg ] || awk '
    $1 == "frontend" || $1 == "listen" { section = $1 " " $2 }
    $1 == "bind" && $2 ~ /:(80|443)$/ && section !~ /^frontend publish_https?$/ {
      port = $2; sub(/.*:/, "", port)
      print section " of haproxy.cfg has port " port
    }' /etc/haproxy/haproxy.cfg
})
[ -z "$found" ] || { printf '%s\\n' "$found"; exit 1; }`,
          hint: 'stop it, or publish by other means: haproxy.publish needs both ports',
        }),
      ]
    : []
