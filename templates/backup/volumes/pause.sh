# shellcheck shell=bash disable=SC2034,SC2154

# A restore of a plain volume stops its units and containers. The file `jobs` lists them in the order of their start, in lines
# such as `unit shop.service`. So a second restore also starts those that an interrupted one has stopped.

# remember KIND NAME: returns 1 if it is listed already.
remember() { ! grep -qsxF "$1 $2" "$beside/jobs" && echo "$1 $2" >>"$beside/jobs" && sync "$beside/jobs"; }

remembered() { sed -n "s/^$1 //p" "$beside/jobs"; }

is_started() { [[ $(systemctl show -P ActiveState "$1") =~ ^(active|activating|reloading)$ ]]; }

# systemd stops the dependents of a unit with it, and does not start them with it. A socket or timer would start it too early.
remember_unit() {
  local other
  remember unit "$(systemctl show -P Id "$1")" || return 0
  for other in $(systemctl show --value -p RequiredBy,BoundBy,ConsistsOf,TriggeredBy "$1"); do
    ! is_started "$other" || remember_unit "$other"
  done
}

stop_units() {
  local unit
  [ -z "$service" ] || remember_unit "$service"
  for unit in $(setting '.stop[]?'); do
    [ "$(systemctl show -P LoadState "$unit")" != not-found ] || fail "its stop lists $unit, and this host has no such unit"
    ! is_started "$unit" || remember_unit "$unit"
  done
  remembered unit | xargs -rd '\n' systemctl stop
}

# Stops the containers that mount the volume or a part of it, or that can write to a directory above it.
stop_containers() {
  local users name
  users=$(inspect_containers | jq --arg top "$path/" 'map(select(any(.Mounts[] | select(.Source != "");
      (.Source + "/") as $source | ($source | startswith($top)) or (.RW and ($top | startswith($source)))))
    | {name: .Name[1:], isTransient: (.HostConfig.AutoRemove or .Config.Labels["com.hashicorp.nomad.alloc_id"])})')
  name=$(jq -r 'map(select(.isTransient).name) | join(", ")' <<<"$users")
  [ -z "$name" ] || fail "these containers use it, and cannot be started again: $name. Stop them, or list their units in its stop"
  if [ -z "$service" ] && is_database && find_model; then remember container "$(echo "$task_json" | jq -r '.Name[1:]')" || :; fi
  for name in $(jq -r '.[].name' <<<"$users"); do
    remember container "$name" || :
    docker stop "$name" >/dev/null
  done
}

# Prints a path below /proc/PID for each process with a writable mount in the volume, as ReadWritePaths= makes one.
# A mount point of the host keeps its directory in a restore. Source: proc_pid_mountinfo(5)
own_mounts() {
  local escaped=${path// /\\040}
  ! mountpoint -q "$path" || return 0
  grep -HsF -e " $escaped" /proc/[0-9]*/mountinfo |
    top=$escaped/ awk 'index($5 "/", ENVIRON["top"]) == 1 && $6 ~ /^rw/ { print $1 }' || :
}

# A service with an open file would continue on the previous data. Logins may belong to sshd's unit.
refuse_open_files() {
  local pattern units
  pattern=$(literal_pattern "$path")
  units=$({ own_mounts; find /proc/[0-9]*/{fd,cwd} -maxdepth 1 \( -lname "$pattern" -o -lname "$pattern/*" \) 2>/dev/null; } |
    cut -d / -f -3 | sort -u | sed 's|$|/cgroup|' | xargs -r grep -hs /system.slice/ | grep -o '[^/]*\.service$' |
    grep -v '^ssh[.@]' | sort -u | paste -sd ' ') || :
  [ -z "$units" ] || fail "these units still use it: $units. List them in backup.volumes.$volume.stop, and run the site"
}

# Prints the names of the stopped units and containers.
pause() {
  remember volume "$volume" || :
  stop_units
  stop_containers
  refuse_open_files
  remembered unit
  remembered container
}

await_container() {
  local state deadline=$((SECONDS + 600))
  while sleep 1; do
    state=$(docker inspect "$1" | jq -r '.[0].State | if .Status == "running" then .Health.Status // "healthy" else .Status end')
    [[ $state == *starting && $SECONDS -lt $deadline ]] || break
  done
  [ "$state" = healthy ]
}

# Starts all of them, even if one fails.
resume() {
  local name failed=
  [ -e "$beside/jobs" ] || return 0
  [ ! -e "$beside/swapping" ] || fail 'its files are replaced only in part, so its programs stay stopped'
  for name in $(remembered container); do
    docker start "$name" >/dev/null && await_container "$name" || failed+=", docker logs $name"
  done
  remembered unit | xargs -rd '\n' systemctl start || :
  for name in $(remembered unit); do
    ! systemctl -q is-failed "$name" || failed+=", journalctl -u $name"
  done
  rm "$beside/jobs"
  [ -z "$failed" ] || fail "a program is not healthy after its start. See ${failed#, }"
}
