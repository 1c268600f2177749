# shellcheck shell=sh disable=SC2034,SC2154

# The file `holds` has a line for each backup: its name, the cluster's identity, its numbers of keys, jobs, tables and
# variables, and `partial` if it lacks a part. A missing line or number is from an older Caravan, and counts as full.

# surplus NAMES HOLDS: prints the backups to delete, of a list with the newest last. These stay: the newest ones, the last
# one of each day and week, and the newest one with each kind of data. Days without a backup do not count.
surplus() {
  awk -v keep="$keep" -v keep_days="$keep_days" -v keep_weeks="$keep_weeks" '
    # days since a fixed one
    function day_of(name, date, year, month) {
      date = substr(name, length(name) - 18, 8)
      year = substr(date, 1, 4) + 0
      month = substr(date, 5, 2) + 0
      if (month < 3) { year--; month += 12 }
      return 365 * year + int(year / 4) - int(year / 100) + int(year / 400) + int((153 * month - 457) / 5) + substr(date, 7, 2)
    }
    FILENAME == ARGV[1] { known[$1 ".age"] = 1; for (kind = 3; kind <= 6; kind++) has[$1 ".age", kind] = $kind; next }
    { name[++last] = $0 }
    END {
      for (at = last; at > 0; at--) {
        one = name[at]; day = day_of(one); week = int(day / 7)
        stays = last - at < keep
        if (!(day in days)) { days[day] = 1; if (++many_days <= keep_days) stays = 1 }
        if (!(week in weeks)) { weeks[week] = 1; if (++many_weeks <= keep_weeks) stays = 1 }
        for (kind = 3; kind <= 6; kind++)
          if (!(kind in found) && (!(one in known) || has[one, kind] != "0")) { found[kind] = 1; stays = 1 }
        if (!stays) print one
      }
    }' "$2" "$1"
}

read_holds() {
  : >"$work/holds"
  ! has holds || { get "$cluster-holds" && mv "$work/answer" "$work/holds"; }
}

# Prints the output of `state` on one line.
amounts() { awk 'BEGIN { has["crate"] = 0 } { has[$1] = $2 } END { print has["consul"], has["nomad"], has["crate"], has["variables"] }' "$1"; }

# Succeeds if no backup in the file `names` has any data.
all_empty() {
  awk 'FILENAME == ARGV[1] { if (/ 0 0 0 0( partial)?$/) empty[$1 ".age"] = 1; next } !($0 in empty) { exit 1 }' "$work/holds" "$work/names"
}

# Prints the file `names` without the partial backups.
whole_names() { awk 'FILENAME == ARGV[1] { if ($7 == "partial") partial[$1 ".age"] = 1; next } !($0 in partial)' "$work/holds" "$work/names"; }

# note_holds NAME: adds the entry of this backup, and drops the entries of deleted backups.
note_holds() {
  list
  names >"$work/names"
  { awk 'FILENAME == ARGV[1] { there[$0] = 1; next } ($1 ".age") in there' "$work/names" "$work/holds"
    echo "$1 ${identity:-${last:--}} $(amounts "$work/held")$([ ! -s "$work/missing" ] || echo ' partial')"; } >"$work/noted"
  put "$work/noted" "$cluster-holds"
  mv "$work/noted" "$work/holds"
}

# Makes this cluster the owner of the backups, even if it was rebuilt.
accept_identity() {
  read_identity
  read_holds
  [ -s "$work/holds" ] || return 0
  awk -v identity="${identity:--}" '{ $2 = identity; print }' "$work/holds" >"$work/noted"
  put "$work/noted" "$cluster-holds"
}

# drop_surplus SPARED: SPARED is about to be restored, so it stays. Partial backups never displace whole ones.
drop_surplus() {
  whole_names >"$work/whole"
  { surplus "$work/whole" "$work/holds"; surplus "$work/names" "$work/holds" | grep -vxFf "$work/whole" || :; } |
    grep -vxF "${1:-none}.age" >"$work/old" || :
  while read -r old; do drop "$old"; done <"$work/old"
  [ -z "$tables" ] || drop_orphans
}

# Drops the snapshots of CrateDB whose archive is gone. A young snapshot stays, because its archive may still be written.
drop_orphans() {
  sql listSnapshots
  field '.rows[][0]' | grep -xE "$cluster-[0-9]{8}-[0-9]{6}" >"$work/snapshots" || :
  yesterday=$cluster-$(date -u -d '1 day ago' +%Y%m%d-%H%M%S)
  awk -v before="$yesterday" '
    FILENAME == ARGV[1] { gone[$0] = 1; next }
    FILENAME == ARGV[2] { there[$0] = 1; next }
    { archive = $0 ".age" }
    archive in gone || !(archive in there) && $0 "" < before' "$work/old" "$work/all" "$work/snapshots" >"$work/orphans"
  while read -r old; do sql dropSnapshot "{\"snapshot\":\"$old\"}"; done <"$work/orphans"
}
