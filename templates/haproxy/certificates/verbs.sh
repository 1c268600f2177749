# shellcheck shell=sh disable=SC2034,SC2154

settings() { cat "$0" "$own"/* | sha256sum; }

# New settings may fix the cause of a failure, so they end all pauses.
note_settings() {
  noted=$served/../settings.sha256
  [ "$(cat "$noted" 2>/dev/null)" != "$began_with" ] || return 0
  [ ! -e "$noted" ] || domains | while read -r _ domain; do clear_problem "$domain"; done
  echo "$began_with" >"$noted"
}

# Writes `KIND DOMAIN` to the file `due` for each certificate to request now. Sets `deferred` if more are to come.
find_due() {
  deferred=
  domains >"$work/domains"
  while read -r kind domain; do
    if ! is_due "$domain" || is_paused "$domain"; then continue; fi
    if [ -z "$(deferral "$domain")" ]; then echo "$kind $domain"; else deferred=1; fi
  done <"$work/domains" >"$work/due"
}

request_due() {
  while read -r kind domain <&3; do
    consul PUT "session/renew/$session" || fail "the lock is lost: $(consul_error)"
    awaits_restore "$domain" || request "$kind" "$domain"
  done 3<"$work/due"
}

# Sets `finished` if nothing is left to wait for, or `trouble` if Consul fails.
try_once() {
  trouble='' finished=''
  # a Consul that has just started does not know the token yet
  list_keys || { trouble=$(consul_error) && return; }
  note_settings
  take_all
  find_due
  if [ ! -s "$work/due" ]; then
    [ -n "$deferred" ] || finished=1
  elif lock; then
    # another host may have got them meanwhile
    take_all
    find_due
    request_due
    finished=1
  fi
}

run() {
  exec 9>/run/caravan-certificates.lock
  flock -n 9 || exit 0
  began_with=$(settings) deadline=$(($(date +%s) + 540))
  read_identity
  try_once
  while [ -z "$finished" ] && [ "$(date +%s)" -lt "$deadline" ]; do
    sleep 3
    # the next run has the new settings
    [ "$(settings)" = "$began_with" ] || return 0
    try_once
  done
  [ -z "$trouble" ] || fail "$trouble"
}

# renew DOMAIN: gets a certificate now, even during a pause.
renew() {
  kind=$(domains | awk -v domain="$1" '$2 == domain { print $1 }')
  [ -n "$kind" ] || fail "this host gets no certificate for $1 from a CA"
  read_identity
  lock || fail "${trouble:-another host is requesting a certificate: try again in a minute}"
  request "$kind" "$1"
  [ -z "$failed" ]
}

# why_not DOMAIN: prints why a certificate that is due has not come.
why_not() {
  if read_problem "$1"; then printf '%s\n' "$text"; elif [ "$code" = 404 ]; then deferral "$1"; else consul_error; fi
}

# state DOMAIN: prints until when its certificate is valid. Fails if somebody has to act.
state() {
  file=$(file_of "$1") why='' flaw='' note=''
  read_identity
  if ! grep -qxF "own $1" "$own/domains" && is_due "$1"; then why=$(why_not "$1"); fi
  if [ ! -s "$file" ]; then
    printf 'no certificate yet, so browsers warn: %s\n' "${why:-it was requested}"
    return 1
  fi
  ! is_staging "$(issuer_of "$file")" || note='; from a staging CA, so browsers warn'
  case $(tail -n 1 "$file") in
    "$mark") ;;
    '# certificates-key '*) flaw='; its key is from before the rotation of certificates-key' ;;
  esac
  [ -z "$(find "$unloaded" -mmin +1 2>/dev/null)" ] || flaw="$flaw; HAProxy has not loaded it: see journalctl -u haproxy"
  read_life "$file"
  printf 'until %s\n' "$(date -u -d "@$ends" +%F)$note$flaw${why:+; not renewed: $why}"
  # three weeks, or the same share of a life below ninety days
  enough=$(((ends - starts) * 7 / 30))
  [ -z "$flaw" ] && [ $((ends - $(date +%s))) -ge $((enough < 21 * 86400 ? enough : 21 * 86400)) ]
}

# former HERE ANYWHERE: prints the files and keys of domains that this host, or all hosts, no longer publish.
former() {
  for file in "$served"/*.pem; do
    case " $1 " in *" $(basename "$file" .pem) "*) ;; *) [ ! -e "$file" ] || echo "$file" ;; esac
  done
  list_keys || fail "$(consul_error)"
  grep -oE "$place/(pem|problem)/[^\"]*" "$work/answer" | while read -r key; do
    case " $2 " in *" ${key##*/} "*) ;; *) echo "$key" ;; esac
  done
}

forget() {
  former "$1" "$2" >"$work/former"
  while read -r one; do
    case $one in
      /*) : >"$unloaded" && rm -f "$one" ;;
      *) consul DELETE "kv/$one" || fail "$(consul_error)" ;;
    esac
  done <"$work/former"
  reload
  [ -z "$failed" ]
}

session='' failed=''
work=$(mktemp -d /run/caravan-certificates.XXXXXX)
trap 'unlock; rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
case ${1:-}:$# in
  run:1) run ;;
  state:2) state "$2" ;;
  renew:2) renew "$2" ;;
  former:3) former "$2" "$3" ;;
  forget:3) forget "$2" "$3" ;;
  # lego calls these two
  present:3) record add_records "$2" "$3" ;;
  cleanup:3) record remove_records "$2" "$3" ;;
  *) fail 'usage: certificates run | state DOMAIN | renew DOMAIN | former HERE ANYWHERE | forget HERE ANYWHERE' ;;
esac
