# shellcheck shell=bash
# Root compares an archive's directory with the records, which archive-records.ts explains. Lists of records have plain
# lines, and all other lines end with a NUL byte.
. ./archive-files.sh
. ./archive-keys.sh
. ./names.sh

# open_records OWNER DIRECTORY RECORD MARKS KEY DECLARED_RECORD…
# Chooses the archive for the functions below. CARAVAN_STATE_DIRECTORY is for tests that do not run as root.
open_records() {
  owner=$1 directory=$2 record=${CARAVAN_STATE_DIRECTORY:-}$3 marks=${CARAVAN_STATE_DIRECTORY:-}$4 key=$5
  declared_records=" ${*:6} ${caravan_keyless_records-}"
}

# owner_runs SCRIPT ARGUMENT…
owner_runs() { as_owner "$owner" "$directory" "$@"; }
with_marks() { owner_runs "$(script_of mark_listed)"; }

# pick_names TESTS_OF_FIND
pick_names() { owner_runs "$(script_of only_passing)" "$1"; }

# names_in RECORD
names_in() { [ ! -f "$1" ] || tail -n +3 -- "$1"; }

names_only() { cut -zd ' ' -f 3-; }
files_only() { sed -z '/^directory/d'; }
directories_only() { sed -zn '/^directory/p'; }

# outside_of NAME…
# Drops these names and all below them.
outside_of() {
  local name top
  [ $# != 0 ] || { cat; return; }
  while LC_ALL=C IFS='' read -rd '' name; do
    for top; do [[ $name/ != "$top"/* ]] || continue 2; done
    printf '%s\0' "$name"
  done
}

# The records that may be of this directory.
records_here() {
  local name
  for name in $(records_with_key -) $(records_with_key "$key"); do printf '%s\n' "${record%/*}/$name"; done
}

# Those of archives that no role declares.
former_records() {
  records_here | while IFS= read -r other; do
    [[ $declared_records = *" ${other##*/} "* ]] || printf '%s\n' "$other"
  done
}

# shares_file RECORD TESTS_OF_FIND
# Succeeds if a file of both this archive and that record passes the tests.
shares_file() {
  local count
  count=$({ names_in "$record"; names_in "$1"; } | sort -z | uniq -zd | pick_names "! -type d $2" | wc -c) || exit
  [ "$count" != 0 ]
}

# Older records have no marks, so a file counts as theirs if nobody wrote it later.
known_marks() {
  [ ! -f "$marks" ] || { cat -- "$marks"; return; }
  records_here | while IFS= read -r other; do
    names_in "$other" | pick_names "! -type d ! -newermt @$(find "$other" -printf %T@)"
  done | sort -zu | with_marks
}

# The files that an apply may overwrite.
recorded_names() {
  names_in "$record"
  names_in "$record.unlisted"
  former_records | while IFS= read -r other; do names_in "$other"; done
}

# probe_archive HEADER SHA256 DECLARED_BY_OTHERS…
# Prints the fields of `ArchiveHave`. An empty SHA256 is that of `find_archive_sum`.
probe_archive() {
  local wanted=$1 sha256=${2:-${archive_sum-}} header='' missing='' edited='' sum other
  shift 2
  [ ! -f "$record" ] || { IFS= read -r header; read -r sum _; } <"$record"
  [ "$header" != "$wanted" ] || [ "$sum" = "$sha256" ] || header=another
  while IFS= read -r other; do
    [[ $header = "$wanted" && $other -nt $record ]] || continue
    ! shares_file "$other" "-newerct @$(find "$record" -printf %C@)" || header='overwritten by another archive'
  done < <(former_records)
  if [ "$header" = "$wanted" ]; then
    missing=$(names_in "$record" | owner_runs "$(script_of only_missing)" | outside_of "$@" | base64 -w 0)
  else
    edited=$(
      recorded_names | sort -zu | outside_of "$@" | with_marks | files_only |
        except_in <(known_marks) | names_only | sort -z | base64 -w 0
    )
  fi
  [ "$header$missing" = "$wanted" ] || owner_runs "$(script_of require_writable)"
  printf '%s\n' "$header" "$missing" "$edited"
}

# Takes all that the directory has out of the stage.
stage_only_missing() {
  pick_names '' <"$record.work/names" | sort -zr | sed -z '/^\.$/d' | owner_runs "$(script_of delete_staged)"
}

# compare_stage PRINT_LISTED IS_REPAIR
# Fails if the stage would destroy a file that the function does not print. Its steps keep their lists in the work
# directory, and leave `in-the-way` and `to-regroup` for `install_stage`.
compare_stage() {
  cd -- "$record.work" || exit
  owner_runs "$(script_of mark_staged)" >new
  names_only <new | with_marks >present
  known_marks >known
  directories_only <present | names_only >present-directories
  directories_only <new | names_only >new-directories
  compare_kinds "$2"
  compare_contents "$1"
  write_marks
}

# compare_kinds IS_REPAIR
compare_kinds() {
  local is_repair=$1 name
  name=$(except_in new-directories <present-directories | first_name)
  [ -z "$name" ] || fail_with "the archive has a file $name, which is a directory on the host: move it away by hand"
  files_only <new | names_only >new-files
  files_only <present | names_only | except_in new-files >in-the-way
  if "$is_repair" && [ -s in-the-way ]; then
    fail_with "$(tr '\0' ' ' <in-the-way)must be a directory: move it away by hand"
  fi
}

# compare_contents PRINT_LISTED
# A file that an earlier change of this run created, such as a package's index.html, is not a loss. The fourth line of
# the lease has the start of the run.
compare_contents() {
  local print_listed=$1 start
  files_only <present | except_in new | except_in known | names_only >lost
  start=$(date -d "$(sed -n 4p /run/caravan/lease)" +%s)
  except_in <("$print_listed") <lost | owner_runs "$(script_of only_born_until)" "$start" >unlisted
  [ ! -s unlisted ] || { printf '\n\n'; cat lost; } >"$record.unlisted"
  refuse_unlisted overwritten <unlisted
}

# Only a directory that an archive created follows the declared group.
write_marks() {
  local group
  directories_only <present | except_in known | names_only >foreign-directories
  group=$(owner_runs 'stat -c %g ./.caravan-new')
  directories_only <present | sed -z "/^directory:$group /d" | names_only | except_in foreign-directories >to-regroup
  {
    files_only <new
    except_in foreign-directories <new-directories | sed -z "s/^/directory:$group  /"
    cat known
  } >"$marks.new"
  mv -f -- "$marks.new" "$marks"
}

# Keeps the latest mark of each name, and removes the records of the archives that this one has replaced.
forget_replaced() {
  sort -zsu -t ' ' -k 3 -o "$marks.new" -- "$marks"
  mv -f -- "$marks.new" "$marks"
  rm -f -- "$record.unlisted"
  former_records | while IFS= read -r other; do
    { read -r _; read -r _ other_key; } <"$other"
    [ -z "$other_key" ] || ! shares_file "$other" '' || rm -f -- "$other"
  done
}
