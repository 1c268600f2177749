// DHCP, and ephemeral UDP ports, which only clients use
const HARMLESS = '$1 == "udp" && (port == 68 || port == 546 || port + 0 >= 32768)'
// Source: RFC 1122, 1918, 3927, 4193, 4291, 6598
const PRIVATE =
  '/^(127|10|192\\.168|169\\.254|172\\.(1[6-9]|2[0-9]|3[01])|100\\.(6[4-9]|[7-9][0-9]|1[01][0-9]|12[0-7]))\\.|^\\[(::1\\]|f[cd]|fe[89ab])/'

/** State of the haproxy role. Until it exists, HAProxy's configuration is foreign. */
const HAPROXY = '/var/lib/caravan/haproxy'

/**
 * Prints the programs that listen publicly, and fails if there are any. `open`: allowed ports.
 * Source: ss(8), ip-address(8)
 */
export const publicListeners = (open: readonly string[]): string => `
[ -e ${HAPROXY} ] && foreign= || foreign=haproxy
public() {
  # sshd, by which we came, may have another port than 22
  awk -v foreign="$foreign" -v open=" tcp/\${SSH_CONNECTION##* } ${open.join(' ')} " '{
    address = $5; port = $5; program = $0
    sub(/:[^:]*$/, "", address); sub(/%.*/, "", address); sub(/.*:/, "", port)
    if (address ~ ${PRIVATE} || (${HARMLESS}) || index(open, " " $1 "/" port " ")) next
    if (!sub(/.*users:\\(\\("/, "", program)) program = "something"
    sub(/".*/, "", program)
    if (program == foreign) program = "another " program
    print program " listens on " $1 "/" port " of " (address ~ /^(\\*|0\\.0\\.0\\.0|\\[::\\])$/ ? "all addresses" : address)
  }'
}
# to name programs takes longer
[ -n "$(ss -Hlntu | public)" ] || exit 0
[ -n "$(ip -o addr show scope global | awk '{ sub(/\\/.*/, "", $4); print "tcp - - -", $3 == "inet6" ? "[" $4 "]:0" : $4 ":0" }' | public)" ] || exit 0
ss -Hlntup | public | sort -u
exit 1`
