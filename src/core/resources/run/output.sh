# shellcheck shell=dash
# The output of a fragment is a file in /run, which is memory. So only the end of a script's output is kept.

# with_bounded_output COMMAND…
# Prints the last 64 KiB of its output. It does not wait for a daemon that the command has left with that output.
with_bounded_output() {
  local room status=0
  room=$(mktemp -d -p "${CARAVAN_RUN_DIRECTORY:-/run/caravan}" 2>/dev/null) || room=$(mktemp -d) || return
  mkfifo "$room/pipe" || { rm -rf "$room"; return 1; }
  # The reader holds a lock until it ends. It must open the pipe in any case, because the writer waits for that.
  # shellcheck disable=SC2094 # the directory is only the lock
  (flock 7 || :; keep_tail "$room" <"$room/pipe") 7<"$room" >/dev/null 2>&1 &
  "$@" >"$room/pipe" 2>&1 || status=$?
  flock -w 1 7 7<"$room" || :
  if [ -s "$room/new" ] || [ -s "$room/kept" ]; then cat "$room/kept" "$room/new" 2>/dev/null | tail -c 65536; fi
  rm -rf "$room"
  return $status
}

# keep_tail DIRECTORY
# dd writes each piece as it arrives. Once the directory is gone, the rest is read and dropped, so that no writer fails.
keep_tail() {
  while dd bs=16k count=256 status=none >"$1/new" && [ -s "$1/new" ]; do
    cat "$1/kept" "$1/new" | tail -c 65536 >"$1/next"
    mv -f "$1/next" "$1/kept" || break
  done
  cat >/dev/null
}
