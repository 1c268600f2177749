# shellcheck shell=bash disable=SC2034,SC2154

# The file `proved` has the name of the last backup that was restored. It is empty from the first backup until then.
# The file `disproved` has the name and the reason of a failure.
# The file `spared` lists the older backups that were restored. They do not expire until the newest one is proved.

# with_verdict NAME COMMAND: runs a restore of this backup, and records the result. The success of an older backup
# proves nothing about the newest one. Do not call this in a condition, where bash ignores `set -e`.
with_verdict() {
  local status reason
  set +e
  (
    set -e
    "$2"
  ) 2>"$work/attempt"
  status=$?
  set -e
  if [ "$status" != 0 ]; then
    reason=$(grep . "$work/attempt" | tail -n 1 | grep . || echo 'it was interrupted')
    echo "$1: $reason" >"$beside/disproved"
    fail "$reason"
  fi
  if [ "$1" = "$(backups last.name)" ]; then
    echo "$1" >"$beside/proved"
    rm -f "$beside/disproved"
    # until the next backup, the newest one has the data that the restore has rejected
    [ -e "$beside/restored" ] || rm -f "$beside/spared"
  else
    echo "$1" >>"$beside/spared"
  fi
}

check_and_copy() {
  restic check --no-lock >/dev/null
  make_copy
}

verify() {
  find_backup "$1"
  with_verdict "$1" check_and_copy
}

verify_newest() {
  local name
  read_snapshots
  name=$(backups 'last.name // empty')
  [ -z "$name" ] || verify "$name"
}

awaits_first_verdict() { [ -e "$beside/proved" ] && [ ! -s "$beside/proved" ] && [ ! -e "$beside/disproved" ]; }

# Prints the result of the last restore as JSON, without a request to the location. `age` is in seconds.
verdict() {
  local age=0 outside=
  [ ! -e "$beside/proved" ] || [ "$(setting .drill)" = off ] || age=$((EPOCHSECONDS - $(stat -c %Y "$beside/proved")))
  if is_database; then
    outside=$(cat "$beside/outside" 2>/dev/null) || :
    if [ -z "$outside" ] && ! has_files "$path" && (find_task 0) 2>/dev/null; then outside=$(no_files_message); fi
  fi
  jq -cn '$ARGS.named' --argjson age "$age" --arg failure "$(cat "$beside/disproved" 2>/dev/null)" --arg outside "$outside"
}
