# shellcheck shell=sh disable=SC2034,SC2154

# Succeeds unless Nomad reports that the job does not exist.
has_crate() { ! (ask nomad /v1/job/crate && [ "$code" = 404 ]) 2>/dev/null; }

# Sets `via`. A node on this host trusts its superuser, so it works whatever a restore does to the admin user.
connect() {
  [ -z "$via" ] || return 0
  if container=$(local_node 2>/dev/null); then
    enter "$container"
    return
  fi
  # on busy machines all nodes can miss a health check at once
  find_node || { within 20 find_node && find_node; } || fail 'no node of CrateDB is healthy'
  via=crate
}

# enter CONTAINER: sends the next statements to the loopback of this container.
enter() { container_pid=$(docker inspect -f '{{.State.Pid}}' "$1") && via=container; }

# Prints the container of a healthy node. Nomad names it TASK-ALLOCATION, so another job cannot pose as CrateDB.
local_node() {
  # the client would start a stopped Docker through its socket
  systemctl -q is-active docker.service || return 1
  must nomad /v1/job/crate/allocations
  container=$(timeout 10 docker ps -q --filter "name=^/?crate-($(field 'map(.ID) | join("|")'))\$" | head -n 1)
  [ -n "$container" ] && enter "$container" && must container / -m 5 && echo "$container"
}

find_node() {
  record=$(lookup "$crate_service.service.consul" SRV)
  case $record in *' '*' '*' '*.) ;; *) return 1 ;; esac
  crate=http://$(lookup "${record##* }" A):$(echo "$record" | cut -d ' ' -f 3)
}

lookup() { dig +short +time=2 +tries=2 @127.0.0.1 -p 8600 "$@" | head -n 1; }

# Sends the file `request`. Returns 1 if CrateDB rejects it.
send() {
  connect
  ask "$via" /_sql --data-binary "@$work/request"
  [ "$code" != 401 ] || fail 'CrateDB rejects the password of its admin user: npx caravan site --roles crate,backup sets it'
  [ "$code" = 200 ]
}

# try_sql NAME [VALUES]: runs a statement of roles/crate/resource/statements.ts. VALUES is JSON, with the arguments in `args`.
try_sql() {
  values=${2:-'{}'}
  printf %s "$values" | json "request(\"$1\")" >"$work/request" || fail "cannot write the statement $1"
  send
}

sql() { try_sql "$@" || fail "CrateDB: $(sql_error)"; }

# Prints the reason of the last rejection on one line, without the key of the store.
# shellcheck disable=SC2016
sql_error() {
  json 'reason($keys[0].secret)' --slurpfile keys "$own/crate.json" "$work/response" 2>/dev/null || echo "status $code"
}

# run_all FILE: sends each line as a request, and stops at the first one that is rejected.
run_all() {
  while IFS= read -r line; do
    printf %s "$line" >"$work/request"
    send || fail "CrateDB: $(sql_error), in: $(json '.stmt[:200]' "$work/request")"
  done <"$1"
}

count_tables() {
  sql tables
  field 'rows | map(select(.table_type == "BASE TABLE" and .table_schema != "blob")) | length'
}

# A table whose function is missing breaks sys.shards. Such a copy of a restore is dropped, and any other table is named.
# shellcheck disable=SC2016
require_shards() {
  try_sql shards && return
  sql tables
  mv "$work/response" "$work/listed"
  sql allocations
  json 'hidden_tables($listed[0])' --slurpfile listed "$work/listed" "$work/response" >"$work/hidden"
  json 'select(.isCopy) | request("dropTable")' "$work/hidden" >"$work/drops"
  run_all "$work/drops"
  unreadable=$(json 'map(select(.isCopy | not).name) | join(", ")' -s "$work/hidden")
  [ -z "$unreadable" ] || fail "CrateDB cannot read $unreadable: create the function that its CHECK calls again, or drop the table"
}

# Prints the catalog: the objects of the database and their states, as JSON.
# shellcheck disable=SC2016
catalog() {
  require_shards
  : >"$work/responses"
  json 'catalog_queries[] as $name | {} | request($name)' -n >"$work/queries"
  while IFS= read -r line; do
    printf %s "$line" >"$work/request"
    send || [ "$(field is_older 2>/dev/null)" = true ] || fail "CrateDB: $(sql_error)"
    cat "$work/response" >>"$work/responses"
  done <"$work/queries"
  json '.[0] | rows[] | select(.table_type == "FOREIGN") | {table: table_sql}' -s "$work/responses" >"$work/foreign"
  while IFS= read -r line; do
    sql showForeignTable "$line"
    cat "$work/response" >>"$work/responses"
  done <"$work/foreign"
  json catalog -s "$work/responses"
}

# use_repository READONLY: registers the backup location in CrateDB.
# shellcheck disable=SC2016
use_repository() {
  sql findRepository
  [ "$(field .rowcount)" = 0 ] || return 0
  sql nodes
  json 'repository_request($keys[0].repository; $readonly)' --argjson readonly "$1" --slurpfile keys "$own/crate.json" \
    "$work/response" >"$work/request"
  send || fail "CrateDB cannot use $place: $(sql_error)"
}

# Writes the description of the snapshot `$tables` to the file `snapshot`.
read_snapshot() {
  sql describeSnapshot
  field 'rows[0] // {}' >"$work/snapshot"
  [ "$(json .state "$work/snapshot")" = SUCCESS ] ||
    fail "CrateDB has no complete snapshot $tables in $place$(json snapshot_problem "$work/snapshot")"
}

# A restore brings back the admin user of the backup, whose password may have been rotated since.
reset_admin() {
  admin=$(json '.admin // empty' "$own/crate.json")
  [ -z "$admin" ] || { try_sql setPassword "$admin" || sql createUser "$admin"; }
  [ -z "$admin" ] || sql grantAll "$(printf %s "$admin" | json 'del(.args)')"
}
