# shellcheck shell=sh disable=SC2034,SC2154

# The drill restores tables into a CrateDB of its own, so the users of the cluster notice nothing. That node listens only
# on its container's loopback, and only reads the backup location.
DRILL=caravan-drill

start_drill_node() {
  exec 8>/run/caravan-drill.lock
  flock -w 300 8 || fail 'another drill is running on this host'
  free=$(awk '$1 == "MemAvailable:" { print int($2 / 1024) }' /proc/meminfo)
  [ "$free" -ge $((2 * drill_heap)) ] || fail "the drill needs $((2 * drill_heap)) MiB of memory, and this host has $free MiB free"
  must nomad /v1/job/crate
  image=$(field '.TaskGroups[0].Tasks[0].Config.image')
  # the parent directory keeps other users out
  mkdir -m 777 "$work/data"
  set -- "$image" crate -Cdiscovery.type=single-node -Cnetwork.host=127.0.0.1 -Cpath.data=/data/data -Cudc.enabled=false
  [ -z "$crate_volume" ] || set -- --volume "$crate_volume:/backups:ro" "$@" -Cpath.repo=/backups
  stop_drill_node
  has_drill_node=yes
  # under memory pressure, the kernel kills this container first
  docker run --detach --name $DRILL --memory "$((2 * drill_heap))m" --oom-score-adj 1000 --cpu-shares 64 \
    --env "CRATE_HEAP_SIZE=${drill_heap}m" --volume "$work/data:/data" "$@" >/dev/null 2>"$work/reason" ||
    fail "the drill's CrateDB does not start: $(grep -m 1 -i error "$work/reason")"
  enter $DRILL
  within 300 is_up_or_ended || :
  (must container / -m 5) 2>/dev/null || fail "the drill's CrateDB does not start: $(docker logs $DRILL 2>&1 | tail -n 1)"
  use_repository true
  read_snapshot
}

is_up_or_ended() { [ ! -d "/proc/$container_pid" ] || [ "$container_pid" = 0 ] || must container / -m 5; }

stop_drill_node() {
  docker rm --force --volumes $DRILL >/dev/null 2>&1 || :
  has_drill_node=
  via=
}

# Restores one table or partition at a time, so the disk needs room only for the largest.
drill_tables() {
  [ -e "$work/state/catalog.json" ] || echo '{"tables":[]}' >"$work/state/catalog.json"
  free=$(df -B 1 --output=avail "$work" | tail -n 1)
  # shellcheck disable=SC2016
  large=$(json 'too_large($free)' --argjson free "$free" "$work/state/catalog.json")
  [ -z "$large" ] || fail "the drill has no room in /var/lib/caravan for $large"
  start_drill_node
  create_functions
  # shellcheck disable=SC2016
  json 'drill_units($catalog[0])' --slurpfile catalog "$work/state/catalog.json" "$work/snapshot" >"$work/units"
  while IFS= read -r unit; do drill_unit "$unit"; done <"$work/units"
  stop_drill_node
  echo "tables in CrateDB: $(json '.tables | length' "$work/snapshot")"
  [ ! -e "$work/untested" ] || sort -u "$work/untested"
}

# An older Caravan stored no catalog, and its snapshots always have the functions.
create_functions() {
  if [ "$(json 'has("functions")' "$work/state/catalog.json")" = true ]; then
    json function_requests "$work/state/catalog.json" >"$work/functions"
    run_all "$work/functions"
  else
    sql restoreDefinitions '{"args":["drill_",true]}'
  fi
}

drill_unit() {
  table=$(printf %s "$1" | json .name)
  rejected=
  try_sql restoreTables "$1" || rejected=$(sql_error)
  # CrateDB before 6.3.3 reports success for a restore that lost shards
  sql explainMissing
  if [ "$(field 'tostring | contains("index.routing.allocation.")')" = true ]; then
    echo "not tested: $table, because its routing.allocation settings exclude a single node" >>"$work/untested"
  else
    [ -z "$rejected" ] || fail "$table cannot be restored: $rejected"
    [ "$(field .rowcount)" = 0 ] || fail "$table cannot be restored: the snapshot lacks shards of it"
    try_sql shards || fail "$table cannot be restored, perhaps because the backup lacks a function that it calls: $(sql_error)"
    # shellcheck disable=SC2016
    wrong=$(json 'wrong_rows($catalog[0])' --slurpfile catalog "$work/state/catalog.json" "$work/response")
    [ -z "$wrong" ] || fail "$table cannot be restored: $wrong"
  fi
  drop_unit=$(printf %s "$1" | json '{table: .copy}')
  try_sql unblock "$drop_unit" || :
  sql dropTable "$drop_unit"
}

# Prints the catalog of the unpacked archive. An older Caravan stored none, so the drill's node reads the snapshot.
catalog_of_archive() {
  if [ -e "$work/state/catalog.json" ]; then
    cat "$work/state/catalog.json"
    return
  fi
  start_drill_node
  sql restoreDefinitions '{"args":["drill_",true]}'
  catalog >"$work/definitions"
  # the node has no tables, so it cannot tell which functions they call
  # shellcheck disable=SC2016
  json '.tables = ($described[0] | tables_of_snapshot) | .hasMetadata = true | .hasChecks = false' \
    --slurpfile described "$work/snapshot" "$work/definitions"
}
