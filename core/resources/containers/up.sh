# shellcheck shell=dash
# Starts and stops a project. The state is read again, because earlier changes of the run may have written its files.
. ./copies.sh
. ./observe.sh

# require_project IS_NAMED JOBS SERVICE…
# Sets `outline`, `project` and `containers`. The services are those that the options name.
require_project() {
  local is_named="$1" jobs="$2" why selected service
  shift 2
  require_docker
  if ! read_project; then
    why=$(print_rejection)
    fail_with "Compose rejects the project: $why"
  fi
  select_lines service "$outline"
  for service; do
    case " $selected " in *" $service "*) ;; *) fail_with "the project has no active service $service" ;; esac
  done
  containers=$(describe_containers "$project" "$outline" "$jobs")
  require_own_containers "$is_named" "$containers"
}

# has_lines LINES KIND…
# Sets `selected` like `select_lines`, for the first kind that is there.
has_lines() {
  local lines="$1" kind
  shift
  for kind; do
    select_lines "$kind" "$lines"
    [ -z "$selected" ] || return 0
  done
  return 1
}

# prepare_project running|stopped KEEPS_ORPHANS BUILD_STAMP NOT_NEEDED
# Follows `require_project`. It sets `drift` and `has_orphans`, and ends the script if nothing differs.
# shellcheck disable=SC2086 # lists of words
prepare_project() {
  local keeps_orphans="$2" stamp="$3" selected wrong='stopped paused stale'
  [ "$1" = running ] || wrong=active
  drift=$(printf '%s\n' "$containers" && print_drift "$outline" "$containers")
  has_orphans=false
  if ! "$keeps_orphans" && has_lines "$drift" orphan; then has_orphans=true; fi
  if ! $has_orphans && ! has_lines "$drift" missing outdated blocked superseded unbuilt $wrong; then
    echo "$4"
    exit 0
  fi
  if has_lines "$drift" superseded; then run_compose pull --quiet --policy always $selected; fi
  if has_lines "$drift" unbuilt; then
    run_compose build
    renew_stamp "$stamp"
  fi
  if has_lines "$drift" paused; then run_docker unpause $selected; fi
  if $has_orphans; then remove_orphans; fi
  if has_lines "$drift" edited; then run_compose up --no-start --force-recreate --quiet-pull $selected; fi
}

# start_project JOBS SECONDS
# Follows `prepare_project`. Compose gets no answer when it asks whether to recreate a volume, so the volume stays.
# shellcheck disable=SC2086 # a list of names
start_project() {
  local selected output
  # a new container may wait for the health of a stale one
  if has_lines "$drift" stale; then restart_unless_outdated "$drift" $selected; fi
  if $has_orphans || has_lines "$drift" missing stopped outdated blocked superseded unbuilt; then
    output=$(run_compose up --detach --quiet-pull 2>&1) || fail_to_start "$1" "$output"
  fi
  await_containers "$@"
}

# fail_to_start JOBS OUTPUT
# Compose only names a dependency that has failed, and the reason is in that container's log.
fail_to_start() {
  local now kind name service state
  now=$(describe_containers "$project" "$outline" "$1")
  while read -r kind name service state _; do
    [ "$kind" = container ] || continue
    case $2 in
      *"dependency failed to start: container $name "* | *"service \"$service\" didn't complete"*)
        fail_with_log "$name" "has failed ($state), and another service depends on it"
        ;;
    esac
  done <<CARAVAN_LINES
$now
CARAVAN_LINES
  fail_with "$2"
}

stop_project() {
  run_compose stop
  run_compose up --no-start --quiet-pull
}

# Orphans go once all images are there, and before a successor needs their ports. Compose itself leaves the containers
# of a profile that is off.
# shellcheck disable=SC2086 # lists of names
remove_orphans() {
  local left selected
  run_compose up --no-start --no-recreate --remove-orphans --quiet-pull
  left=$(describe_containers "$project" "$outline" '')
  has_lines "$left" orphan || return 0
  run_docker stop $selected
  run_docker rm $selected
}

# restart_unless_outdated DRIFT CONTAINER…
restart_unless_outdated() {
  local selected name
  select_lines outdated "$1"
  shift
  for name; do
    case " $selected " in *" $name "*) ;; *) run_docker restart "$name" ;; esac
  done
}

# await_containers JOBS SECONDS
# Waits until two looks in a row are well and equal, because a crashing container also runs for a moment.
# `up --wait` would fail for a job that has succeeded.
await_containers() {
  local before='' now pending end time
  read -r time _ </proc/uptime
  end=$((${time%.*} + $2))
  while :; do
    now=$(describe_containers "$project" "$outline" "$1")
    find_pending "$now"
    [ -n "$pending" ] || [ "$now" != "$before" ] || return 0
    read -r time _ </proc/uptime
    if [ "${time%.*}" -gt $end ] && [ -n "$before" ]; then
      [ -n "$pending" ] || fail_with "its containers still restart after $2 s"
      fail_with_log "$pending" "is not ready after $2 s"
    fi
    before=$now
    sleep 2
  done
}

# find_pending CONTAINERS
# Sets `pending` to a container that is not ready, and fails for one that will not be. Docker doubles the pause before
# each restart from 0.1 s, so a container has 25 s to find its database. Source: docker-run(1), --restart
find_pending() {
  local kind name service state code restarts
  pending=''
  while read -r kind name service state code restarts _; do
    [ "$kind" = container ] || continue
    case $state:$code in
      running:* | healthy:* | done:*) continue ;;
      exited:0) fail_with_log "$name" "has ended with status 0 (if it is meant to end, list $service in jobs)" ;;
      exited:* | dead:*) fail_with_log "$name" "has ended with status $code" ;;
      unhealthy:*) fail_with_log "$name" 'is unhealthy' ;;
      restarting:*) [ "$restarts" -lt 9 ] || fail_with_log "$name" "keeps ending with status $code" ;;
    esac
    pending=$name
  done <<CARAVAN_LINES
$1
CARAVAN_LINES
}

# fail_with_log CONTAINER PROBLEM
fail_with_log() {
  run_docker logs --tail 20 "$1" || :
  run_docker container inspect -f '{{with index .State "Health"}}{{range .Log}}{{.Output}}{{end}}{{end}}' "$1" | uniq
  fail_with "the container $1 $2"
}
