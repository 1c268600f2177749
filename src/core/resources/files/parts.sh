# shellcheck shell=dash
# A finder looks for a part of the file `edited`. It prints nothing if the part is missing, `edited` if it differs, and
# `full` if it holds more. Otherwise it prints `FROM TO` for each range of its lines.
. ./ini.sh

# Prints the trace of stdin, as `traceOf` of declare/things.ts does.
print_trace() { sha256sum | cut -c 1-32; }

# probe_part PATH FINDER ARGUMENT…
# Prints the finder's lines, and then the part's own after `= `.
probe_part() {
  local ranges from to
  describe_shared "$1"
  edited=$1
  shift
  ranges=$("$@") || exit
  printf '%s\n' "$ranges"
  printf '%s\n' "$ranges" | while read -r from to; do
    [ -z "$to" ] || print_text "$edited" | LC_ALL=C sed -n "$from,${to}s/^/= /p"
  done
}

# lacks_part PATH FINDER ARGUMENT…
lacks_part() {
  local edited="$1" ranges
  shift
  [ ! -e "$edited" ] || { [ -f "$edited" ] && ranges=$("$@") && [ -z "$ranges" ]; }
}

# remove_part FINDER ARGUMENT…
# A step for `write_step`. It ends the script unless the part is unchanged.
remove_part() {
  local ranges
  ranges=$("$@")
  case $ranges in [0-9]*) ;; *) exit 0 ;; esac
  splice_lines : "$(printf '%s\n' "$ranges" | sed 's/^/range 0 /')"
}

# find_own_line BYTES TRACE PATTERN
# Caravan has added the line once, and outside of its blocks. PATTERN finds it after an edit, and may be ''.
find_own_line() {
  local bytes="$1" trace="$2" pattern="$3" found
  found=$(
    print_text "$edited" | LC_ALL=C awk -v bytes="$bytes" '
      /^# BEGIN caravan /, /^# END caravan / { next }
      length($0) == bytes { print NR ":" $0 }' |
      while IFS= read -r line; do
        [ "$(printf %s "${line#*:}" | print_trace)" != "$trace" ] || echo "${line%%:*}"
      done
  )
  case $found in
    '') [ -z "$pattern" ] || find_lines "$pattern"; [ -z "$found" ] || echo edited ;;
    *[!0-9]*) echo edited ;;
    *) echo "$found $found" ;;
  esac
}

# find_own_block TRACE BEGIN END
# BEGIN and END are patterns.
find_own_block() {
  local found first
  find_lines "$2"
  first=$found
  find_lines "$3"
  case $first:$found in
    :) return ;;
    :* | *: | *[!0-9:]*) ;;
    *) [ "$(print_text "$edited" | sed -n "$first,${found}p" | print_trace)" != "$1" ] || { echo "$first $found"; return; } ;;
  esac
  echo edited
}

# find_own_setting WISHES key|value|section WHERE_TRACES TRACES
# The keys of WISHES are those of `where`, and then the wanted one. ini-parts.awk explains the rest.
find_own_setting() {
  local outline line
  outline=$(report_ini "$edited" "$1") || return
  printf '%s\n' "$outline" | while IFS= read -r line; do
    case $line in
      set*) echo "${line%%:*} $(printf %s "${line#*:}" | print_trace)" ;;
      *) echo "$line" ;;
    esac
  done | awk -v wanted="$2" -v where="$3" -v traces="$4" -f ini-parts.awk
}
