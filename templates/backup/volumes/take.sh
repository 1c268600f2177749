# shellcheck shell=bash disable=SC2034,SC2154

has_files() { [ -n "$(find -H "$1" -mindepth 1 ! -type d -print -quit 2>/dev/null)" ]; }

# A directory that was made anew has another inode or time of birth, also on the same machine.
identity_of() { stat -L -c '%i %W' "$1"; }
accept() { identity_of "$path" >"$beside/identity"; }

# Succeeds if the backups are of an earlier directory, such as that of a lost machine. New ones would displace them.
awaits_restore() { [ "$(backups length)" -gt 0 ] && ! grep -qsxF "$(identity_of "$path" 2>&1)" "$beside/identity"; }

# take NAME: prints the bytes that were new, or nothing for a volume that was never used.
take() {
  local snapshot
  [ -d "$path" ] || fail "$path does not exist"
  prepare_repository
  ! awaits_restore ||
    fail "it is new, and its backups have the earlier data: restore --volume $volume, or backup now --volume $volume --accept"
  has_files "$path" || [ "$(backups length)" -gt 0 ] || return 0
  accept
  remove_locks
  # the host's name may change
  set -- backup --json --quiet --host caravan --tag "name=$1"
  if [ -n "$(setting .dump)" ]; then save_dump "$@"; else save_files "$@"; fi
  snapshot=$(summary .snapshot_id)
  restic tag --add whole "$snapshot" >/dev/null
  expire
  summary .data_added
}

summary() { jq -erR "fromjson? | select(.message_type == \"summary\") | $1" "$work/summary"; }

save_dump() {
  local statuses=(0 0)
  require_task
  inside "$task" dump </dev/null | plain_restic "$@" --tag dump --stdin --stdin-filename dump >"$work/summary" 2>"$work/restic" ||
    statuses=("${PIPESTATUS[@]}")
  # 141: restic ended first, and closed the pipe
  [[ ${statuses[0]} =~ ^(0|141)$ ]] || command_failed dump "${statuses[0]}"
  ! grep -q 'no data read' "$work/restic" || fail 'its dump command printed nothing'
  [ "${statuses[*]}" = '0 0' ] || restic_failed
  [ "$(summary .total_bytes_processed)" -gt 0 ] || fail 'its dump command printed nothing'
}

# restic exits with 3 if it could not read a file. That is harmless only if the job has deleted the file meanwhile.
save_files() {
  local status=0 item born began=$EPOCHSECONDS
  cd "$(dirname "$path")" || exit
  plain_restic "$@" -- "$(basename "$path")" >"$work/summary" 2>"$work/restic" || status=$?
  [ "$status" != 0 ] || return 0
  [ "$status" = 3 ] || restic_failed
  jq -jR 'fromjson? | select(.message_type == "error") | .item + "\u0000"' "$work/restic" >"$work/unread"
  [ -s "$work/unread" ] || restic_failed
  while IFS= read -rd '' item; do
    # a file of that name may have been born since
    born=$(stat -c %W -- "$item" 2>&1) && [ "$born" -ge "$began" ] || [[ $born == *'No such file or directory' ]] ||
      fail "$item cannot be read"
  done <"$work/unread"
}

# Forgets the snapshots of failed backups, and those that are too old.
expire() {
  local unfinished
  mapfile -t unfinished < <(jq -r '.[]? | select(all(.tags[]?; . != "whole") and .hostname == "caravan").id' "$work/snapshots")
  [ "${#unfinished[@]}" = 0 ] || restic forget "${unfinished[@]}" >/dev/null
  restic forget --prune --tag whole --group-by host --keep-last "$(setting .keep)" \
    --keep-daily "$(setting .keepDaily)" --keep-weekly "$(setting .keepWeekly)" >/dev/null
}

# Prints what `status` and the commands need to know, as JSON.
state() {
  read_snapshots
  # shellcheck disable=SC2016
  backups '{backups: map({name, isDump}), age: ((now - (last.time // $since)) | floor),
    hasFiles: $hasFiles, awaitsRestore: $awaitsRestore, isRestoring: $isRestoring, failure: $failure}' \
    --argjson since "$(stat -c %Y "$beside/since" 2>/dev/null || date +%s)" \
    --argjson hasFiles "$(truth has_files "$path")" \
    --argjson awaitsRestore "$(truth awaits_restore)" \
    --argjson isRestoring "$(truth test -s "$beside/jobs")" \
    --arg failure "$(cat "$beside/failure" 2>/dev/null)"
}

truth() { if "$@"; then echo true; else echo false; fi; }
