# shellcheck shell=bash disable=SC2034,SC2154

# Prints the running containers that mount the volume, as a JSON list. A request to its socket would start Docker.
containers() {
  { [ ! -e /run/docker.pid ] || docker ps -q; } | { xargs -r docker inspect 2>/dev/null || :; } |
    jq -s --arg path "$path" 'add // [] | map(select(any(.Mounts[]; .Source == $path)))'
}

# find_task SECONDS: sets `task` to the ID of the database's container, and `task_json` to its description, which has
# its secrets. Returns 1 if none runs within that time.
find_task() {
  local found deadline=$((SECONDS + $1))
  while :; do
    found=$(containers | jq --arg path "$path" --arg name "$(setting .task)" 'map(
      .task = (.Config.Env[] | select(startswith("NOMAD_TASK_NAME=")) | ltrimstr("NOMAD_TASK_NAME="))
      | select(any(.Mounts[]; .Source == $path and .RW) and ($name == "" or .task == $name)))') ||
      fail 'Docker does not list its containers'
    [ "$found" = '[]' ] || break
    [ "$SECONDS" -lt "$deadline" ] || return 1
    sleep 1
  done
  [ "$(echo "$found" | jq length)" = 1 ] ||
    fail "several tasks write to it ($(echo "$found" | jq -r 'map(.task) | join(", ")')): name the database's in backup.task"
  task_json=$(echo "$found" | jq first)
  task=$(echo "$task_json" | jq -r .Id)
}

# A task that Nomad restarts again and again also runs for a moment.
has_steady_task() { find_task 30 && sleep 5 && [ -n "$(docker ps -q --filter "id=$task")" ]; }

# The wait covers a release or a restart.
require_task() { find_task 60 || fail "no task $(setting '(.task // empty) + " "')runs on it, so its dump and load commands cannot run"; }

# inside CONTAINER dump|load: runs the user's command. A failure in a pipe counts wherever the image's shell can tell.
inside() {
  # shellcheck disable=SC2016
  timeout 12h docker exec -i "$1" sh -c '! command -v bash >/dev/null || exec bash -e -o pipefail -c "$0"
    ! (set -o pipefail) 2>/dev/null || set -o pipefail; set -e; eval "$0"' "$(setting ".$2")" 2>"$work/$2-errors"
}

# command_failed dump|load STATUS
command_failed() { fail "its $1 command failed (exit $2): $(tail -n 3 "$work/$1-errors" | tr -s '[:space:]' ' ' | cut -c -400)"; }

# start_twin DIRECTORY: starts a copy of the task without a network, with this directory in place of the volume. It shares
# nothing writable with the task, so it cannot reach the live database through a socket either. It has no labels,
# because Nomad removes containers that look like its own. Source: Docker Engine API, "Create a container"
start_twin() {
  local answer destination
  answer=$(echo "$task_json" | jq --arg path "$path" --arg directory "$1" '.Config + {Image, Labels: {}, HostConfig: (
      (.HostConfig | {Memory, ShmSize, CapAdd, CapDrop, SecurityOpt, GroupAdd, Ulimits, Init, Runtime}) + {
        NetworkMode: "none",
        LogConfig: {Type: "local"},
        Binds: [.Mounts[] | if .Source == $path then "\($directory):\(.Destination)"
          else select(.Type == "bind" and (.RW | not)) | "\(.Source):\(.Destination):ro" end]
      })}' | curl -qsS --noproxy '*' --fail-with-body --unix-socket /run/docker.sock -H 'Content-Type: application/json' \
    --data-binary @- "http://docker/containers/create?name=$twin") || fail "Docker cannot copy its task: $answer"
  # the files of the task's templates
  echo "$task_json" | jq -r '.Mounts[] | select(.RW and (.Source | test("/[0-9a-f-]{36}/[^/]+/(local|secrets)(/|$)"))).Destination' |
    while IFS= read -r destination; do
      docker cp "$task:$destination" - | docker cp - "$twin:$(dirname "$destination")" >/dev/null
    done
  docker start "$twin" >/dev/null
}

# Images of databases set up an empty directory before they listen on TCP, and answer shortly after.
# Source of the state 0A: the kernel's include/net/tcp_states.h
await_twin() {
  local pid
  for _ in {1..120}; do
    pid=$(docker inspect -f '{{.State.Pid}}' "$twin")
    [ "$pid" != 0 ] || fail "a copy of its task does not start without a network: $(docker logs --tail 3 "$twin" 2>&1 | tr '\n' ' ')"
    ! grep -qs ' 0A ' "/proc/$pid/net/"tcp{,6} || break
    sleep 1
  done
  for _ in {1..10}; do
    ! inside "$twin" dump </dev/null >/dev/null || break
    sleep 1
  done
}

remove_twin() { [ ! -e /run/docker.pid ] || docker rm -fv "$twin" >/dev/null 2>&1 || :; }

# load_dump SNAPSHOT BYTES DIRECTORY: makes the database's files from a dump, and dumps them again to compare.
# Two dumps of equal data may differ in dates and order, so only their sizes are compared.
load_dump() {
  local statuses=(0 0) again
  [ -n "$(setting .load)" ] || fail 'this backup is a dump, and the inventory has no backup.load for it'
  require_task
  start_twin "$3"
  await_twin
  plain_restic dump --no-lock "$1" /dump 2>"$work/restic" | inside "$twin" load >/dev/null || statuses=("${PIPESTATUS[@]}")
  [ "${statuses[1]}" = 0 ] || command_failed load "${statuses[1]}"
  again=$(inside "$twin" dump </dev/null | wc -c) || command_failed dump $?
  [ "$again" -ge $(($2 * 9 / 10)) ] || fail "its load command lost data: the dump has $2 bytes, and that of the result $again"
  [ "${statuses[0]}" = 0 ] || restic_failed
  docker stop -t 120 "$twin" >/dev/null
  remove_twin
  has_files "$3" || fail 'its task keeps the loaded data outside of the volume'
}
