# shellcheck shell=dash

# copy_tree SOURCE DESTINATION
# Both end with a slash. As in Ansible, a replaced file keeps its owner and group, and a new directory is set-group-ID
# if its source is. cp drops those bits from files, which would make a user's program run as root.
copy_tree() {
  local notes status=0
  notes=$(mktemp -d)
  find "$1" -type f -printf "./%P\\0" | print_owners_in "$2" >"$notes/owners"
  # shellcheck disable=SC2016
  find "$1" -mindepth 1 -type d -perm -2000 -printf "%P\\0" |
    xargs -0 -r sh -c 'for name; do [ -e "$0$name" ] || printf "%s\0" "$0$name/."; done' "$2" >"$notes/shared"
  cp -RT --remove-destination -- "$1" "$2" &&
    (cd -- "$2" && xargs -0 -r -n 2 chown -h -- <"$notes/owners") &&
    xargs -0 -r chmod g+s -- <"$notes/shared" || status=$?
  rm -r -- "$notes"
  return "$status"
}

# print_owners_in DIRECTORY
# Prints UID:GID and the name of each existing one of the names on stdin. A NUL ends each word.
print_owners_in() { (cd -- "$1" && xargs -0 -r stat --printf '%u:%g\0%n\0' --) 2>/dev/null || :; }
