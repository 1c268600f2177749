# shellcheck shell=dash
# WISHES are the lines that ini.awk explains. They may hold secrets.
. ./edit.sh

# report_ini FILE WISHES
report_ini() { printf '%s\n' "$2" | LC_ALL=C awk -v report=1 -f ini.awk - "$1"; }

# edit_ini WISHES CLOSES
# A step for `write_step`. An earlier change may have brought the file, so the plan's refusals are repeated.
# A file whose settings are right is written only if it CLOSES.
edit_ini() {
  local file="$edited" ended status=0
  [ -f "$file" ] || file=/dev/null
  ended=$(wc -l <"$file")
  printf '%s\n' "$1" | LC_ALL=C awk -v ended="$ended" -v closes="$2" -f ini.awk - "$file" >"$tmp" || status=$?
  case $status in
    3) exit 0 ;;
    4) fail_with 'the file has this section several times: choose with "where"' ;;
    5) fail_with 'the file has a key or section in another form: run again, and the plan names its line' ;;
  esac
  [ $status = 0 ] || exit $status
}
