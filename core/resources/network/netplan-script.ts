import { quote } from '../../remote/shell.ts'
import { failWith } from '../common/replace.ts'

const NAME = '60-caravan.yaml'

/** Where ours are kept; the same name in /run/netplan takes its place until the next boot. Source: netplan-generate(8) */
export const FILE = `/etc/netplan/${NAME}`
const TRIED = `/run/netplan/${NAME}`

// Who configures an interface is what networkd says: netplan may match it by its MAC address, and name it otherwise.
const FUNCTIONS = `
name_of() {
  made=$(timeout 10 networkctl --no-pager --lines=0 status "$1" 2>/dev/null | sed -n 's/^ *Network File: //p')
  case $made in /run/systemd/network/10-netplan-*.network) made=\${made##*/10-netplan-}; echo "\${made%.network}" ;; esac
}
live() { timeout 10 resolvectl dns "$1" 2>/dev/null | tr -s '\\n ' ' ' | sed 's/^[^)]*): *//'; }`

/** A read-only fragment that prints a line for each thing that `NetplanHave` has. */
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

/** Saves the configuration of networkd, and the addresses and routes by which we came in. */
export const save = (networkInterface: string): string => `
cp -p /run/systemd/network/10-netplan-*.network .
ip -4 address save dev ${networkInterface} >addresses
ip -4 route save dev ${networkInterface} >routes`

/**
 * Only a restart helps where networkd (252) does not get ready any more. Where its configuration was wrong already, since
 * somebody edited a file, the addresses of before let us in. Source: ip-address(8), ip-route(8)
 */
export const RESTORE = `
rm -f ${TRIED}
cp -p ./*.network /run/systemd/network
systemctl restart systemd-networkd
sleep 3
ip address restore <addresses
ip route restore <routes`

/** What was tried is there after the next boot too; a file that says nothing is none. */
export const KEEP = `
if grep -q ethernets ${TRIED}; then
  cp -p ${TRIED} /etc/netplan/.${NAME}.caravan
  mv -f -T /etc/netplan/.${NAME}.caravan ${FILE}
else rm -f ${FILE}; fi
rm ${TRIED}`

/** What netplan would make of all its files, in the directory `$root`, and whether that differs in more than name servers. */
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

/** That alone. The program behind `netplan generate` writes into `$root` only. Source: netplan_cli/cli/commands/generate.py of netplan */
export const judgeNetplan = (networkInterface: string, nameservers: readonly string[]): string => `${FUNCTIONS}
name=$(name_of ${networkInterface})
generate=$(ls /usr/libexec/netplan/generate /lib/netplan/generate 2>/dev/null | head -n 1)
[ -n "$name" ] && [ -n "$generate" ] || exit 0
root=$CARAVAN_RUN_DIRECTORY/netplan
${tried('"$generate"', nameservers)}`

/**
 * All files of netplan are tried in a directory first. What it makes of them may differ from what is in use by name servers
 * alone: else somebody edited a file and never applied it, and it would take effect with ours.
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

// networkd configures the interface anew, and then notifies systemd-resolved
const waitFor = (networkInterface: string, nameservers: readonly string[]): string => `
tries=0
until case "$(live ${networkInterface}) " in ${quote(`${nameservers.join(' ')} `)}*) ;; *) false ;; esac; do
  tries=$((tries + 1))
  [ $tries -le 10 ] || { rm -f ${TRIED}; echo "the interface still has the nameservers $(live ${networkInterface})" >&2; exit 1; }
  sleep 1
done`
