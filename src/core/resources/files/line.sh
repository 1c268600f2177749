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
