# shellcheck shell=dash
# Root never follows a user: a user who can change a directory controls the paths below it. That user is the actor,
# and works there in place of root. `actor_in` chooses the actor for the functions after it.
. ../../remote/as-user.sh
. ./fail.sh
. ./ownership.sh

# writers_of DIRECTORY…
# Prints one line per directory. It checks every component, also through links. The line is `-` if only root can change
# it. Otherwise it is a kind, and the component that others can change:
#
#   user:NAME  one user besides root
#   sticky     everybody can add names, and nobody can replace those of root, as in /tmp
#   missing    it does not exist, below a sticky directory
#   many       no single user can be named
#
# A directory that a group can change is shared, such as a web root. Its user is the owner of the last directory on the
# way. A link never changes the user, because its owner could then choose anybody.
# Source: namei(1), path_resolution(7), inode(7)
writers_of() {
  local me=''
  [ -O / ] || me=$(id -un)
  LC_ALL=C namei -l -- "$@" | awk -v me="$me" -f writers.awk
}

# refuse_path REASON
refuse_path() { fail_with "${1:-namei does not answer}: root writes only where nobody else can put a link"; }

# only_root DIRECTORY…
# Fails unless only root can change them.
only_root() {
  local directory writers
  for directory; do
    writers=$(writers_of "$directory") || :
    [ "$writers" = - ] || refuse_path "${writers#* }"
  done
}

# actor_in DIRECTORY
# Sets `actor` to a user, or to '' for root. Only this file reads it and `writer_kind`, the line of `writers_of`.
actor_in() {
  writer_kind=$(writers_of "$1") || :
  actor=''
  case $writer_kind in
    - | 'sticky '*) ;;
    user:*)
      actor=${writer_kind%% *}
      actor=${actor#user:}
      ;;
    'missing '*) fail_with "the directory $1 does not exist" ;;
    *) refuse_path "${writer_kind#* }" ;;
  esac
}

has_actor() { [ -n "$actor" ]; }

# These three also work without `actor_in`, and within `as_actor`.
runs_as_actor() { [ "${writer_kind-}" = actor ]; }
in_roots_directory() { [ "${writer_kind:--}" = - ]; }
in_sticky_directory() { case ${writer_kind-} in sticky*) ;; *) return 1 ;; esac }

# require_actor USER
# Fails if anybody but this user and root can change the directory.
require_actor() {
  [ "$writer_kind" = - ] || [ "$actor" = "$1" ] || [ "$(id -u -- "$actor" 2>/dev/null)" = "$1" ] ||
    fail_with "${writer_kind#* }, and the declared owner is $1"
}

# actor_runs PROGRAM…
# Root runs it if there is no actor.
actor_runs() {
  if has_actor; then as_user "$actor" "$@"; else "$@"; fi
}

# as_actor SCRIPT
# The actor may be unable to set owners, so `give_path` has to follow. No process list shows the script.
as_actor() {
  if ! has_actor; then
    (eval "$1")
    return
  fi
  # shellcheck disable=SC2016 # the actor's shell expands it
  actor_runs sh -c 'caravan_script=$(cat <&8) || exit; exec 8<&-; eval "$caravan_script"' 8<<CARAVAN_ACTOR
    set -e
    writer_kind=actor
    chown() { command chown "\$@" 2>/dev/null || :; }
    $1
CARAVAN_ACTOR
}

# pin_directory DIRECTORY
# Enters it, and fails if a link led to a directory that is not the actor's. Root may then use `./NAME`.
pin_directory() {
  cd -P -- "${1:-/}" || exit
  ! has_actor || [ "$PWD" = "${1:-/}" ] || actor_runs test -O . ||
    fail_with "$1 leads to a directory that is not $actor's"
}

# actor_sets_ownership OWNER MODE PATH…
actor_sets_ownership() { actor_runs sh -c "$(script_of set_ownership)" sh "$@" 2>/dev/null; }

# give_path PATH OWNER MODE
# Sets them without following a link. OWNER is an argument of chown. Both may be ''.
give_path() {
  local path="$1" owner="$2" mode="$3"
  if [ "$writer_kind" = - ]; then
    set_ownership "$owner" "$mode" "$path"
    return
  fi
  if has_actor && actor_sets_ownership "$owner" "$mode" "$path"; then
    # chmod silently drops set-group-ID for a user outside the group
    case $mode in [2367]???) ;; *) return 0 ;; esac
    if actor_runs test -g "$path"; then return 0; fi
  fi
  (give_opened "$path" "$owner" "$mode")
}

# open_here PATH
# Follows `pin_directory`, and opens the path as descriptor 8. Fails if that has passed a symlink or a hard link.
open_here() {
  local name="${1##*/}" opened=/proc/self/fd/8
  [ -f "./$name" ] || [ -d "./$name" ] || fail_with "$1 is neither a file nor a directory"
  exec 8<"./$name"
  [ "$(readlink -n $opened && echo .)" = "${PWD%/}/$name." ] || refuse_path "$1 is a link"
  [ -d $opened ] || [ "$(stat -L -c %h $opened)" = 1 ] || refuse_path "$1 is a link"
}

# give_opened PATH OWNER MODE
# Root changes the open file, so nobody can swap a link in after the check.
give_opened() {
  local path="$1" owner="$2" mode="$3" name="${1##*/}" opened=/proc/self/fd/8
  pin_directory "${path%/*}"
  if [ -z "$mode" ] && [ -L "./$name" ]; then
    change_owner "$owner" -h -- "./$name"
    return
  fi
  open_here "$path"
  if [ ! -d $opened ]; then
    case $mode in [2-7]???) fail_with "${writer_kind#* }, so $path cannot be set-user-ID or set-group-ID" ;; esac
  fi
  [ -z "$owner" ] || change_owner "$owner" -- $opened
  [ -z "$mode" ] || chmod "0$mode" $opened
}

# give_existing PATH OWNER MODE TEST
# TEST is an operator of test(1), such as -d.
give_existing() {
  local parent="${1%/*}"
  actor_in "${parent:-/}"
  if has_actor; then
    actor_runs sh -c "$(script_of require_existing)" sh "$4" "$1"
  else
    require_existing "$4" "$1"
  fi
  give_path "$1" "$2" "$3"
}

# require_existing TEST PATH
require_existing() {
  if [ -L "$2" ] || ! test "$1" "$2"; then fail_with 'it is missing or a link now: run again'; fi
}

# give_after_actor PATH OWNER MODE
# Follows a script of `as_actor` that sets the same ownership, which is enough only if root ran it.
give_after_actor() { ! has_actor || give_path "$@"; }
