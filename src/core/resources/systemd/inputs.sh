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

# print_input_records STAMPS KEY=PATH…
# Prints " KEY=SUM" for each, and each sum that counts in their digest to the descriptor 3.
print_input_records() {
  local stamps="$1" input path sum
  shift
  for input; do [ ! -f "${input#*=}" ] || printf '%s\0' "${input#*=}"; done | xargs -0r sha256sum -- | for input; do
    path=${input#*=}
    # a backslash marks a name that sha256sum has escaped
    if [ -f "$path" ]; then read -r sum _ && sum=${sum#\\}; else sum=$(hash_input "$path" </dev/null); fi || :
    printf ' %s=%s' "${input%%=*}" "$sum"
    case $sum:$path in absent:"$stamps"/*) ;; *) echo "$sum" >&3 ;; esac
  done
}

# read_inputs STAMPS KEY=PATH…
# Returns their digest in `input_digest`, and their records in `input_records`. A missing path below the directory STAMPS
# does not count in the digest. Must match `digestOf` in marker.ts.
# shellcheck disable=SC2034 # the caller reads them
read_inputs() {
  local both
  both=$({ { print_input_records "$@" 3>&1 >&4; printf : >&4; } | sha256sum; } 4>&1)
  input_records=${both%:*}
  input_digest=${both##*:}
  input_digest=${input_digest%% *}
}
