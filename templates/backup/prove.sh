# shellcheck shell=sh disable=SC2034,SC2154

# Unpacks a decrypted archive from stdin. `tables` becomes the name of its CrateDB snapshot, or nothing.
unpack() {
  IFS= read -r first
  tables=$(printf %s "$first" | json .tables)
  mkdir "$work/state"
  tar -C "$work/state" --no-same-owner -x
}

# Succeeds if the unpacked archive has the snapshot of this program.
has_part() { [ -e "$work/state/$1.snap" ]; }

has_leader() {
  must "$1" /v1/status/leader
  [ -n "$(field .)" ]
}

# Real agents read the snapshots. Their network has only a loopback, so they cannot reach the cluster.
prove() {
  (exec unshare --net "$0" scratch "$work") 9>&-
}

# prove_tables [NAME]: runs the drill, and records in the location that this backup has passed it.
prove_tables() {
  [ -z "$tables" ] || drill_tables
  [ ! -e "$work/state/unsaved" ] || sed 's/^/not saved: /' "$work/state/unsaved"
  [ -n "${1:-}" ] || return 0
  echo "$1" >"$work/proved"
  put "$work/proved" "$cluster-proved"
  drop "$cluster-drill-failed"
}

start() {
  "$@" >"$work/log" 2>&1 &
  agent=$!
  trap 'kill -9 "$agent" 2>/dev/null || :' EXIT
  within 60 has_leader "$1" || fail "a scratch agent of $1 does not start: $(tail -n 1 "$work/log")"
}

start_consul() {
  start consul agent -server -bootstrap-expect=1 -node=scratch -data-dir="$work/consul" -bind=127.0.0.1 \
    -hcl="performance { raft_multiplier = 1 } $1"
}

scratch() {
  consul=http://127.0.0.1:8500 nomad=http://127.0.0.1:4646
  sed -n 's/.*X-Nomad-Token: \(.*\)"$/{"BootstrapSecret":"\1"}/p' "$own/nomad.curl" >"$work/token"
  grep -v cacert "$own/nomad.curl" >"$work/nomad.curl"
  echo silent >"$work/consul.curl"
  own=$work
  ip link set lo up
  ! has_part consul || scratch_consul
  ! has_part nomad || scratch_nomad
}

scratch_consul() {
  start_consul ''
  ask consul /v1/snapshot -T "$work/state/consul.snap"
  if [ "$code" = 413 ]; then
    kill -9 "$agent"
    wait "$agent" || :
    start_consul 'limits { http_max_request_body_size = 1073741824 }'
  fi
  send_to_consul
  keys=$(count_keys)
  echo "keys in Consul: $keys"
  kill -9 "$agent"
}

scratch_nomad() {
  mkdir -p "$work/nomad/server"
  [ ! -d "$work/state/keystore" ] || cp -r "$work/state/keystore" "$work/nomad/server/"
  echo 'acl { enabled = true }
advertise { http = "127.0.0.1" rpc = "127.0.0.1" serf = "127.0.0.1" }' >"$work/nomad.hcl"
  start nomad agent -server -bootstrap-expect=1 -node=scratch -data-dir="$work/nomad" -bind=127.0.0.1 -config="$work/nomad.hcl"
  must nomad /v1/acl/bootstrap -d "@$work/token"
  must nomad /v1/operator/snapshot -T "$work/state/nomad.snap"
  admit
  must nomad '/v1/jobs?namespace=*'
  echo "jobs in Nomad: $(field length)"
  # the keys of a snapshot are ready some moments later
  within 30 can_decrypt || can_decrypt
  echo "variables in Nomad: $(wc -l <"$work/variables")"
}

# Adds Nomad's current management token to the snapshot, because the token may be newer than the backup.
# Source: Nomad's documentation, "Bootstrap", "Re-bootstrap ACL system"
admit() {
  ask nomad /v1/acl/token/self
  [ "$code" != 200 ] || return 0
  ask nomad /v1/acl/bootstrap -d "@$work/token"
  sed -n 's/.*reset index: \([0-9]*\).*/\1/p' "$work/response" >"$work/nomad/server/acl-bootstrap-reset"
  must nomad /v1/acl/bootstrap -d "@$work/token"
  must nomad /v1/operator/snapshot
  mv "$work/response" "$work/state/nomad.snap"
}

# Decrypts each variable. That proves its key, wherever this version of Nomad keeps it.
can_decrypt() {
  unreadable >"$work/unreadable"
  [ -e "$work/state/unreadable" ] || : >"$work/state/unreadable"
  lost=$(grep -vxFf "$work/state/unreadable" "$work/unreadable" | head -n 1)
  [ -z "$lost" ] || fail "it lacks the key ${lost##* } of Nomad's variables, such as ${lost% *}. $rotate"
}

rotate='If a server still has it, "nomad operator root keyring rotate -full" there puts all variables under a new one'

# Prints the variables that Nomad cannot decrypt, each with its missing key.
unreadable() {
  must nomad '/v1/vars?namespace=*'
  field '.[] | "\(.Namespace) \(.Path)"' >"$work/variables"
  while read -r namespace variable; do
    ask nomad "/v1/var/$variable?namespace=$namespace"
    # 404: it was deleted meanwhile
    case $code in 200 | 404) continue ;; esac
    key=$(grep -oE 'no such key "[^"]*"' "$work/response" | cut -d '"' -f 2)
    [ -n "$key" ] || refused
    echo "$variable $key"
  done <"$work/variables"
}
