# shellcheck shell=dash
# These run around each fragment of an apply script, so they start as few programs as they can.

# renew_stamps DIRECTORY TEXT STAMP…
# TEXT differs for each change.
renew_stamps() {
  local directory="$1" text="$2" stamp
  shift 2
  [ -d "$directory" ] || mkdir -p "$directory"
  # The shell reports only "I/O error" for a full disk, and tee names the cause.
  for stamp; do { echo "$text" >"$stamp"; } 2>/dev/null || echo "$text" | tee "$stamp" >/dev/null; done
  sync -f "$directory"
}

# has_only_line FILE LINE
# Empty lines may follow it.
has_only_line() {
  local line
  {
    IFS= read -r line || :
    [ "$line" = "$2" ] || return 1
    while IFS= read -r line; do [ -z "$line" ] || return 1; done
  } <"$1"
  [ -z "$line" ]
}
