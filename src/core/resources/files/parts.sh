# shellcheck shell=dash
# A finder looks for parts of the file `edited`. For each it prints a label, a colon and the result. That is empty if the
# part is missing, `edited` if it differs, and `full` if it holds more. Otherwise it has `FROM TO` for each range of its lines.
. ./edit.sh

print_traces() { LC_ALL=C awk -f traces.awk; }

# probe_parts PATH COUNT FINDER
# Follows `describe_shared`. The labels of the FINDER are the numbers up to COUNT.
probe_parts() {
  local edited="$1" results
  results=$("$3") || exit
  { printf '%s\ntext\n' "$results" && print_text "$edited"; } | LC_ALL=C awk -v parts="$2" -f parts.awk
}

# remove_parts FINDER
# A step for `write_step`. It removes the parts that are unchanged, and ends the script if there are none.
remove_parts() {
  local results edits
  results=$("$1")
  edits=$(printf '%s\n' "$results" | LC_ALL=C awk -f parts.awk)
  [ -n "$edits" ] || exit 0
  splice_lines : : "$edits"
}

# print_missing_parts PATH FINDER
# Prints the labels of the parts that the file lacks.
print_missing_parts() {
  local edited="$1"
  if [ ! -e "$edited" ]; then edited=/dev/null; elif [ ! -f "$edited" ]; then return 0; fi
  "$2" | sed -n 's/:$//p'
}

# find_own_lines LENGTHS MARKERS SEARCHES WANTED
# WANTED has a line for own-lines.awk for each, and LENGTHS has their bytes. Caravan has added each line once, and outside
# of its blocks. Its search finds it after an edit.
find_own_lines() {
  local traced
  traced=$(
    { printf '%s\ntext\n' "$2" && print_text "$edited"; } |
      LC_ALL=C awk -v lengths="$1" -f in-block.awk -f sized-lines.awk | print_traces
  ) || return
  printf '%s\n' "$traced" "$4" | judge_lines "$3"
}

# find_matching_lines SEARCHES WANTED
# Like `find_own_lines`, with only the searches.
find_matching_lines() { printf '%s\n' "$2" | judge_lines "$1"; }

# judge_lines SEARCHES
judge_lines() {
  { [ ! -s "$edited" ] || search_file "$edited" "$1" </dev/null; cat; } | LC_ALL=C awk -f searches.awk -f own-lines.awk
}

# find_own_blocks WANTED
# WANTED has the lines for own-blocks.awk.
find_own_blocks() {
  local found recorded result results
  results=$(printf '%s\n' "$1" | LC_ALL=C awk -f block-file.awk -f own-blocks.awk - "$edited") || return
  printf '%s\n' "$results" | while read -r found recorded result; do
    if [ "$found" = "$recorded" ]; then echo "$result"; else echo "${result%%:*}:edited"; fi
  done
}

# find_own_settings WISHES
find_own_settings() {
  local values traced
  values=$(printf '%s\n' "$1" | search_settings 1) || return
  traced=$(printf '%s\n' "$values" | print_traces) || return
  printf '%s\n' "$traced" "$1" | search_settings 0
}

# search_settings LISTS
search_settings() {
  LC_ALL=C awk -v lists="$1" -f in-block.awk -f ini-parts.awk -f line-list.awk -f ini-syntax.awk -f ini-file.awk - "$edited"
}
