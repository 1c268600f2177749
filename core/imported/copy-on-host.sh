# shellcheck shell=dash

# copy_tree SOURCE DESTINATION
# Both end with a slash. As in Ansible, a replaced file keeps its owner and group, an equal one its mode too, and a new
# directory is set-group-ID if its source is. cp drops those bits from files, which would make a user's program run
# as root.
copy_tree() {
  local notes status=0
  notes=$(mktemp -d)
  find "$1" -type f -printf "./%P\\0" | print_in "$2" '%u:%g' >"$notes/owners"
  find "$1" -type f -printf "./%P\\0" | list_equal "$1" "$2" | print_in "$2" '%05a' >"$notes/modes"
  # shellcheck disable=SC2016
  find "$1" -mindepth 1 -type d -perm -2000 -printf "%P\\0" |
    xargs -0 -r sh -c 'for name; do [ -e "$0$name" ] || printf "%s\0" "$0$name/."; done' "$2" >"$notes/shared"
  cp -RT --remove-destination -- "$1" "$2" &&
    (cd -- "$2" && xargs -0 -r -n 2 chown -h -- <"$notes/owners" && xargs -0 -r -n 2 chmod -- <"$notes/modes") &&
    xargs -0 -r chmod g+s -- <"$notes/shared" || status=$?
  rm -r -- "$notes"
  return "$status"
}

# list_equal SOURCE DESTINATION
# Keeps those of the names on stdin that are regular files with one content in both. A NUL ends each name.
list_equal() {
  # shellcheck disable=SC2016
  xargs -0 -r sh -c 'from=$0 to=$1; shift
    for name; do
      if [ -f "$to$name" ] && [ ! -L "$to$name" ] && cmp -s -- "$from$name" "$to$name"; then printf "%s\0" "$name"; fi
    done' "$1" "$2"
}

# print_in DIRECTORY FORMAT
# Prints this format of stat(1) and the name for each existing one of the names on stdin. A NUL ends each word.
print_in() { (cd -- "$1" && xargs -0 -r stat --printf "$2\0%n\0" --) 2>/dev/null || :; }
