# shellcheck shell=bash disable=SC2034,SC2154

# start_twin DIRECTORY: starts a copy of the task without a network, with this new directory in place of the volume. It shares
# nothing writable with the task, so it cannot reach the live database through a socket either. It has no labels,
# because Nomad removes containers that look like its own. The kernel kills it first when memory runs out.
# Compose files often mount configuration without `ro`, so the copy gets that too, read-only.
# Source: Docker Engine API, "Create a container"
start_twin() {
  local answer destination
  make_empty "$1"
  answer=$(echo "$task_json" | jq --arg path "$path" --arg directory "$1" --arg plain "$plain" '.Config + {Image, Labels: {}, HostConfig: (
      (.HostConfig | {Memory, ShmSize, CapAdd, CapDrop, SecurityOpt, GroupAdd, Ulimits, Init, Runtime}) + {
        NetworkMode: "none",
        OomScoreAdj: 1000,
        LogConfig: {Type: "local"},
        Binds: [.Mounts[] | if .Source == $path then "\($directory):\(.Destination)"
          else select(.Type == "bind" and ((.RW | not) or ($plain != "" and (.Destination | test("^/(etc|run/secrets)/")))))
            | "\(.Source):\(.Destination):ro" end]
      })}' | curl -qsS --noproxy '*' --fail-with-body --unix-socket /run/docker.sock -H 'Content-Type: application/json' \
    --data-binary @- "http://docker/containers/create?name=$twin") || fail "Docker cannot copy its task: $answer"
  # the files of the task's templates
  echo "$task_json" | jq -r '.Mounts[] | select(.RW and (.Source | test("/[0-9a-f-]{36}/[^/]+/(local|secrets)(/|$)"))).Destination' |
    while IFS= read -r destination; do
      docker cp "$task:$destination" - | docker cp - "$twin:$(dirname "$destination")" >/dev/null
    done
  docker start "$twin" >/dev/null
}

# Images of databases set up an empty directory before they listen on TCP, and answer shortly after. Returns 1 if the copy exits.
# Source of the state 0A: the kernel's include/net/tcp_states.h
await_twin() {
  local pid seconds=120 question=dump
  [ -z "$recipe" ] || seconds=300 question=directories
  for _ in $(seq "$seconds"); do
    pid=$(docker inspect -f '{{.State.Pid}}' "$twin")
    [ "$pid" != 0 ] || return 1
    ! grep -qs ' 0A ' "/proc/$pid/net/"tcp{,6} || break
    sleep 1
  done
  for _ in $(seq $((seconds / 12))); do
    ! inside "$twin" "$question" </dev/null >/dev/null || return 0
    sleep 1
  done
  [ "$(docker inspect -f '{{.State.Pid}}' "$twin")" != 0 ]
}

twin_log() {
  if [ -n "$service" ]; then tail -n 3 "$work/twin.log"; else docker logs --tail 3 "$twin" 2>&1; fi | tr -s '[:space:]' ' ' | cut -c -400
}

# new_twin DIRECTORY: returns once the copy has set up an empty database.
new_twin() {
  remove_twin
  rm -rf "$1"
  if [ -n "$service" ]; then
    new_service_twin "$1"
    return
  fi
  start_twin "$1"
  await_twin || fail "a copy of its task does not start without a network: $(twin_log)"
}

stop_twin() { if [ -n "$service" ]; then systemctl stop "$twin"; else docker stop -t 120 "$twin" >/dev/null; fi; }

restart_twin() {
  stop_twin || return
  if [ -n "$service" ]; then start_service_twin; else docker start "$twin" >/dev/null && await_twin; fi
}

remove_twin() {
  [ -z "$service" ] || remove_service_twin
  [ ! -e /run/docker.pid ] || docker rm -fv "$twin" >/dev/null 2>&1 || :
}
