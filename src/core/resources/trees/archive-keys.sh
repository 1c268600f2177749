# shellcheck shell=dash
# Finds the records of archives by the key of their directory, which archive-records.ts explains. A host may have
# thousands, so one search serves all scripts that follow.

# find_records DIRECTORY KEYS
# Exports `caravan_records` with a line `KEY NAME` for each record with one of these keys, and `- NAME` for each without any.
find_records() {
  local directory="${CARAVAN_STATE_DIRECTORY:-}$1"
  caravan_records=$([ ! -d "$directory" ] || find "$directory" -maxdepth 1 -name '*.files' -type f -exec awk -v keys=" - $2 " '
    FNR == 2 {
      key = $2 == "" ? "-" : $2
      name = FILENAME
      sub(/.*\//, "", name)
      if (index(keys, " " key " ")) print key, name
      nextfile
    }' {} +)
  export caravan_records
}

# records_with_key KEY
# Follows `find_records`, and prints names.
records_with_key() { printf '%s\n' "$caravan_records" | sed -n "s/^$1 //p"; }

# find_keyless NAMES
# Follows `find_records`. Exports those of these records that lack a key as `caravan_keyless_records`.
find_keyless() {
  local name
  export caravan_keyless_records=''
  for name in $(records_with_key -); do
    case " $1 " in *" $name "*) caravan_keyless_records="$caravan_keyless_records$name " ;; esac
  done
}
