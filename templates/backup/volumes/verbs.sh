# shellcheck shell=bash disable=SC2034,SC2154

# Only one process may work on a volume. It removes what a killed one has left.
take_lock() {
  exec 9>"$beside/lock"
  flock -w 900 9 || fail 'another backup or restore of it is running'
  rm -rf "$work"
  work=$beside/work
  trap 'remove_twin; rm -rf "$work"' EXIT
  remove_twin
  rm -rf "$work"
  mkdir "$work"
}

verb=${1:-} volume=${2:-}

# Dumps come first, so that the files which their rows name are in the backup too.
if [ "$verb" = run ]; then
  name=$(setting .cluster)-$(date +%Y%m%d-%H%M%S) status=0
  for volume in $(setting '.volumes | to_entries | sort_by(.value.dump == null)[].key'); do
    echo "$volume"
    "$0" now "$volume" "$name" >/dev/null || status=1
  done
  exit "$status"
fi

[ -n "$volume" ] || fail "usage: $0 run | state VOLUME | restic VOLUME ARGUMENT ..."
path=$(setting .path) repository=$(setting .repository) region=$(setting .region)
[ -n "$path" ] || fail "its backups are not set up on this host: run the site"
# on the volume's file system, so that a restore ends with a rename
beside=$path.caravan
twin=caravan-restore-$volume
work=$(mktemp -d /run/caravan-volumes.XXXXXX)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM PIPE
case $verb in
  state) state ;;
  try)
    take_lock
    prepare_repository
    touch "$beside/since"
    ;;
  # keeps the reason of a failure on this host, because the location may be the cause
  now)
    if "$0" take "$volume" "$3" 2>"$work/errors"; then
      rm -f "$beside/failure"
      touch "$beside/since"
    else
      fail "$({ tail -n 1 "$work/errors" | grep . || echo 'it was interrupted'; } | tee "$beside/failure")"
    fi
    ;;
  take)
    take_lock
    [ ! -s "$beside/jobs" ] || fail 'a restore of it has not ended'
    take "$3"
    ;;
  accept)
    accept
    rm -f "$beside/jobs"
    ;;
  verify)
    take_lock
    find_backup "$3"
    restic check --no-lock >/dev/null
    make_copy
    ;;
  path)
    take_lock
    restore_path "$3" "$4"
    ;;
  has-task) truth has_steady_task ;;
  stage)
    take_lock
    stage "$3"
    ;;
  # The file `jobs` has the jobs that a restore has stopped, because Nomad forgets a stopped job after some hours.
  stopped) [ ! -e "$beside/jobs" ] || cat "$beside/jobs" ;;
  stopping)
    jq -c . >"$beside/jobs.new"
    sync "$beside/jobs.new"
    mv "$beside/jobs.new" "$beside/jobs"
    ;;
  started) rm -f "$beside/jobs" ;;
  swap | empty)
    take_lock
    # a lost connection must not leave the volume without its directory
    trap '' HUP PIPE
    if [ "$verb" = swap ]; then swap "$3"; else set_aside; make_empty "$path"; fi >"$work/aside"
    cat "$work/aside"
    ;;
  restic)
    reach_location
    plain_restic "${@:3}"
    ;;
  *) fail "$verb is not a command of $0" ;;
esac
