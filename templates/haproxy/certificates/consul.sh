# shellcheck shell=sh disable=SC2034,SC2154

fail() {
  printf '%s\n' "$*" >&2
  exit 1
}

# consul METHOD PATH [OPTION ...]: writes the response to the file `answer`, and sets `code`.
consul() {
  method=$1 path=$2
  shift 2
  : >"$work/answer"
  code=$(curl -q --config "$own/consul.curl" -X "$method" "$@" -o "$work/answer" -w '%{http_code}' "$consul/$path" 2>"$work/reason") || code=000
  case $code in 2??) ;; *) return 1 ;; esac
}

# Prints why the last request failed.
consul_error() {
  if [ "$code" = 000 ]; then
    printf 'Consul does not respond: %s\n' "$(tail -n 1 "$work/reason")"
  else
    printf 'Consul returns %s: %s\n' "$code" "$(head -c 300 "$work/answer")"
  fi
}

list_keys() { consul GET "kv/$place/?keys" || [ "$code" = 404 ]; }

# `*.example.org` is `_.example.org` in names of files and keys.
name_of() { printf %s "$1" | tr '*' _; }

# Sets `trouble` unless it fails because another host has the lock. A host that goes down loses the lock.
lock() {
  trouble=
  if consul PUT session/create -d '{"Name":"caravan-certificates","TTL":"900s","LockDelay":"0s","Behavior":"delete"}' &&
    session=$(cut -d '"' -f 4 "$work/answer") && consul PUT "kv/$place/lock?acquire=$session" -d "$node"; then
    [ "$(cat "$work/answer")" != true ] || return 0
  else
    trouble=$(consul_error)
  fi
  unlock
  return 1
}

unlock() {
  [ -z "$session" ] || consul PUT "session/destroy/$session" || :
  session=
}

# problem DOMAIN SECONDS TEXT: records a failure for `status`. No host tries again for so many seconds.
problem() {
  failed=1
  printf '%s: %s\n' "$1" "$3"
  consul PUT "kv/$place/problem/$(name_of "$1")" -d "$(date +%s) $2 $3" || :
}

# read_problem DOMAIN: sets `since`, `pause` and `text`. Fails if the domain has no problem.
read_problem() {
  pause=0 text=
  consul GET "kv/$place/problem/$(name_of "$1")?raw" || return 1
  # the value has no end of line
  read -r since pause text <"$work/answer" || [ -n "$text" ]
}

clear_problem() { consul DELETE "kv/$place/problem/$(name_of "$1")" || :; }
