# shellcheck shell=sh disable=SC2034,SC2154

# hetzner METHOD PATH [JSON]: writes the response to the file `answer`, and sets `code`.
hetzner() {
  : >"$work/answer"
  code=$(curl -q --config "$own/dns.curl" -X "$1" ${3+-H 'Content-Type: application/json' -d "$3"} \
    -o "$work/answer" -w '%{http_code}' "$dns$2" 2>"$work/reason") || code=000
  case $code in 2??) ;; *) return 1 ;; esac
}

# Fails with the reason of the last request. `explained` finds the line in lego's log.
hetzner_failed() {
  [ "$code" != 000 ] || fail "Hetzner DNS does not respond: $(tail -n 1 "$work/reason")"
  message=$(jq -er .error.message "$work/answer" 2>/dev/null) || message=$(head -c 200 "$work/answer")
  case $code in 401 | 403) message="$message: hetzner-dns-token must be a read-write token" ;; esac
  fail "Hetzner DNS returns $code: $message"
}

# find_zone NAME: sets `zone` to the longest zone of the project that contains the name, and `rrset` to the name's path.
find_zone() {
  zone=${1#_*.}
  until hetzner GET "/zones/$zone"; do
    case $code:$zone in 404:*.*.*) zone=${zone#*.} ;; *) return 1 ;; esac
  done
  if [ "$1" = "$zone" ]; then rrset=/zones/$zone/rrsets/@; else rrset=/zones/$zone/rrsets/${1%".$zone"}; fi
}

# record ACTION NAME VALUE: adds or removes the TXT record of a challenge. Source: Hetzner's API, "Add Records to an RRSet"
record() {
  if ! find_zone "${2%.}"; then
    [ "$code" != 404 ] || fail "Hetzner DNS has no zone for ${2%.} in the project of hetzner-dns-token"
    hetzner_failed
  fi
  # the value of a TXT record has its own quotes
  hetzner POST "$rrset/TXT/actions/$1" "{\"records\":[{\"value\":\"\\\"$3\\\"\"}]}" || hetzner_failed
}

# prepare_dns DOMAIN: sets `resolvers`, and whether lego follows a CNAME. The hook reports errors of the API.
# A CNAME of the challenge's own name delegates the challenge. A wildcard's CNAME does not, and the TXT record overrides it.
# Source: RFC 4592, 2.2.1; lego, challenge/dns01
prepare_dns() {
  export EXEC_PATH="$0" EXEC_PROPAGATION_TIMEOUT=240 EXEC_POLLING_INTERVAL=5 LEGO_DISABLE_CNAME_SUPPORT=true
  resolvers=
  if find_zone "_acme-challenge.${1#\*.}"; then
    # lego asks the zone's own servers, because a cache may keep the wildcard's CNAME for hours
    resolvers=$(jq -r '.zone.authoritative_nameservers.assigned[]?' "$work/answer") || :
    hetzner GET "$rrset/CNAME" && jq -e .rrset "$work/answer" >/dev/null || return 0
  elif [ "$code" != 404 ]; then
    return 0
  fi
  resolvers='' LEGO_DISABLE_CNAME_SUPPORT=false
}
