# shellcheck shell=dash
. ./edit.sh

# print_matches PATH PATTERN [PREFERRED]
# If lines match PREFERRED, it prints only these, and then a NUL if others match PATTERN.
print_matches() {
  if [ $# = 3 ] && search_text "$1" -e "$3" 3>/dev/null; then
    if search_text "$1" -q -e "^(?!.*$3)(?:$2)" 3>/dev/null; then printf '\0\n'; fi
    return
  fi
  search_text "$1" -e "$2" 3>/dev/null || [ $? = 1 ]
}

# lacks_line PATH PATTERN
lacks_line() {
  [ -e "$1" ] || return 0
  [ -f "$1" ] && [ -r "$1" ] || return 1
  search_text "$1" -q -e "$2" 3>/dev/null || { [ $? = 1 ] && return 0; }
  return 1
}

# print_removed_ranges PATTERN
print_removed_ranges() {
  local found number
  find_lines "$1"
  for number in $found; do echo "$number $number drop"; done
}

# print_line_ranges PATTERN PREFERRED first|last|all IS_ALONE first|last [ANCHOR OFFSET]
# A line that is alone replaces all matches, and goes to the end.
print_line_ranges() {
  local pattern="$1" preferred="$2" occurrence="$3" is_alone="$4" found number
  shift 4
  if "$is_alone"; then find_lines "$pattern"; else find_occurrence "$occurrence" "$preferred"; fi
  [ -n "$found" ] || [ "$preferred" = "$pattern" ] || find_occurrence "$occurrence" "$pattern"
  if [ -z "$found" ]; then
    print_insertion "$@"
  elif "$is_alone"; then
    for number in $found; do echo "$number $number drop"; done
    echo 0 0
  else
    for number in $found; do echo "$number $number"; done
  fi
}
