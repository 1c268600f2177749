# shellcheck shell=dash

# print_reply PROGRAM…
# Prints the output, the errors and the status, with NUL between them.
print_reply() {
  local errors status=0
  { errors=$("$@" 2>&1 >&5) || status=$?; } 5>&1
  printf '\0%s\0%s' "$errors" "$status"
}

# describe_path PATH FOLLOWS WITH_CONTENT
# Prints nothing for a missing path. Source: stat(1)
describe_path() {
  local path="$1"
  if "$2"; then path=$(realpath -e -- "$1" 2>/dev/null) || return 0; fi
  [ -e "$path" ] || [ -L "$path" ] || return 0
  stat -c '%A %a %u %g %U %G' -- "$path"
  if [ -L "$path" ]; then readlink -- "$path" && realpath -m -- "$path"; else printf '\n\n'; fi
  "$3" || return 0
  stat -c '%s %Y' -- "$path"
  if [ -f "$path" ] && [ ! -L "$path" ]; then sha1sum <"$path"; fi
}

# Source: systemctl(1)
list_services() {
  systemctl list-unit-files --type=service --no-legend --plain
  echo
  systemctl list-units --all --type=service --no-legend --plain
}
