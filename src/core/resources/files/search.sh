# shellcheck shell=dash
# Searches the lines of a file for patterns. Source: grep(1), -P

# print_text FILE…
# Prints the lines as patterns see them, without a UTF-8 byte order mark and without CR.
print_text() { LC_ALL=C sed -e '1s/^\xef\xbb\xbf//' -e 's/\r$//' -- "$@"; }

# search_text FILE ARGUMENT_OF_GREP…
# Searches the lines of `print_text`. The variable `plain_file` may name a file that has them as they are.
# A failure to print them is reported on descriptor 3.
search_text() {
  local file="$1"
  shift
  if [ "$file" = "${plain_file-}" ]; then
    LC_ALL=C grep -aP "$@" <"$file"
  else
    { print_text "$file" || printf '\nfailed\n' >&3; } | LC_ALL=C grep -aP "$@"
  fi
}

# search_plain FILE SEARCHES
# Prints the input of searches.awk, for a file that `print_text` has written. SEARCHES is the function of searches.ts.
search_plain() {
  local searched="$1" plain_file="$1"
  "$2"
}

# search_file FILE SEARCHES
# Like `search_plain`, for any file.
search_file() {
  local searched="$1" plain_file=''
  LC_ALL=C grep -aqP '^\xef\xbb\xbf|\r$' -- "$1" || [ $? != 1 ] || plain_file=$1
  "$2"
}

# search_together STARTS PATTERN
search_together() {
  printf 'search\n%s\n' "$1"
  search_text "$searched" -n -e "$2" 3>&1 2>/dev/null || [ $? = 1 ] ||
    printf '\nfailed %s\n' "$(search_text "$searched" -e "$2" 2>&1 3>/dev/null >/dev/null | tail -n 1)"
}
