# shellcheck shell=sh disable=SC2034,SC2154

# Saves CrateDB as the snapshot `$tables`. Its nodes write it to the location themselves. The archive gets the catalog.
# Rows are counted before the snapshot, and writes around it, because the snapshot may differ by that many rows.
take_tables() {
  use_repository false
  catalog >"$work/before"
  refresh_tables
  sql shards
  mv "$work/response" "$work/counted"
  try_sql saveAll || save_some "$(sql_error)"
  read_snapshot
  sql shards
  # shellcheck disable=SC2016
  json 'with_rows($counted[0]; $ended[0]; $stale) | in_snapshot($described[0])' --slurpfile counted "$work/counted" \
    --slurpfile ended "$work/response" --slurpfile stale "$work/stale" --slurpfile described "$work/snapshot" \
    "$work/before" >"$work/catalog"
  json 'unsaved' "$work/before" >"$work/state/unsaved"
  mv "$work/catalog" "$work/state/catalog.json"
}

# Only a refreshed table has exact row counts. A read-only table rejects that, and is listed in the file `stale`.
refresh_tables() {
  : >"$work/stale"
  json '.tables[] | select(.isCopy | not) | {table: .sql}' "$work/before" >"$work/names-to-refresh"
  while IFS= read -r table; do
    try_sql refresh "$table" || printf '%s\n' "$table" >>"$work/stale"
  done <"$work/names-to-refresh"
}

# save_some REASON: CrateDB rejects a full snapshot while one table is closed, unreadable or without a shard.
# A snapshot of the other tables is possible, but it has no metadata.
save_some() {
  lacks=$(json lacking "$work/before")
  some=$(json '{tables: (saveable | join(", "))} | select(.tables != "")' "$work/before")
  [ -n "$lacks" ] || fail "CrateDB cannot write its snapshot to $place: $1"
  [ -n "$some" ] || fail "CrateDB cannot save $lacks"
  try_sql dropSnapshot || :
  sql saveTables "$some"
  echo "CrateDB's users, views and functions, and $lacks" >>"$work/missing"
}
