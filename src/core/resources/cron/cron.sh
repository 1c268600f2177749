# shellcheck shell=dash
# TABLE is the name of a user, or the path of a file. ENTRIES are the lines that table.awk explains.
# Source: crontab(1), cron(8)
. ../files/edit.sh

has_cron() { command -v crontab >/dev/null; }

# read_table TABLE
# Sets `table_text`. An unreadable table is an error, because an empty one would replace it.
read_table() {
  local why
  table_text='' has_users=0
  case $1 in
    /*)
      has_users=1
      [ -e "$1" ] || [ -L "$1" ] || return 0
      [ -f "$1" ] || fail_with "$1 is a $(LC_ALL=C stat -c %F -- "$1" | sed 's/fifo/FIFO/; s/special file/device/'), not a file"
      table_text=$(cat -- "$1" && echo .) || exit
      ;;
    *)
      has_cron || return 0
      if ! table_text=$(crontab -u "$1" -l 2>/dev/null && echo .); then
        why=$(crontab -u "$1" -l 2>&1 >/dev/null) || :
        case $why in *'no crontab for'* | *user*unknown*) ;; *) fail_with "the crontab of $1 cannot be read: $why" ;; esac
      fi
      ;;
  esac
  table_text=${table_text%.}
}

# run_table MODE ENTRIES
run_table() {
  printf '%s\ntable\n%s' "$2" "$table_text" |
    LC_ALL=C awk -v mode="$1" -v has_users="$has_users" -f ../files/line-list.awk -f table.awk
}

# probe_table TABLE USERS ENTRIES
probe_table() {
  local user nl='
'
  has_cron || echo uninstalled
  for user in $2; do getent passwd -- "$user" >/dev/null || echo "nobody $user"; done
  read_table "$1"
  case $1 in /*) [ ! -e "$1" ] || stat -L -c 'file %u %04a' -- "$1" || exit ;; esac
  case $table_text in '' | *"$nl") ;; *) echo unended ;; esac
  run_table report "$3"
}

# print_missing_entries TABLE ENTRIES
print_missing_entries() (
  read_table "$1"
  run_table missing "$2"
)

# require_cron USER
require_cron() {
  has_cron || fail_with 'cron is not installed: declare the package cron before it'
  getent passwd -- "$1" >/dev/null || fail_with "there is no user $1"
}

# edit_crontab USER ENTRIES DELETES_EMPTY
edit_crontab() {
  local text
  read_table "$1"
  text=$(run_table edit "$2" && echo .)
  [ "$text" != "$table_text." ] || return 0
  if "$3" && [ "$text" = . ]; then crontab -u "$1" -r; else printf %s "${text%.}" | crontab -u "$1" -; fi
}

# edit_cron_file PATH ENTRIES CHMOD
# CHMOD is an argument of chmod, or '' for a removal. A file without lines is deleted.
edit_cron_file() {
  local text mode=0644
  read_table "$1"
  text=$(run_table edit "$2" && echo .)
  # a removal may find that each entry was edited
  [ -n "$3" ] || [ "$text" != "$table_text." ] || return 0
  if [ -z "$(printf %s "${text%.}")" ]; then
    rm -f -- "$1"
    return
  fi
  begin_edit "$1" false
  [ "$3" != go= ] || mode=0600
  write_filtered $mode run_table edit "$2"
  if [ -n "$3" ]; then
    chown root -- "$tmp"
    chmod "$3" -- "$tmp"
  fi
  end_edit
}
