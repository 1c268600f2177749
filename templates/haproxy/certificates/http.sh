# shellcheck shell=sh disable=SC2034,SC2154

IS_OFF='is in DNS and does not respond to the CA: start that host, remove its record, or use certificate: dns'

addresses_of() { { getent ahostsv4 "$1" || :; getent ahostsv6 "$1" | grep -v '^::ffff:' || :; } | cut -d ' ' -f 1 | sort -u; }

# challenge DOMAIN ADDRESS: prints what the CA would read there. The file `unanswered` gets curl's error.
challenge() {
  case $2 in *:*) at="[$2]" ;; *) at=$2 ;; esac
  curl -q -sS -g -k -L --max-redirs 5 --noproxy '*' --connect-timeout 5 --max-time 10 --resolve "$1:80:$at" \
    "http://$1/.well-known/acme-challenge/caravan" 2>"$work/unanswered" | head -c 200
}

# Succeeds if the domain leads to this cluster. Sets `silent` to the addresses that may belong to hosts that are off.
leads_here() {
  addresses=$(addresses_of "$1")
  if [ -z "$addresses" ]; then
    problem "$1" 0 'has no address in DNS: make an A record, and an AAAA record, with the public addresses of your hosts'
    return 1
  fi
  responds=
  for address in $addresses; do
    case $(challenge "$1" "$address") in
      '') silent="$silent $address" ;;
      "caravan.$thumbprint") responds=1 ;;
      *)
        problem "$1" 0 "resolves to $address, where another server responds: its A and AAAA records must name only your hosts"
        return 1
        ;;
    esac
  done
  [ -z "$responds" ] || return 0
  error=$(head -n 1 "$work/unanswered")
  problem "$1" 0 "resolves to$silent, where nothing responds on port 80: check the records and the firewall${error:+ ($error)}"
  return 1
}

# is_still_off DOMAIN ADDRESS
is_still_off() { addresses_of "$1" | grep -qxF "$2" && [ -z "$(challenge "$1" "$2")" ]; }
