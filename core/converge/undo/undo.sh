# shellcheck shell=dash
# UNDO is the directory of one run. It has the changes since the host's checks last passed:
#
#   NAME.*        the records of one change or program, such as those of copies.sh
#   NAME.refused  why the host must not go back      NAME.key  identifies the change in a later plan
#   NAME.d/       a program's scripts and its state  role.KEY  a role that has changed the host
#   due           the undo has begun, and must end   rejected, undone  the directories that an undo fills
#   passed.KEY    the new and the former record of a wait
#
# The result of an undo waits in /run/caravan, because the controller may be gone and the disk may be full.
. ./copies.sh
. ../../remote/flush.sh

# open_undo UNDO ROLE REJECTED UNDONE
# An earlier undo that could not end is given up, because it would take this run's changes back.
open_undo() {
  if [ ! -s "$1/rejected" ]; then
    rm -f -- "${1%/*}"/*/due
    install -d -m 700 "${1%/*}" "$1"
    echo "$4" >"$1/undone"
    echo "$3" >"$1/rejected"
  fi
  : >"$1/role.$2"
}

# refuse_undo UNDO NAME REASON
refuse_undo() {
  [ -s "$1/$2.refused" ] || printf '%s\n' "$3" >"$1/$2.refused" || printf '%s\n' "$3" >"/run/caravan/${1##*/}.refused"
}

# note_program DIRECTORY SAVE REFUSAL WITHDRAW RECOVER RELEASE
note_program() {
  [ ! -e "$1/recover.sh" ] || return 0
  mkdir -p -- "$1"
  printf '%s\n' "$3" >"$1/refusal.sh"
  printf '%s\n' "$4" >"$1/withdraw.sh"
  [ "$6" = : ] || printf '%s\n' "$6" >"$1/release.sh"
  printf '%s\n' "$2" >"$1/save.sh"
  undo=$1 sh -e "$1/save.sh"
  printf '%s\n' "$5" >"$1/recover.sh"
}

# release_programs DIRECTORY…
release_programs() {
  local program
  for program; do [ ! -e "$program/release.sh" ] || undo=$program sh -e "$program/release.sh" >/dev/null 2>&1 || :; done
}

# note_start DIRECTORY BEGIN
# The run is about to change the program for the first time.
note_start() {
  [ ! -e "$1/start" ] || return 0
  date +%s.%N >"$1/start"
  undo=$1 sh -ec "$2" </dev/null >/dev/null 9>&-
}

# note_pass DIRECTORY PREFIX NAME UNDO
# Replaces the record of a wait's former check. UNDO is '' unless that goes back with the files.
note_pass() {
  if [ -e "$1/$3" ] || [ ! -d "${1%/*}" ]; then return 0; fi
  mkdir -p -- "$1"
  [ ! -d "$4" ] || printf '%s\n' "$1/$3" "$1/$2"* >"$4/passed.$3"
  rm -f -- "$1/$2"*
  : >"$1/$3"
}

# put_passes_back UNDO
# A proof of the undone change must not count as an old fault in the next run.
put_passes_back() {
  local record new former
  for record in "$1"/passed.*; do
    [ -e "$record" ] || continue
    { read -r new; read -r former; } <"$record"
    rm -f -- "$new"
    case $former in *'*') ;; *) touch -- "$former" ;; esac
  done
}

# print_refusal UNDO
# Prints the reasons against the undo, if there are any.
print_refusal() {
  local program applied=''
  read -r applied </run/caravan/applied || :
  if [ ! -s "$1/rejected" ]; then echo 'the host has no copies of its files'
  elif [ "$applied" != "${1##*/}" ]; then echo 'another run has changed the host since'
  elif cat "$1"/*.refused "/run/caravan/${1##*/}.refused" | grep .; then :
  elif ! printf '%s\n' "$1"/*.path "$1"/*.d/saved | grep -qvF '*'; then echo 'no file has changed since the checks passed'
  else
    for program in "$1"/*.d; do
      [ ! -d "$program" ] || undo=$program sh -e "$program/refusal.sh" || echo 'the state of a program could not be read'
    done
  fi
} 2>/dev/null

# put_all_back UNDO OVERWRITES
put_all_back() (
  set -e
  read -r rejected <"$1/rejected"
  for program in "$1"/*.d; do [ ! -d "$program" ] || undo=$program sh -e "$program/withdraw.sh" >&2; done
  [ ! -e "$1/order" ] || for name in $(tac "$1/order"); do
    [ ! -e "$1/$name.path" ] || (umask 077; put_input_back "$1/$name" "$rejected" "$2")
  done
)

# recover_all UNDO ERRORS
# Each program gets its turn, also after another has failed. Release 1.2.0 kept one script in UNDO itself.
recover_all() {
  local program
  for program in "$1" "$1"/*.d; do
    [ -e "$program/recover.sh" ] || continue
    undo=$program sh -e "$program/recover.sh" >"$2" 2>&1 || printf 'failed %s\n' "$(tail -n 1 "$2")"
    [ ! -e "$program/reloaded" ] || printf 'reloaded %s\n' "${program##*/}"
  done
}

# remember_undone UNDO
remember_undone() (
  set -e
  umask 077
  read -r undone <"$1/undone"
  rm -rf -- "$undone"
  undone=$undone/$(date +%s)
  mkdir -p -- "$undone"
  cat "$1"/*.key | while read -r key; do : >"$undone/$key"; done
)

# run_undo UNDO OVERWRITES
# Prints lines `refused REASON`. Otherwise it prints those of put_input_back, and then `incomplete REASON`, or those of
# recover_all and `undone`. The copies stay unless all files are back.
run_undo() {
  local errors="/run/caravan/${1##*/}.errors" status
  if [ ! -e "$1/due" ] && print_refusal "$1" | sed 's/^/refused /' | grep .; then return 0; fi
  sync -f "$1" && touch "$1/due" && sync -f "$1"
  put_all_back "$1" "$2" 2>"$errors"
  status=$?
  if [ $status = 0 ]; then
    recover_all "$1" "$errors"
    remember_undone "$1"
    put_passes_back "$1"
    flush_disks
    logger -t caravan -- "undone: ${1##*/}"
    rm -f -- "$1/due"
    release_programs "$1"/*.d
    rm -rf -- "$1"
    echo undone
  else
    printf 'incomplete %s\n' "$(grep -i -m 1 : "$errors" || tail -n 1 "$errors")"
  fi
  rm -f -- "$errors"
}

# with_lock COMMAND…
# The script of an apply may hold the lock already.
with_lock() {
  [ -e /proc/self/fd/9 ] || exec 9>>/run/caravan/lock
  flock -w 600 9 || exit 75
  "$@" </dev/null 9>&-
}

# undo_once UNDO
undo_once() {
  [ -e "/run/caravan/${1##*/}.result" ] || with_lock run_undo "$1" true >"/run/caravan/${1##*/}.result" 2>/dev/null
}

# report_undo UNDO
report_undo() { [ ! -e "/run/caravan/${1##*/}.result" ] || { cat "/run/caravan/${1##*/}.result"; rm "/run/caravan/${1##*/}.result"; }; }

# drop_records UNDO NAME…
drop_records() {
  local undo="$1" name
  shift
  for name; do release_programs "$undo/$name.d"; done
  for name; do printf '%s\0' "$undo/$name".*; done | xargs -0 rm -rf --
}

# drop_undo UNDO
drop_undo() {
  [ ! -e "$1/due" ] || return 0
  release_programs "$1"/*.d
  rm -rf -- "$1" "/run/caravan/${1##*/}.refused" "/run/caravan/${1##*/}.result"
}

# drop_left_undo UNDO
# The copies stay while their run holds the host. remote/lease.sh describes the lease.
drop_left_undo() {
  local run='' expiry=0
  [ ! -f /run/caravan/lease ] || { read -r run; read -r expiry; } </run/caravan/lease || :
  if [ "$run" = "${1##*/}" ] && [ "$expiry" -ge "$(date +%s)" ]; then return 0; fi
  drop_undo "$1"
}

# finish_undos DIRECTORY
# Ends the undos that have begun. Somebody may have repaired a file since, so an edited one stays.
finish_undos() {
  local undo
  for undo in "$1"/*; do [ ! -e "$undo/due" ] || with_lock run_undo "$undo" false; done
}
