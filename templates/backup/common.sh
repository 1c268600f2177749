# shellcheck shell=sh disable=SC2034,SC2154

fail() {
  printf '%s\n' "$*" | tee "$work/failure" >&2
  exit 1
}

# Only one process on this host may change something. A step of an interrupted restore may still be running.
take_lock() {
  exec 9>/run/caravan-backup.lock
  flock -w 300 9 || fail 'another backup or restore is running on this host'
}

# remove_abandoned DIRECTORY: removes the work directories of calls that were killed two days ago.
# find fails when another call removes its own directory meanwhile, even with -ignore_readdir_race.
remove_abandoned() {
  find "$1" -maxdepth 1 -name 'backup.??????' -mmin +2880 -exec rm -rf {} + 2>/dev/null || :
}

# attempt COMMAND ...: runs it in a subshell, and sets `problem` to the reason of its failure, or to nothing.
# Do not call this in a condition, where sh ignores `set -e`.
attempt() {
  set +e
  (
    set -e
    "$@"
  ) 2>"$work/attempt"
  attempted=$?
  set -e
  problem=
  [ "$attempted" = 0 ] || problem=$(grep . "$work/attempt" | tail -n 1 | grep . || echo "$1 failed")
  rm -f "$work/failure"
}

# within SECONDS COMMAND ...: tries once a second.
within() {
  deadline=$(($(date +%s) + $1))
  shift
  until ("$@") >/dev/null 2>&1; do
    [ "$(date +%s)" -lt "$deadline" ] || return 1
    sleep 1
  done
}

# insist SECONDS COMMAND ...: repeats a step until all its lines succeed. After that time, it fails with the last reason.
# `within` runs its command in a condition, where a failed line does not end it.
insist() {
  deadline=$(($(date +%s) + $1))
  shift
  while :; do
    attempt "$@"
    [ -n "$problem" ] || return 0
    [ "$(date +%s)" -lt "$deadline" ] || fail "$problem"
    sleep 1
  done
}

# json FILTER [OPTION ...] [FILE ...]: jq with the functions of crate.jq. It prints strings without quotes.
json() {
  filter=$1
  shift
  jq -cr --arg repository "$repository" --arg snapshot "${tables:-}" "$jq_library $filter" "$@"
}

# field FILTER: reads the last response.
field() { json "$1" "$work/response"; }
