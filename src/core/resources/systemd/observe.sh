# shellcheck shell=dash
. ./inputs.sh
. ./links.sh
. ../common/fail.sh

# show_units PROPERTIES UNIT…
# Prints the properties, and returns them in $shown. systemctl asks for each unit in turn, so the limit grows with them.
show_units() {
  local properties="$1"
  shift
  shown=$(timeout $((20 + $# / 4)) systemctl show --timestamp=us+utc -p "$properties" -- "$@") || fail_with 'systemctl does not answer'
  shown=$(with_missing_links <<CARAVAN_SHOWN
$shown
CARAVAN_SHOWN
  )
  printf '%s\n' "$shown"
}

# print_unit_markers UNIT…
print_unit_markers() {
  local unit line
  for unit; do
    line=-
    [ ! -f "/run/caravan/$unit" ] || read -r line <"/run/caravan/$unit"
    printf '%s\n' "$line"
  done
}

# print_files_among PATH…
print_files_among() {
  local path
  for path; do [ ! -f "$path" ] || printf '%s\0' "$path"; done
}

# print_unit_inputs PATH…
# Prints the index of each file, then their times, then their checksums. A directory or a link to one has them on one line.
print_unit_inputs() {
  local path index=0
  for path; do
    if [ -f "$path" ]; then
      echo $index
    elif is_directory_input "$path"; then
      echo "$index $(last_change_in "$path") $(hash_directory "$path")"
    elif [ -L "$path" ] && [ -d "$path" ]; then
      echo "$index $(find "$path" -maxdepth 0 -printf %C@) $(readlink -- "$path" | sha256sum)"
    fi
    index=$((index + 1))
  done
  echo '=files'
  # the stat of the Rust coreutils prints this time in whole seconds
  # shellcheck disable=SC2016 # the inner shell expands it
  print_files_among "$@" | LC_ALL=C xargs -0r sh -c 'exec find -L "$@" -maxdepth 0 -printf "%C@\n"' sh
  print_files_among "$@" | LC_ALL=C xargs -0r sha256sum --
}
