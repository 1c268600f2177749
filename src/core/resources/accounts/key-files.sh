# shellcheck shell=dash
# Finds the files in which sshd looks for a user's keys. Source: sshd_config(5), AuthorizedKeysFile, Match, Include
. ./sshd.sh
. ./user.sh

# find_account USER
# Sets `uid`, `gid` and `home`. For a user who does not exist, the numbers are '' and the home is the former one.
find_account() {
  local entry
  entry=$(getent passwd -- "$1") || { [ $? = 2 ] || exit 1; entry=$1:x::::$(former_home "$1"):; }
  IFS=: read -r _ _ uid gid _ home _ <<CARAVAN_ACCOUNT
$entry
CARAVAN_ACCOUNT
}

# find_key_files USER
# Sets the variables of `find_account` and `list_key_files`. A fragment finds them once, for its note and its edit.
find_key_files() {
  [ "${caravan_key_user-}" != "$1" ] || return 0
  find_account "$1"
  list_key_files "$1"
  caravan_key_user=$1
}

# list_key_files USER
# Follows `find_account`, and sets `settings` and `key_files`. It exits if sshd rejects its configuration. The files of a
# user who does not exist are those that the account left. `key_files` has a line for each of these:
#
#   target PATH   the file for a new key
#   read PATH     a further file of this user that sshd reads
#   other PATH    a file that is shared, that sshd reads for some connections, or that it would read by default
#   command PATH  sshd also asks this program for keys
#   strict yes    sshd ignores files that others can change
list_key_files() {
  local user="$1" defaults='.ssh/authorized_keys .ssh/authorized_keys2'
  load_sshd_settings "$user" || fail_with 'sshd -T fails, so the files with its keys are unknown'
  settings=${caravan_sshd:-authorizedkeysfile $defaults}
  key_files=$(user=$user uid=$uid home=${home%/} awk -f key-files.awk <<CARAVAN_SETTINGS
$settings
may $defaults
CARAVAN_SETTINGS
  ) || exit 1
  case $key_files in *[[*?]*) key_files=$(printf '%s\n' "$key_files" | expand_wildcards) ;; esac
  [ -n "$uid" ] || key_files=$(printf '%s\n' "$key_files" | left_behind "${home%/}")
}

# load_sshd_settings USER
# Returns them in `caravan_sshd`, which is '' without sshd. This shell and its children do not ask again for that user, nor
# for any other if the configuration treats all alike.
load_sshd_settings() {
  local line nl='
'
  case ${caravan_sshd-} in *"for user $1" | *'for all users') return 0 ;; esac
  export caravan_sshd=''
  if [ -n "${caravan_memo-}" ] && [ -s "$caravan_memo.sshd" ]; then
    while IFS= read -r line; do caravan_sshd=$caravan_sshd$nl$line; done <"$caravan_memo.sshd"
  elif [ -x /usr/sbin/sshd ]; then
    caravan_sshd=$(all_sshd_settings "$1") && remember_sshd_settings
  fi
}

# Leaves settings that hold for all users to the next keys of an apply script. See `sharesMemo` of declare/resource.ts.
remember_sshd_settings() {
  case ${caravan_memo:+memo}:$caravan_sshd in
    memo:*'for all users') printf '%s\n' "$caravan_sshd" 2>/dev/null >"$caravan_memo.sshd" || rm -f -- "$caravan_memo.sshd" ;;
  esac
}

# all_sshd_settings USER
# Prints those about keys, each after a newline.
# sshd answers for one connection only. So each block that depends on the connection is given to it again, with nothing
# but its conditions on users and groups. The last line says for whom the settings hold.
all_sshd_settings() {
  local all outline
  SSHD_OPTS=''
  # shellcheck source=/dev/null
  [ ! -f /etc/default/ssh ] || . /etc/default/ssh
  all=$(eval "print_sshd_settings -C \"user=\$1\" $SSHD_OPTS") || return
  printf '\n%s\n' "$all" | sed -nE '/^(authorizedkeys|strictmodes|trustedusercakeys|usepam|$)/p'
  outline=$(print_sshd_outline /etc/ssh/sshd_config)
  case ${SSHD_OPTS:+unread}$outline in *match* | *unread*) ;; *) echo 'for all users'; return ;; esac
  printf '%s\n' "$outline" | awk -f match-blocks.awk | while IFS='|' read -r conditions files; do
    printf 'Match %s\nAuthorizedKeysFile %s\n' "$conditions" "$files" |
      print_sshd_settings -C "user=$1" -f /dev/stdin | sed -n 's/^authorizedkeysfile /may /p'
  done
  echo "for user $1"
}

# print_sshd_outline FILE
# Prints `match CONDITIONS` and `files FILES`, with the lines of included files between `enter` and `leave`. `unread` stands
# for a file that it does not find, as one with a space in its name.
print_sshd_outline() (
  cd /etc/ssh || exit 0
  [ -f "$1" ] || { case $1 in *'*'*) ;; *) echo unread ;; esac; exit 0; }
  LC_ALL=C sed -nE '/^[[:space:]]*(Include|Match|AuthorizedKeysFile)[[:space:]=]/I { s/["\r]//g; s/=/ /g; p }' -- "$1" 2>/dev/null |
    while read -r keyword value; do
      case $keyword in
        [Ii]*) echo enter; for included in $value; do print_sshd_outline "$included"; done; echo leave ;;
        [Mm]*) printf 'match %s\n' "$value" ;;
        *) printf 'files %s\n' "$value" ;;
      esac
    done
)

# OpenSSH 10 accepts wildcards.
expand_wildcards() {
  local IFS='' use pattern path
  while IFS=' ' read -r use pattern; do
    for path in $pattern; do printf '%s %s\n' "$use" "$path"; done
  done
}

# left_behind HOME
# Drops shared files, and a home that another account has now, because they hold the keys of other users.
left_behind() {
  local heirs use path
  heirs=$(cut -d : -f 6 /etc/passwd | grep -cxF -e "$1" -e "$1/") || :
  while read -r use path; do
    case $use:$path in
      *:"$1"/*) [ "$heirs" = 0 ] || continue ;;
      target:* | read:*) ;;
      *) continue ;;
    esac
    printf '%s %s\n' "$use" "$path"
  done
}

# is_surely_missing PATH
# Root may be unable to enter a home on a network file system.
is_surely_missing() { [ ! -e "$1" ] && [ ! -L "$1" ] && { [ -d "${1%/*}/." ] || is_surely_missing "${1%/*}"; }; }

# stand_in PATH
# Prints the uid that works there in place of a removed user: the first owner other than root, or nobody.
stand_in() {
  local at='' rest="${1#/}/" owner
  while [ -n "$rest" ]; do
    at=$at/${rest%%/*} rest=${rest#*/}
    owner=$(stat -c %u -- "$at" 2>/dev/null) || break
    [ "$owner" = 0 ] || { echo "$owner"; return; }
  done
  echo 65534
}
