# shellcheck shell=dash
. ../common/actor.sh

# read_kept PATH OWNER GROUP MODE IS_PRIVATE
# Fails unless the path is a regular file. Its own values replace those that are '', for `give_kept`.
read_kept() {
  local old
  [ -f "$1" ] && [ ! -L "$1" ] || return
  old=$(stat -c '%u:%g %04a' -- "$1") || exit
  kept_mode=${4:-${old#* }}
  old=${old% *}
  kept_owner=${2:-${old%:*}}:${3:-${old#*:}}
  ! "$5" || kept_mode=${kept_mode%?}0
}

# give_kept PATH
give_kept() { give_path "$1" "$kept_owner" "$kept_mode"; }
