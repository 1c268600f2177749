# shellcheck shell=dash
# WISHES are the lines that ini-file.awk explains. They may hold secrets.
. ./edit.sh

# compare_ini FILE WISHES OPTION_OF_AWK…
compare_ini() {
  local file="$1" wishes="$2"
  shift 2
  printf '%s\n' "$wishes" | LC_ALL=C awk "$@" -f line-list.awk -f ini-syntax.awk -f ini-file.awk -f ini.awk - "$file"
}

# report_ini FILE WISHES
report_ini() { compare_ini "$1" "$2" -v report=1; }

# edit_ini WISHES CLOSES
# A step for `write_step`. An earlier change may have brought the file, so the plan's refusals are repeated.
# A file whose settings are right is written only if it CLOSES.
edit_ini() {
  local file="$edited" ended status=0
  [ -f "$file" ] || file=/dev/null
  ended=$(wc -l <"$file")
  compare_ini "$file" "$1" -v ended="$ended" -v closes="$2" >"$tmp" || status=$?
  case $status in
    3) exit 0 ;;
    4) fail_with 'the file has this section several times: choose with "where"' ;;
    5) fail_with 'the file has a key or section in another form: run again, and the plan names its line' ;;
  esac
  [ $status = 0 ] || exit $status
}
