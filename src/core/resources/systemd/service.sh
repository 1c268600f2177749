# shellcheck shell=dash
# Changes a unit. Source: systemctl(1)
. ../../remote/limited.sh
. ../common/fail.sh
. ./inputs.sh
. ./links.sh

# read_unit UNIT
# Asks systemd once for the calls of `unit_property` that follow in this shell. What changes a unit calls `forget_unit`.
read_unit() {
  known_unit=$1
  known_properties=$(systemctl show -p LoadState,ActiveState,UnitFileState,InvocationID,NeedDaemonReload,DropInPaths \
    -p ConsistsOf,ControlGroup,StateDirectory,ReadWritePaths,WorkingDirectory -- "$1") || forget_unit
}

forget_unit() { known_unit=''; }

# find_property UNIT NAME
# Returns it in `property`.
find_property() {
  local nl='
'
  property=$nl${known_properties-}
  case ${known_unit-}:$property in
    "$1":*"$nl$2="*)
      property=${property#*"$nl$2="}
      property=${property%%"$nl"*}
      ;;
    *) property=$(systemctl show -p "$2" --value -- "$1") ;;
  esac
}

# unit_property UNIT NAME
unit_property() { find_property "$@" && printf '%s\n' "$property"; }

# property_is UNIT NAME VALUE…
# Succeeds for any of these values.
property_is() {
  local property value
  find_property "$1" "$2" || :
  shift 2
  for value; do [ "$property" != "$value" ] || return 0; done
  return 1
}

# with_properties FUNCTION UNIT ARGUMENT…
# Like `read_unit`, for one function that does not change the unit.
with_properties() {
  local known_unit known_properties
  read_unit "$2"
  "$@"
}

# change_units ARGUMENT_OF_SYSTEMCTL…
change_units() { forget_unit && systemctl "$@"; }

# unit_is_missing UNIT
# There may be no unit to switch off, because its package was not installed or has none.
unit_is_missing() { property_is "$1" LoadState not-found && property_is "$1" ActiveState inactive failed; }

# unit_is_running UNIT
unit_is_running() { property_is "$1" ActiveState active activating reloading refreshing; }

# print_drop_ins UNIT
# They may be the cause of a failure, and the journal never names them.
print_drop_ins() { timeout 10 systemctl show -p DropInPaths --value -- "$1" | sed -n 's/^./its drop-ins: &/p'; }

# fail_with_journal UNIT MESSAGE
fail_with_journal() {
  journalctl --no-pager -q -o cat -n 15 -u "$1" 2>/dev/null || :
  print_drop_ins "$1"
  echo "$2"
  exit 1
}

# control_unit UNIT SECONDS VERB [OPTION…]
# A unit without its own timeout, such as a Type=oneshot unit, may hang in a job for ever.
control_unit() {
  local unit="$1" seconds="$2" verb="$3" status=0
  shift 2
  forget_unit
  timeout -k 5 "$seconds" systemctl "$@" -- "$unit" || status=$?
  [ $status != 124 ] || fail_with_journal "$unit" "systemctl $verb $unit did not end within $seconds s"
  [ $status = 0 ] || fail_with_journal "$unit" "systemctl $verb $unit failed"
}

# definition_is_outdated UNIT
# systemd caches which directories exist, so NeedDaemonReload misses the first drop-in of a running unit.
# A unit that runs without a file gets the state `error` when that is back, until a reload.
# Source: systemd, src/core/unit.c, unit_need_daemon_reload and unit_set_slice
definition_is_outdated() {
  local unit="$1" drop_in
  if property_is "$unit" LoadState error || property_is "$unit" NeedDaemonReload yes; then return 0; fi
  for drop_in in "/etc/systemd/system/$unit.d/"*.conf; do
    [ ! -f "$drop_in" ] || unit_property "$unit" DropInPaths | grep -qF -- "$drop_in" || return 0
  done
  return 1
}

# load_definition UNIT
load_definition() { if read_unit "$1" && definition_is_outdated "$1"; then change_units daemon-reload; fi; }

# forget_last_run TIMER SECONDS
# systemd counts a new schedule from the last run, so a time that has passed since then would start the job at once.
# It does that at the reload already, so the timer restarts first, with its old schedule.
# Source: systemd.timer(5), Persistent=
forget_last_run() {
  local timer="$1" seconds="$2"
  rm -f -- "/var/lib/systemd/timers/stamp-$timer"
  if unit_is_running "$timer" && property_is "$timer" LoadState loaded; then
    control_unit "$timer" "$seconds" restart
  fi
}

# mask_unit UNIT
mask_unit() { property_is "$1" UnitFileState masked || change_units mask -- "$1"; }

# unit_is_masked UNIT
unit_is_masked() { property_is "$1" LoadState masked || property_is "$1" UnitFileState masked masked-runtime; }

# unmask_unit UNIT
unmask_unit() {
  unit_is_masked "$1" || return 0
  change_units unmask -- "$1"
  change_units unmask --runtime -- "$1"
}

# enable_unit UNIT [IS_FOLLOWED]
# `enable` makes systemd reload all units, so it is skipped if a package has made all the unit's links.
enable_unit() {
  local unit="$1"
  unmask_unit "$unit"
  if property_is "$unit" UnitFileState enabled; then
    add_missing_links "$unit"
  elif "${2:-false}"; then
    link_unit "$unit"
  else
    change_units enable -- "$unit"
    rm -f /run/caravan/.new-links
  fi
}

# link_unit UNIT
# Enables it without a reload, because a link for the boot means nothing to the units that follow. An alias or another
# dependency may. `load_links` must follow. Of the properties that `read_unit` has, only UnitFileState is outdated then.
# Source: systemd's docs/ENVIRONMENT.md, SYSTEMCTL_INSTALL_CLIENT_SIDE
link_unit() {
  local said
  said=$(SYSTEMCTL_INSTALL_CLIENT_SIDE=1 systemctl enable -- "$1" 2>&1) || fail_with "$said"
  case $said in
    *[[:cntrl:]]*) change_units daemon-reload ;;
    *'/multi-user.target.wants/'* | *'/timers.target.wants/'*) : >/run/caravan/.new-links ;;
    *) change_units daemon-reload ;;
  esac
}

load_links() { [ ! -e /run/caravan/.new-links ] || { change_units daemon-reload && rm -f /run/caravan/.new-links; }; }

# add_missing_links UNIT
add_missing_links() {
  if systemctl show -p Id,FragmentPath,DropInPaths -- "$1" | with_missing_links | grep -q ^Unlinked= &&
    property_is "$1" UnitFileState enabled; then
    change_units enable -- "$1"
  fi
}

# remove_former_links UNIT LINK…
# Removes those that its [Install] section no longer names. `systemctl reenable` would also remove an admin's own links.
remove_former_links() {
  local unit="$1" named link has_removed=false
  shift
  named=$(systemctl show -p Id,FragmentPath,DropInPaths -- "$unit" | with_missing_links | sed -n 's/^Links=//p')
  # a package's unit has no such list, and one without a section cannot be enabled
  [ -n "$named" ] || return 0
  for link; do
    case "$named " in *" $link "*) continue ;; esac
    case $(readlink -- "/etc/systemd/system/$link") in */"$unit") ;; *) continue ;; esac
    rm -f -- "/etc/systemd/system/$link"
    has_removed=true
  done
  ! "$has_removed" || change_units daemon-reload
}

# disable_unit UNIT
disable_unit() { unit_is_missing "$1" || change_units disable -- "$1"; }

# stop_unit UNIT SECONDS
stop_unit() { unit_is_missing "$1" || control_unit "$1" "$2" stop; }

# start_part UNIT SECONDS
start_part() {
  change_units reset-failed -- "$1" 2>/dev/null || :
  control_unit "$1" "$2" start
}

# print_awaited_caller UNIT
# Prints the unit that runs Caravan, if that is still starting and the start of UNIT waits for it through queued jobs.
print_awaited_caller() {
  local own='' line queued seen='' next unit
  [ -z "${SSH_CONNECTION-}" ] || return 0
  while read -r line; do case $line in 0::*.service | *:name=systemd:*.service) own=${line##*/} ;; esac; done </proc/self/cgroup
  [ -n "$own" ] && [ "$own" != "$1" ] && property_is "$own" ActiveState activating || return 0
  queued=" $(systemctl list-jobs --no-legend --plain | awk '{ printf "%s ", $2 }')"
  while [ $# -gt 0 ]; do
    next=$(systemctl show -p After --value -- "$@")
    set --
    for unit in $next; do
      [ "$unit" != "$own" ] || { echo "$own"; return 0; }
      case $seen in *" $unit "*) continue ;; esac
      case $queued in *" $unit "*) seen="$seen $unit " && set -- "$@" "$unit" ;; esac
    done
  done
}

# print_why_inactive UNIT
# Prints nothing, unless the unit has not failed and cannot stay active.
print_why_inactive() {
  property_is "$1" ActiveState inactive || return 0
  # systemd forgets both for a unit that no other unit refers to
  if property_is "$1" ConditionResult no && [ -n "$(unit_property "$1" ConditionTimestamp)" ]; then
    echo 'one of its conditions is not met'
  elif property_is "$1" Type oneshot; then
    echo 'it is a oneshot unit without RemainAfterExit'
  fi
}

# unit_is_activated UNIT restart|reload FORMER_INVOCATION
unit_is_activated() { unit_is_running "$1" && { [ "$2" != restart ] || ! property_is "$1" InvocationID "$3"; }; }

# activate_unit UNIT MAY_END SECONDS restart|reload [OPTION…]
# Waits until the unit runs. After a restart, that must be a new invocation.
activate_unit() {
  local unit="$1" may_end="$2" verb="$4" property before caller reason tries=20
  local tries_while_stopping=$(($3 * 4 * ${CARAVAN_SLOW:-1}))
  shift 2
  [ "${known_unit-}" = "$unit" ] || read_unit "$unit"
  find_property "$unit" InvocationID
  before=$property
  # a unit that has never run has no failures and no starts to forget
  if [ -n "$before" ] || ! property_is "$unit" ActiveState inactive; then change_units reset-failed -- "$unit" 2>/dev/null || :; fi
  caller=$(print_awaited_caller "$unit")
  if [ -n "$caller" ] && [ "$verb" = restart ]; then
    [ "${3-}" = --no-block ] || { echo "$unit starts only after $caller, which waits for this run: set noBlock: true"; exit 1; }
    control_unit "$unit" "$@"
    exit 0
  fi
  control_unit "$unit" "$@"
  until read_unit "$unit" && unit_is_activated "$unit" "$verb" "$before"; do
    reason=$(print_why_inactive "$unit")
    [ "$may_end" = false ] || [ -z "$reason" ] || exit 0
    # with --no-block, the old invocation may still be finishing its requests
    if [ $tries_while_stopping -gt 0 ] && property_is "$unit" ActiveState deactivating; then
      tries_while_stopping=$((tries_while_stopping - 1))
    elif [ $tries -gt 0 ]; then
      tries=$((tries - 1))
    else
      fail_with_journal "$unit" "$unit is $(unit_property "$unit" ActiveState) after systemctl $verb${reason:+, because $reason}"
    fi
    sleep 0.25
  done
}

# succeeds_silently SCRIPT
succeeds_silently() { (set +e; eval "set --; $1") >/dev/null 2>&1; }

# reload_before_restart UNIT SECONDS CHECK NEEDLESS
# Reloads, and waits until the script CHECK succeeds. Does nothing if the script NEEDLESS succeeds.
reload_before_restart() {
  local unit="$1" seconds="$2" check="$3" needless="$4" left=$(($2 * ${CARAVAN_SLOW:-1}))
  if ! property_is "$unit" ActiveState active || succeeds_silently "$needless"; then return 0; fi
  change_units reload -- "$unit" || fail_with_journal "$unit" "systemctl reload $unit failed, so it was not restarted"
  until succeeds_silently "$check"; do
    [ $left -gt 0 ] ||
      fail_with_journal "$unit" "the reload did not take effect within ${seconds}s, so $unit was not restarted"
    left=$((left - 1))
    sleep 1
  done
}

# validate_unit UNIT SCRIPT
validate_unit() {
  local output
  forget_unit
  output=$(run_limited $((60 * ${CARAVAN_SLOW:-1})) 1 sh -ec "$2" 2>&1) ||
    fail_with_journal "$1" "$1 was left as it is, since it would not start: $(printf '%s\n' "$output" | tail -n 1)"
}

# validate_planned_files SCRIPT
# The last line ends with the exit status, as the engine's judges expect.
validate_planned_files() {
  local output reason status=0
  output=$(run_limited $((60 * ${CARAVAN_SLOW:-1})) 1 sh -ec "$1" 2>&1) || status=$?
  [ $status != 0 ] || return 0
  printf '%s\n' "$output"
  reason=$(printf '%s\n' "$output" |
    LC_ALL=C grep -a -m 1 -iE 'emerg|alert|error|fatal|fail|invalid|unknown|unable|cannot') || reason=
  printf 'its validator rejects the planned files%s (exit %s)\n' "${reason:+: $reason}" $status
  exit 1
}

# print_unit_records UNIT
# Prints the records of its marker, if that belongs to the running invocation.
print_unit_records() {
  local line
  [ -f "/run/caravan/$1" ] || return 0
  # not with `read`, which takes one byte at a time
  line=$(cut -d ' ' -f 1,5- -- "/run/caravan/$1")
  case $line in
    ' '*) ;; # written while the unit did not run
    "$(unit_property "$1" InvocationID) "*) printf ' %s' "${line#* }" ;;
  esac
}

# unit_has_read UNIT RECORDS
unit_has_read() {
  local record known
  known=$(print_unit_records "$1")
  for record in $2; do
    case $known in *" $record"*) ;; *) return 1 ;; esac
  done
}

# write_unit_marker UNIT RESTART_DIGEST RELOAD_DIGEST RECORDS
# The first record of each key counts. marker.ts describes the format.
write_unit_marker() (
  umask 077
  marker="/run/caravan/$1" new="/run/caravan/.$1.new"
  kept=$(printf '%s' "$4" | awk -v 'RS= ' -F = '$0 != "" && !seen[$1]++ { printf " %s", $0 }')
  printf '%s %s %s %s%s\n' "$(unit_property "$1" InvocationID)" "$2" "$3" "$(date +%s.%N)" "$kept" >"$new"
  # mv cannot replace a directory
  [ ! -d "$marker" ] || rm -rf -- "$marker"
  mv -f -T -- "$new" "$marker"
)

# refuse_failed_parts UNIT
# A unit that only groups others, such as postgresql.service, starts although they fail. The units of `caravan_declared`
# are left to their own declarations.
refuse_failed_parts() {
  local unit="$1" property part
  find_property "$unit" ConsistsOf || :
  for part in $property; do
    case " ${caravan_declared-} " in *" $part "*) continue ;; esac
    case " $(unit_property "$unit" Wants) $(unit_property "$unit" Requires) " in *" $part "*) ;; *) continue ;; esac
    ! property_is "$part" ActiveState failed || fail_with_journal "$part" "its part $part has failed"
  done
}
