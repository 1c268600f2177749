#!/bin/sh
# Written by Caravan. Saves the instances that HAProxy uses, so that its next process has them before Consul answers.
# Source: HAProxy management guide, "show servers state"
set -eu
config=/etc/haproxy/haproxy.cfg
socket=/run/haproxy/admin.sock
state=/run/haproxy-servers

# Every Debian has Perl, and HAProxy brings no client for its socket.
ask_haproxy() {
  perl -MIO::Socket::UNIX -e 'alarm 3; $s = IO::Socket::UNIX->new(shift) or exit 1; print $s "show servers state\n"; print <$s>' "$socket"
}

# A boot saves nothing, so HAProxy would answer 503 until Consul does. While the port is closed, a client tries the next host.
await_consul() {
  timeout 10 sh -c 'until dig +tcp +short +tries=1 -p 8600 @127.0.0.1 consul.service.consul | grep -q "^[0-9]"; do sleep 0.2; done' || :
}

[ -e "$state" ] || await_consul

# At a start no HAProxy answers. Addresses that are older than an hour may belong to other programs by now.
known=$(ask_haproxy) && [ -n "$known" ] || known=$(find "$state" -mmin -60 -exec cat {} + 2>/dev/null) || known=

wanted=$(awk '$1 == "backend" { name = $2 } $1 == "server-template" && /init-addr last/ { print "wanted", name, $4 }' "$config")
listed=$(echo "$wanted" | awk '{ print $3, "SRV" }' | timeout 2 dig +tcp +noall +answer +tries=1 -p 8600 @127.0.0.1 -f -) || :

# HAProxy keeps a saved instance for an hour even if Consul does not list it, so drop those that have left. Where
# Consul lists none, keep those that are up.
# Columns: 2 backend, 6 state (2 is up), 18 host name, 19 port, 20 SRV record
printf '%s\n' "$wanted" "$listed" "$known" | awk '
  BEGIN { print 1 }
  $1 == "wanted" { wanted[$2, $3] }
  $4 == "SRV" { answered[$1]; listed[$1, $8, $7] }
  ($2, $20) in wanted && (($20 ".") in answered ? ($20 ".", $18 ".", $19) in listed : $6 == 2)
' >"$state.new"
mv "$state.new" "$state"
