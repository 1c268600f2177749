# shellcheck shell=dash
. ./search.sh

# print_matches PATH SEARCHES MEMBERS
# Follows `describe_shared`. MEMBERS are the lines for line-matches.awk.
print_matches() {
  { search_file "$1" "$2" && printf '%s\n' "$3"; } | LC_ALL=C awk -v keeps_text=1 -f searches.awk -f line-matches.awk
}
