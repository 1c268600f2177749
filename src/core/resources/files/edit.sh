# shellcheck shell=dash
# Edits the lines of a shared file: `begin_edit`, `write_filtered` or `write_step`, `end_edit`.
. ./hand-over.sh
. ./search.sh

# is_utf16 FILE
# Succeeds if it starts with such a byte order mark. Source: RFC 2781, 3.2
is_utf16() { case $(od -An -N 2 -tx1 <"$1") in ' ff fe' | ' fe ff') ;; *) return 1 ;; esac }

# describe_shared PATH
# Prints the mode of a file, and its real path if it is a link. Otherwise it prints the kind or `UTF-16`, and ends the script.
describe_shared() {
  if [ -f "$1" ]; then
    require_readable "$1"
    if is_utf16 "$1"; then echo UTF-16 && exit; fi
    LC_ALL=C stat -L --printf %a -- "$1" || exit
    [ ! -L "$1" ] || printf ' %s' "$(realpath -- "$1" | tr '\n' ' ')"
    echo
    return
  elif [ -e "$1" ]; then
    [ ! -L "$1" ] || printf 'symlink to a '
    LC_ALL=C stat -L -c %F -- "$1"
  elif [ -L "$1" ]; then echo broken symlink
  else echo absent
  fi
  exit
}

# begin_edit PATH ONLY_REMOVES
# Chooses the file for the functions below, which is the target of a link.
begin_edit() {
  local only_removes="$2"
  edited=$1
  if "$only_removes" && [ ! -e "$edited" ]; then exit 0; fi
  require_parent "$edited"
  if in_sticky_directory; then
    [ ! -e "$edited" ] || [ -O "$edited" ] ||
      fail_with 'its owner is not the user who can change its directory, so it is not edited'
  elif [ -L "$edited" ] && [ -e "$edited" ]; then
    edited=$(realpath -- "$edited" && echo .)
    edited=${edited%?.}
  fi
  if [ -L "$edited" ] || { [ -e "$edited" ] && [ ! -f "$edited" ]; }; then
    fail_with 'it is not a regular file any more: run again'
  fi
  require_readable "$edited"
  if [ -f "$edited" ] && is_utf16 "$edited"; then fail_with 'the file is in UTF-16'; fi
  stage_beside "$edited"
}

# find_lines PATTERN
# Sets `found` to the numbers of the lines that match. Source: grep(1), -P
find_lines() {
  local nl='
'
  found=$(search_text "$edited" -n -e "$1" 3>&1) || [ $? = 1 ] || found=failed
  case $found in *"$nl"*) found=$(printf '%s\n' "$found" | cut -d : -f 1) ;; *) found=${found%%:*} ;; esac
  case $found in *failed*) fail_with 'the file cannot be searched' ;; esac
}

# splice_lines PRINT_LINES SEARCHES EDITS
# A step that makes the EDITS of splice.awk. The first function prints their new lines. The SEARCHES run once, in the old
# and the new lines together.
splice_lines() {
  local room="${tmp%/*}" file="$edited" why ended status=0
  [ -f "$file" ] || file=/dev/null
  "$1" >"$room/lines"
  why=$(print_text "$file" "$room/lines" 2>&1 >"$room/text") || fail_with "${why:-the file cannot be searched}"
  ended=$(wc -l <"$file")
  print_splices "$room/text" "$2" "$3" |
    file=$file lines=$room/lines LC_ALL=C awk -v ended="$ended" -f line-list.awk -f searches.awk -f splice.awk >"$tmp" || status=$?
  case $status in
    3) exit 0 ;;
    4) fail_with 'its markers are not one BEGIN followed by one END' ;;
    5) fail_with 'the file cannot be searched' ;;
  esac
  [ $status = 0 ] || exit $status
}

# print_splices TEXT SEARCHES EDITS
# Prints the input of splice.awk. It empties the file TEXT, whose space the result needs.
print_splices() {
  search_plain "$1" "$2"
  : >|"$1"
  printf '%s\nend\n' "$3"
}

# write_step MODE STEP
# The step is a function that reads the file `edited` and writes `tmp`, or ends the script if it has nothing to do.
# MODE is that of a new file, or '' if the file must exist.
write_step() {
  stage_in_room
  "$2"
  pass_attributes_on "$1"
}

# write_filtered MODE COMMAND…
# The command gets the old file as its last argument, and prints the new one.
write_filtered() {
  local mode="$1"
  shift
  if [ -f "$edited" ]; then "$@" "$edited" >"$tmp"; else "$@" /dev/null >"$tmp"; fi
  pass_attributes_on "$mode"
}

# pass_attributes_on MODE
pass_attributes_on() {
  if [ -f "$edited" ]; then
    copy_attributes -- "$edited" "$tmp"
  else
    [ -n "$1" ] || fail_with 'the file does not exist'
    chmod "$1" -- "$tmp"
  fi
}

close_edited() { chmod o= -- "$tmp"; }

# An actor cannot give the new file another owner or group, and then leaves it to `finish_edit`.
end_edit() {
  local old new
  if runs_as_actor && [ -f "$edited" ]; then
    old=$(stat -c %u:%g -- "$edited")
    new=$(stat -c %u:%g -- "$tmp")
    if [ "$old" != "$new" ]; then
      end_or_hand_over
      return
    fi
  fi
  end_replace
}

# as_editor PATH SCRIPT CLOSES
as_editor() {
  local parent="${1%/*}"
  if [ -L "$1" ]; then actor_in "$1"; else actor_in "${parent:-/}"; fi
  as_actor "$2"
  if has_actor && [ -f "$1" ]; then finish_edit "$1" "$3"; fi
}

# finish_edit PATH CLOSES
# Gives an edit that is still staged the old owner, group and mode, and has the actor rename it.
finish_edit() {
  local path old
  path=$(realpath -- "$1" && echo .)
  path=${path%?.}
  # the actor may be unable to pass the directories above the working one
  case $1 in ./*) [ -L "$1" ] || path=$1 ;; esac
  take_staged "$path" || return 0
  old=$(stat -c '%u:%g %04a' -- "$path")
  if "$2"; then old=${old%?}0; fi
  give_and_rename "$path" "${old% *}" "${old#* }"
}
