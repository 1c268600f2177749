# shellcheck shell=dash
# shellcheck disable=SC2154 # the engine sets `undo`
# A unit in an undo. The directory $undo has a record for it and for each of its parts: a line with its invocation,
# whether it listened and its state, and then the places of its data.
. ./service.sh
. ../common/written-data.sh

# print_unit_and_parts UNIT
print_unit_and_parts() { printf '%s %s\n' "$1" "$(unit_property "$1" ConsistsOf)"; }

# print_unit_processes UNIT
# Source: cgroups(7)
print_unit_processes() {
  local group
  group=$(unit_property "$1" ControlGroup)
  [ -z "$group" ] || find "/sys/fs/cgroup$group" "/sys/fs/cgroup/systemd$group" -name cgroup.procs -exec cat {} + 2>/dev/null || :
}

# unit_listens UNIT
unit_listens() {
  local owners
  owners=$(print_unit_processes "$1" | sed 's/.*/pid=&,/')
  [ -n "$owners" ] && timeout 10 ss -Hlnp -A tcp,unix_stream | grep -qF -- "$owners"
}

# print_data_places UNIT
# The directories that the unit declares, those in which its processes work, and the files that they have open for writing.
# Source: systemd.exec(5), proc(5) for the mode of a link in fd/
print_data_places() {
  local process
  unit_property "$1" StateDirectory | tr ' ' '\n' | sed -n 's|^\([^:][^:]*\).*|/var/lib/\1|p'
  unit_property "$1" ReadWritePaths | tr ' ' '\n' | sed 's/^[-+]*//'
  unit_property "$1" WorkingDirectory | sed 's/^[-!]//'
  for process in $(print_unit_processes "$1" | head -n 200); do
    find "/proc/$process/cwd" -maxdepth 0 -printf '%l\n' 2>/dev/null || :
    find "/proc/$process/fd" -type l -perm -u=w -lname '/*' -printf '%l\n' 2>/dev/null || :
  done
}

# note_unit UNIT
note_unit() {
  date +%s.%N >"$undo/time"
  with_properties note_unit_and_parts "$1"
}

# note_unit_and_parts UNIT
note_unit_and_parts() {
  local unit listens
  ! unit_is_missing "$1" || return 0
  for unit in $(print_unit_and_parts "$1"); do
    if unit_listens "$unit"; then listens=true; else listens=false; fi
    {
      echo "-$(unit_property "$unit" InvocationID) $listens $(unit_property "$unit" ActiveState)"
      print_data_places "$unit" | sort -u
    } >"$undo/unit.$unit"
  done
}

# unit_has_started UNIT
# Whether it has started since it was noted.
unit_has_started() {
  local noted=-
  [ ! -e "$undo/unit.$1" ] || read -r noted _ <"$undo/unit.$1"
  [ "$noted" != "-$(unit_property "$1" InvocationID)" ]
}

# unit_is_as_noted UNIT
unit_is_as_noted() { ! unit_has_started "$1" && ! property_is "$1" ActiveState failed; }

# unit_has_data UNIT
unit_has_data() { [ -n "$(print_data_places "$1" | print_possible_data)" ]; }

# print_first_start UNIT
# A former process may write as it stops, and that does not count. The ID is that of "Stopped".
# Source: systemd's catalog, SD_MESSAGE_UNIT_STOPPED
print_first_start() {
  local began stopped='' state=''
  if [ -e "$undo/start" ]; then read -r began <"$undo/start"; else read -r began <"$undo/time"; fi
  [ ! -e "$undo/unit.$1" ] || read -r _ _ state <"$undo/unit.$1"
  [ "$state" != active ] ||
    stopped=$(timeout 10 journalctl -q -o short-unix --since "@$began" "UNIT=$1" MESSAGE_ID=9d1aaa27d60140bd96365438aad20286 |
      awk 'NR == 1 { print $1 }')
  echo "${stopped:-$began}"
}

# unit_has_reported_start UNIT
# For an active unit. A daemon with data may fork first, and migrate then. Source: systemd.service(5), Type=
unit_has_reported_start() {
  case $(unit_property "$1" Type) in
    notify* | dbus) ;;
    forking) ! unit_has_data "$1" ;;
    *) return 1 ;;
  esac
}

# unit_is_starting UNIT
# A simple unit is active at once. It counts as starting until it listens, if it did so before.
unit_is_starting() {
  local listened=false
  [ "$(unit_property "$1" NRestarts)" = 0 ] || return 1
  [ ! -e "$undo/unit.$1" ] || read -r _ listened _ <"$undo/unit.$1"
  case $(unit_property "$1" ActiveState):$(unit_property "$1" SubState) in
    activating:auto-restart*) return 1 ;;
    activating:*) ;;
    active:running) "$listened" && ! unit_listens "$1" && ! unit_has_reported_start "$1" ;;
    *) return 1 ;;
  esac
}

# print_why_unit_stays UNIT
print_why_unit_stays() {
  local unit path
  for unit in $(print_unit_and_parts "$1"); do
    unit_has_started "$unit" || continue
    # another resource may have failed just after this start
    for _ in 1 2 3 4 5; do unit_is_starting "$unit" || break; sleep "${CARAVAN_SLOW:-1}"; done
    path=$({ print_data_places "$unit"; sed 1d "$undo/unit.$unit" 2>/dev/null; } | print_written_since "$(print_first_start "$unit")")
    if [ -n "$path" ]; then
      echo "$unit has written $path since its start. undo: true allows that"
    elif unit_is_starting "$unit"; then
      echo "$unit is still starting, or does not listen. undo: true allows stopping it"
    fi
  done
}

# note_activation UNIT
# Keeps the state of a unit before its own change. A package or a command of the run may have started and enabled it.
note_activation() {
  [ -e "$undo/activation" ] || systemctl show --value -p ActiveState,UnitFileState -- "$1" >"$undo/activation"
}

# unit_was UNIT STATE
# Whether a unit that is still there had this state before it was withdrawn.
unit_was() { ! unit_is_missing "$1" && grep -qsx -- "$2" "$undo/activation"; }

# withdraw_unit UNIT
withdraw_unit() {
  if unit_is_missing "$1"; then return 0; fi
  note_activation "$1" || :
  control_unit "$1" 600 stop
  change_units disable -- "$1" || :
  change_units reset-failed -- "$1" 2>/dev/null || :
}
