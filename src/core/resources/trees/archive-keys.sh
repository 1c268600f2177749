# shellcheck shell=dash
# Finds the records of archives by the key of their directory, which archive-records.ts explains.

# records_with_key DIRECTORY KEY
# Also prints those that lack a key.
records_with_key() {
  [ ! -d "$1" ] || find "$1" -maxdepth 1 -name '*.files' -type f \
    -exec awk -v key="$2" 'FNR == 2 { if ($2 == "" || $2 "" == key) print FILENAME; nextfile }' {} +
}

# keyless_among DIRECTORY NAMES
# Prints those of these records that lack a key. Spaces separate the names.
keyless_among() {
  local record
  records_with_key "${CARAVAN_STATE_DIRECTORY:-}$1" '' | while IFS= read -r record; do
    case " $2 " in *" ${record##*/} "*) printf '%s ' "${record##*/}" ;; esac
  done
}
