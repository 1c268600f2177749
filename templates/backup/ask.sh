# shellcheck shell=sh disable=SC2034,SC2154

# ask PROGRAM PATH [OPTION ...]: writes the file `response` and sets `code`. Tokens are in files that only root can read.
ask() {
  program=$1 path=$2
  shift 2
  set -- curl -q --config "$own/$program.curl" "$@" -o "$work/response" -w '%{http_code}'
  case $program in
    consul) set -- "$@" "$consul$path" ;;
    nomad) set -- "$@" "$nomad$path" ;;
    crate) set -- "$@" "$crate$path" ;;
    container) set -- nsenter -t "$container_pid" -n -- "$@" "http://127.0.0.1:4200$path" ;;
  esac
  : >"$work/response"
  code=$("$@" 2>"$work/reason") || fail "$program does not answer: $(tail -n 1 "$work/reason")"
}

# Like `ask`, but fails unless the status is 2xx.
must() {
  ask "$@"
  case $code in 2??) ;; *) refused ;; esac
}

refused() { fail "$program answers $code to $path: $(head -c 300 "$work/response" | tr -d '\n')"; }

# at_leader COMMAND ...: sends Consul's requests to its leader, because a follower may break off a forwarded snapshot.
# Seen with 1.15.4: "failed to decode response: connection reset by peer", every other time.
at_leader() (
  must consul /v1/status/leader
  leader=$(field .)
  [ -n "$leader" ] || fail 'Consul has no leader'
  [ "$leader" = "$address:8300" ] || consul=https://${leader%:*}:$consul_port
  "$@"
)

count_keys() {
  ask consul '/v1/kv/?keys'
  case $code in
    # certificates are issued again automatically
    200) field 'map(select(startswith("caravan/certificates/") | not)) | length' ;;
    404) echo 0 ;;
    *) refused ;;
  esac
}

count_jobs() {
  must nomad '/v1/jobs?namespace=*'
  field 'map(select(.ID != "crate" or .Namespace != "default")) | length'
}

count_variables() {
  must nomad '/v1/vars?namespace=*'
  field length
}

# Prints how much data the cluster has: `consul 3`, `nomad 2`, `crate 5`, `variables 1`. `?` is unknown.
state() {
  amount consul count_keys
  amount nomad count_jobs
  ! has_crate || amount crate count_tables
  amount variables count_variables
}

amount() {
  attempt "$2" >"$work/amount"
  if [ -z "$problem" ]; then echo "$1 $(cat "$work/amount")"; else echo "$1 ?"; fi
}

# A cluster keeps its identity for life, and a restore brings it back. Source: Consul's API, "List CA Root Certificates"
read_identity() { identity=$( (must consul /v1/connect/ca/roots && field '.TrustDomain // ""') 2>/dev/null) || identity=; }

version_of() { command "$1" version | sed -n '1s/.* v//p'; }
