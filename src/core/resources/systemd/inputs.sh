# shellcheck shell=dash
# The state of the paths that a service or command follows. A link to a file counts with the content of that file.

# find_in_input DIRECTORY/ EXPRESSION…
# Skips the temporary files of a run.
find_in_input() {
  local directory="$1"
  shift
  timeout $((60 * ${CARAVAN_SLOW:-1})) find "$directory" -name '.*.caravan' -prune -o \( "$@" \) 2>/dev/null || :
}

print_digest() {
  local sum
  sum=$(sha256sum)
  echo "${sum%% *}"
}

# hash_directory DIRECTORY/
hash_directory() {
  {
    find_in_input "$1" -printf '%y %P %l\n'
    find_in_input "$1" -xtype f -exec sha256sum -- {} +
  } | LC_ALL=C sort | print_digest
}

# last_change_in DIRECTORY/
last_change_in() {
  {
    find_in_input "$1" -printf '%C@\n'
    # shellcheck disable=SC2016 # the inner shell expands it
    find_in_input "$1" -type l -xtype f -exec sh -c 'find -L "$@" -printf "%C@\n"' sh {} +
  } | LC_ALL=C sort -n | tail -n 1
}

# is_directory_input PATH
is_directory_input() { [ "$1" != "${1%/}" ] && [ -d "$1" ]; }

# hash_input PATH
# Must match `print_unit_inputs`.
hash_input() {
  if [ -f "$1" ]; then
    print_digest <"$1"
  elif is_directory_input "$1"; then
    hash_directory "$1"
  elif [ -L "$1" ] && [ -d "$1" ]; then
    readlink -- "$1" | print_digest
  else
    echo absent
  fi
}

# hash_files_among [KEY PATH]…
# Prints a line for each file. It replaces the shell.
hash_files_among() {
  local left=$#
  while [ $left -gt 0 ]; do
    [ ! -f "$2" ] || set -- "$@" "$2"
    shift 2
    left=$((left - 2))
  done
  [ $# = 0 ] || exec sha256sum -- "$@"
}

# read_inputs STAMPS [KEY PATH]…
# Returns their digest in `input_digest`, and their records in `input_records`. A missing path below the directory STAMPS
# does not count in the digest. Must match `digestOf` in marker.ts.
read_inputs() {
  local stamps="$1" sum sums='' nl='
'
  shift
  input_records=''
  while [ $# -gt 0 ]; do
    # a backslash marks a name that sha256sum has escaped
    if [ -f "$2" ]; then read -r sum _ && sum=${sum#\\}; else sum=$(hash_input "$2" </dev/null); fi || :
    input_records="$input_records $1=$sum"
    case $sum:$2 in absent:"$stamps"/*) ;; *) sums=$sums$sum$nl ;; esac
    shift 2
  done <<CARAVAN_SUMS
$(hash_files_among "$@")
CARAVAN_SUMS
  input_digest=$(printf %s "$sums" | sha256sum)
  input_digest=${input_digest%% *}
}
