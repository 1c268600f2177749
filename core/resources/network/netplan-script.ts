import { quote } from '../../remote/shell.ts'
import { failWith } from '../common/replace.ts'

const NAME = '60-caravan.yaml'

/** Our settings. The same name in /run/netplan overrides it until the next boot. Source: netplan-generate(8) */
export const FILE = `/etc/netplan/${NAME}`
const TRIED = `/run/netplan/${NAME}`

// Ask networkd which file configures an interface: netplan may match it by MAC address under another name.
const FUNCTIONS = `
name_of() {
  made=$(timeout 10 networkctl --no-pager --lines=0 status "$1" 2>/dev/null | sed -n 's/^ *Network File: //p')
  case $made in /run/systemd/network/10-netplan-*.network) made=\${made##*/10-netplan-}; echo "\${made%.network}" ;; esac
}
live() { timeout 10 resolvectl dns "$1" 2>/dev/null | tr -s '\\n ' ' ' | sed 's/^[^)]*): *//'; }`

/** A read-only fragment that prints the values of `NetplanHave`, one per line. */
export const look = (networkInterface: string): string => `${FUNCTIONS}
name=$(name_of ${networkInterface})
[ -z "$name" ] || echo "name $name"
[ ! -f ${FILE} ] || sed -n 's/^  ethernets: /own /p' ${FILE}
echo "live $(live ${networkInterface})"
if [ -n "$name" ]; then
  servers=$(timeout 20 netplan get "ethernets.$name.nameservers.addresses" 2>/dev/null | sed -n 's/^- "*\\([0-9a-fA-F.:]*\\)"*$/\\1/p')
  for server in $servers; do
    echo "boot $server"
    grep -lswF -e "$server" /lib/netplan/*.yaml /etc/netplan/*.yaml /run/netplan/*.yaml |
      while IFS= read -r path; do [ "\${path##*/}" = ${NAME} ] || echo "other $server $path"; done
  done
fi`

/** Saves networkd's configuration, and the addresses and routes that our connection uses. */
export const save = (networkInterface: string): string => `
cp -p /run/systemd/network/10-netplan-*.network .
ip -4 address save dev ${networkInterface} >addresses
ip -4 route save dev ${networkInterface} >routes`

/**
 * Only a restart helps if networkd (252) no longer becomes ready. A manual edit may already have broken the saved
 * configuration. The saved addresses then restore our access.
 * Source: ip-address(8), ip-route(8)
 */
export const RESTORE = `
rm -f ${TRIED}
cp -p ./*.network /run/systemd/network
systemctl restart systemd-networkd
sleep 3
ip address restore <addresses
ip route restore <routes`

/** A change that fails after it has reached networkd must not stay in effect until the next boot. */
export const FAILED = `[ -e ${TRIED} ] || exit 0${RESTORE}`

/** Makes the tested file permanent. If it has no settings, our file is removed. */
export const KEEP = `
if grep -q ethernets ${TRIED}; then
  cp -p ${TRIED} /etc/netplan/.${NAME}.caravan
  mv -f -T /etc/netplan/.${NAME}.caravan ${FILE}
else rm -f ${FILE}; fi
rm ${TRIED}`

/** Generates netplan's output in `$root`. Fails if it differs from the live one in more than name servers. */
const tried = (generate: string, nameservers: readonly string[]): string => `
mkdir -p $root/lib/netplan $root/etc/netplan $root/run/netplan $root/used
for part in lib etc run; do
  for file in /$part/netplan/*.yaml; do [ ! -f "$file" ] || cp "$file" $root/$part/netplan; done
done
# before netplan is asked: 1.1 then makes systemd read its files, too
cp /run/systemd/network/10-netplan-* $root/used
cat >$root${TRIED} <<END
# Made by Caravan: the nameservers of this interface.
network:
  version: 2
${nameservers.length === 0 ? '' : `  ethernets: {$name: {nameservers: {addresses: [${nameservers.join(', ')}]}}}`}
END
${generate} --root-dir $root || ${failWith('netplan refuses its files as they would be, so nothing was changed')}
diff -r -I '^DNS=' $root/used $root/run/systemd/network || {
  edited=$(find /lib/netplan /etc/netplan /run/netplan -name '*.yaml' ! -name ${NAME} -newer /run/systemd/network/10-netplan-$name.network 2>/dev/null | paste -sd ' ' -)
  echo "\${edited:-a file of netplan} was edited and never applied, and would take effect now: apply or undo that first" >&2
  exit 1
}`

/**
 * Runs only the trial. The program behind `netplan generate` writes only into `$root`.
 * Source: netplan_cli/cli/commands/generate.py of netplan
 */
export const judgeNetplan = (networkInterface: string, nameservers: readonly string[]): string => `${FUNCTIONS}
name=$(name_of ${networkInterface})
generate=$(ls /usr/libexec/netplan/generate /lib/netplan/generate 2>/dev/null | head -n 1)
[ -n "$name" ] && [ -n "$generate" ] || exit 0
root=$CARAVAN_RUN_DIRECTORY/netplan
${tried('"$generate"', nameservers)}`

/**
 * Tries all netplan files in a scratch directory first. Only name servers may differ from the live configuration. Any
 * other difference is an edit that was never applied, and it would take effect with ours.
 */
export const applyNetplan = (networkInterface: string, nameservers: readonly string[]): string => `${FUNCTIONS}
name=$(name_of ${networkInterface})
case $name in '' | *[!A-Za-z0-9_.:@-]*) ${failWith('netplan does not configure this interface')} ;; esac
root=/run/caravan/netplan
rm -rf $root
trap 'rm -rf $root' EXIT
umask 077
mkdir -p /run/netplan
${tried('netplan generate', nameservers)}
cp $root${TRIED} ${TRIED}
# netplan apply would configure every interface twice, and networkd 252 may then lose an address
made=/run/systemd/network/10-netplan-$name.network
cat $root$made >$made
networkctl reload
${nameservers.length === 0 ? '' : waitFor(networkInterface, nameservers)}`

// networkd reconfigures the interface, and then notifies systemd-resolved
const waitFor = (networkInterface: string, nameservers: readonly string[]): string => `
tries=0
until case "$(live ${networkInterface}) " in ${quote(`${nameservers.join(' ')} `)}*) ;; *) false ;; esac; do
  tries=$((tries + 1))
  [ $tries -le 10 ] || { echo "the interface still has the nameservers $(live ${networkInterface})" >&2; exit 1; }
  sleep 1
done`
