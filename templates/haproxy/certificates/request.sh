# shellcheck shell=sh disable=SC2034,SC2154

# A rebuilt cluster gets its certificates from the restore, which spares the CA's rate limits. That may delay a host's
# first certificate of a domain, but never a renewal.

# deferral DOMAIN: prints why this host does not request the certificate yet. It waits for 15 minutes at most.
deferral() {
  [ ! -e "$(file_of "$1")" ] && [ -n "$(find "$own/domains" -mmin -15)" ] || return 0
  case " $left_to_servers " in *" $1 "*) echo 'waiting for a server to request it' ;; esac
  [ -z "$backup" ] || [ -x "$backup" ] || echo 'waiting for npx caravan site to install the backup program'
}

# awaits_restore DOMAIN: `whole` also fails if the backups cannot be read, and that must not cost a certificate.
awaits_restore() {
  [ ! -e "$(file_of "$1")" ] && [ -x "$backup" ] || return 1
  timeout 60 "$backup" whole >"$work/backup" 2>&1 || [ $? = 124 ] && return 1
  timeout 60 "$backup" list >/dev/null 2>&1 || return 1
  problem "$1" 0 "waiting for a restore: $(tail -n 1 "$work/backup")"
}

# Succeeds during the pause after a failure. The pause for a host that is off ends when it is back, or out of DNS.
is_paused() {
  read_problem "$1" && [ "$(date +%s)" -lt $((since + pause)) ] || return 1
  [ "${text#* }" != "$IS_OFF" ] || is_still_off "$1" "${text%% *}"
}

# request KIND DOMAIN: gets a new certificate with a new key.
request() {
  domain=$2 silent=''
  ca=$(ca_for "$(file_of "$domain")")
  rm -rf "$work/lego"
  account=$work/lego/accounts/$(printf %s "$ca" | sed -E 's|^https://([^/]*).*|\1|; s/:/_/')/$email/keys
  mkdir -p "$account" "$work/web"
  cp "$own/account.pem" "$account/$email.key"
  if [ "$1" = dns ]; then
    prepare_dns "$domain"
    set -- --dns exec
    for resolver in $resolvers; do set -- "$@" --dns.resolvers "$resolver"; done
  else
    leads_here "$domain" || return 0
    # HAProxy responds to the challenge by itself, on every host
    set -- --http --http.webroot "$work/web"
  fi
  # Source: lego's documentation, "General Instructions"
  [ ! -e "$own/authority.pem" ] || export LEGO_CA_CERTIFICATES="$own/authority.pem"
  echo "$domain: requesting a certificate from $ca"
  for _ in 1 2 3; do
    status=0
    # with a valid authorization, a former account key would get certificates without a challenge
    timeout 300 lego --accept-tos --server "$ca" --email "$email" --path "$work/lego" --domains "$domain" "$@" \
      run ${deactivates:+--always-deactivate-authorizations=true} >"$work/log" 2>&1 || status=$?
    cat "$work/log"
    # the CA picks one of the domain's addresses, and that host may be off
    grep -q 'acme:error:connection' "$work/log" || break
  done
  if [ "$status" = 0 ]; then install_new "$domain"; else problem "$domain" "$(next_pause "$domain")" "$(explained)"; fi
}

install_new() {
  issued=$work/lego/certificates/$(name_of "$1")
  { printf '# from %s\n' "$ca" && cat "$issued.key" "$issued.crt"; } >"$work/pem"
  serve "$work/pem" "$1"
  share "$work/pem" "$1"
  clear_problem "$1"
  reload
  echo "$1: has a new certificate"
}

# Prints twice the last pause, up to a day. It starts at an hour if the CA refused, because CAs limit failures.
next_pause() {
  read_problem "$1" || pause=0
  if grep -q 'acme:error:' "$work/log"; then least=3600; else least=300; fi
  pause=$((pause * 2 < least ? least : pause * 2))
  echo $((pause < 86400 ? pause : 86400))
}

# Prints the reason of lego's failure on one line.
explained() {
  # lego's last line has only the hook's exit status
  if grep -q 'error presenting token' "$work/log" && grep -m 1 -o 'Hetzner DNS .*' "$work/log"; then return; fi
  last=$(grep '[^[:space:]]' "$work/log" | tail -n 1 | tr -s '[:cntrl:]' ' ' |
    sed -E 's|^[0-9/]+ [0-9:]+ ||; s/.*urn:ietf:params:acme:error://; s/, url:.*//; s/ $//' | head -c 400)
  # the CA does not always name the address that it tried
  for address in $silent; do
    case $last in connection*) echo "$address $IS_OFF" && return ;; esac
  done
  case $status:$last in
    124:*) cause='lego did not finish within 300 s' ;;
    *:rateLimited*) cause='CA rate limit reached' ;;
    *:caa*) cause='a CAA record forbids this CA' ;;
    *'not yet valid'* | *'has expired'*) cause="the clock of $node is wrong, or the CA's own certificate has expired" ;;
    *'time limit exceeded'*) cause='the TXT record did not appear in DNS' ;;
    *) if grep -q 'acme:error:' "$work/log"; then cause='the CA rejected the request'; else cause='the request failed'; fi ;;
  esac
  printf '%s: %s\n' "$cause" "$last"
}
