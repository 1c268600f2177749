# shellcheck shell=dash
# Reads and edits the key files of a user. Like sshd, it reads them as that user.
# Source: sshd(8), "AUTHORIZED_KEYS FILE FORMAT"
. ../common/actor.sh
. ./key-files.sh

# probe_keys USER BLOBS REMOVES
# Prints the lines of `key_files`. Those of a file are followed by its lines with these keys. `gone yes`: no such user.
# `login yes`: Caravan's connection is this user's. Only a key that it REMOVES is looked for without its user.
probe_keys() {
  local user="$1" blobs="$2" removes="$3" uid gid home settings key_files
  find_account "$user"
  [ -n "$uid" ] || "$removes" || { echo 'gone yes'; return; }
  list_key_files "$user"
  print_other_rules "$user" "$settings" "$uid"
  if [ -n "${SSH_CONNECTION-}" ] && is_login "$user"; then echo login yes; fi
  [ -z "$uid" ] || ask_keys_command "$user" "$uid" "$home" "$settings" "$blobs"
  print_key_files "$user" "$blobs"
}

# find_missing_users USER…
# Returns them in `caravan_missing`, between spaces. It is '' if the lookup fails, or answers with another name, as a
# directory service that ignores case does.
find_missing_users() {
  local entries name
  caravan_missing=" $* "
  entries=$(timeout 10 getent passwd -- "$@" 2>/dev/null) || [ $? = 2 ] || caravan_missing=''
  for name in ${entries:+$(printf '%s\n' "$entries" | cut -d : -f 1)}; do
    case $caravan_missing in
      *" $name "*) caravan_missing="${caravan_missing%%" $name "*} ${caravan_missing#*" $name "}" ;;
      *) caravan_missing='' ;;
    esac
  done
}

# is_missing_user USER
# Follows `find_missing_users`.
is_missing_user() { case $caravan_missing in *" $1 "*) ;; *) return 1 ;; esac; }

# print_key_files USER BLOBS
# Follows `find_key_files`.
print_key_files() {
  local user="$1" blobs="$2" use path
  if [ -n "$uid" ]; then
    printf '%s\n' "$key_files" | read_keys_as "$user" "$gid" "$home" "$blobs"
    return
  fi
  echo 'gone yes'
  printf '%s\n' "$key_files" | while read -r use path; do
    [ ! -e "$path" ] || printf '%s %s\n' "$use" "$path" | read_keys_as "$(stand_in "$path")" 65534 "$home" "$blobs"
  done
}

# has_key_lines USER BLOB LINES
# Succeeds if exactly these lines of the user's files have the key. Each starts with `line:`.
has_key_lines() {
  local found=''
  load_sshd_settings "$1" && find_key_files "$1" || return
  lacks_key_files || found=$(print_key_files "$1" "$2") || return
  [ "${found:+$(printf '%s\n' "$found" | tr -d '\r' | sed -n '/^line:/p')}" = "$3" ]
}

# Follows `find_key_files`.
lacks_key_files() {
  local use path
  while read -r use path; do
    case $use in target | read | other) is_surely_missing "$path" || return 1 ;; esac
  done <<CARAVAN_FILES
$key_files
CARAVAN_FILES
}

# print_other_rules USER SETTINGS UID
# Prints `authority FILE` if sshd accepts certificates, and `locked yes` or `expired yes` if it rejects the account.
# Source: sshd(8), shadow(5)
print_other_rules() {
  local nl='
' authority password last_day
  case $2 in *"${nl}trustedusercakeys /"*) authority=${2#*"${nl}trustedusercakeys "} && echo "authority ${authority%%"$nl"*}" ;; esac
  [ -n "$3" ] || return 0
  IFS=: read -r _ password _ _ _ _ _ last_day _ <<CARAVAN_SHADOW
$(getent shadow -- "$1")
CARAVAN_SHADOW
  case $password:$2 in '!'*"${nl}usepam no"*) echo locked yes ;; esac
  [ "${last_day:-0}" -le 0 ] || [ "$last_day" -gt $(($(date +%s) / 86400)) ] || echo expired yes
}

# ask_keys_command USER UID HOME SETTINGS BLOBS
# Asks sshd's AuthorizedKeysCommand as a login does. Prints `listed LINES` with those that have these keys, unless the
# command fails or needs the offered key. Source: sshd_config(5), TOKENS
ask_keys_command() {
  local - nl='
' call runner listed
  case $4 in *"${nl}authorizedkeyscommand /"*) ;; *) return 0 ;; esac
  call=${4#*"${nl}authorizedkeyscommand "} runner=${4#*"${nl}authorizedkeyscommanduser "}
  call=${call%%"$nl"*} runner=${runner%%"$nl"*}
  case $call in *' '*) ;; *) call="$call %u" ;; esac
  call=$(printf '%s\n' "$call" | sed "s|%u|$1|g; s|%U|$2|g; s|%h|$3|g")
  case $call in *[%\"\']*) return 0 ;; esac
  [ "$runner" != %u ] || runner=$1
  set -f
  # shellcheck disable=SC2086 # its words
  listed=$(as_user "$runner" timeout 10 $call 2>/dev/null </dev/null) || return 0
  printf 'listed %s\n' "$(printf '%s\n' "$listed" | grep -av '^#' | grep -aF -e "$5" | paste -sd ' ')"
}

# read_keys_as USER GID HOME BLOBS
read_keys_as() { as_user "$1" sh -c "$(script_of read_key_files)" sh "$2" "$3" "$4"; }

# read_key_files GID HOME BLOBS
read_key_files() {
  local gid="$1" home="$2" blobs="$3" is_strict=false use path
  [ -d "$home" ] || echo "homeless $home"
  while read -r use path; do
    printf '%s %s\n' "$use" "$path"
    case $use in
      strict) is_strict=true; continue ;;
      command) continue ;;
      target) ! "$is_strict" || print_unsafe "$path" "$home" "$gid" ;;
    esac
    if [ -f "$path" ] && [ -r "$path" ]; then
      echo file yes
      LC_ALL=C grep -aFH --label=line -e "$blobs" <"$path" || [ $? = 1 ]
    elif [ -e "$path" ] || [ -L "$path" ]; then
      echo unfit yes
    fi
  done
}

# print_unsafe PATH HOME GID
# sshd checks the file and each directory up to the home. Debian's accepts a group that has only this user.
print_unsafe() {
  local at="$1" home="$2" gid="$3"
  set --
  while [ -n "$at" ]; do
    set -- "$@" "$at"
    [ "$at" != "$home" ] || break
    at=${at%/*}
  done
  find -L "$@" -maxdepth 0 \( -perm /002 -o -perm /020 ! -gid "$gid" -o ! -uid 0 ! -user "$USER" \) \
    -printf 'unsafe %p\n' -quit 2>/dev/null
}

# apply_key USER BLOB LINES UNCHANGED KEY_FILE…
# Empty LINES remove the key. KEY_FILE is a further line of `key_files`. It prints UNCHANGED if no file was changed.
apply_key() {
  local user="$1" blob="$2" lines="$3" unchanged="$4" changed
  shift 4
  find_key_files "$user"
  [ -z "$lines" ] || require_key_target "$user" "$uid" "$home" "$key_files"
  changed=$(printf '%s\n' "$key_files" "$@" | edit_key_files "$user" "$uid" "$blob" "$lines")
  [ -n "$changed" ] || echo "$unchanged"
}

# keep_only_keys USER BLOBS IN_ONE_FILE
# A file that other users share stays as it is.
keep_only_keys() {
  local user="$1" blobs="$2" in_one_file="$3" use path
  find_key_files "$user"
  printf '%s\n' "$key_files" | while read -r use path; do
    case $use:$in_one_file in target:* | read:false) ;; *) continue ;; esac
    (edit_key_file "$path" "$user" "$uid" "$blobs" '' only) </dev/null >/dev/null
  done
}

# save_key_files USER
# Copies them to the working directory. The file `paths` has the name of each copy, and its path.
save_key_files() {
  local user="$1" use path copy=0
  find_key_files "$user"
  printf '%s\n' "$key_files" | while read -r use path; do
    case $use in target | read) copy=$((copy + 1)) ;; *) continue ;; esac
    # shellcheck disable=SC2016 # the user's shell expands it
    as_user "$user" sh -c '[ ! -f "$1" ] || [ ! -r "$1" ] || cat -- "$1"' sh "$path" </dev/null >"$copy"
    printf '%s %s\n' "$copy" "$path"
  done >paths
}

# restore_key_files USER
restore_key_files() {
  local user="$1" copy path
  while read -r copy path; do
    [ ! -s "$copy" ] || (edit_key_file "$path" "$user" "$(id -u -- "$user")" '' "$(cat "$copy")" whole) </dev/null
  done <paths
}

# require_key_target USER UID HOME KEY_FILES
require_key_target() {
  local user="$1" uid="$2" home="$3"
  [ -n "$uid" ] || { echo "there is no user $user"; exit 1; }
  case $4 in
    *"target ${home%/}/"*) [ -d "$home" ] || { echo "the home directory $home does not exist"; exit 1; } ;;
    *'target /'*) ;;
    *) echo "sshd reads no key file of $user alone"; exit 1 ;;
  esac
}

# edit_key_files USER UID BLOB LINES
edit_key_files() {
  local lines="$4" use path
  while read -r use path; do
    case $use in target | read | other) ;; *) continue ;; esac
    if [ -z "$lines" ]; then use=other; elif [ "$use" = other ]; then continue; fi
    # only the target is created
    [ "$use" = target ] || ! is_surely_missing "$path" || continue
    (edit_key_file "$path" "$@" "$use") </dev/null
  done
}

# edit_key_file PATH USER UID BLOB LINES USE
# Root edits only where no user can redirect it. That includes a ~/.ssh of root's, once root has entered it.
# A new file of root's must be readable for the user. It needs a subshell.
edit_key_file() {
  local path="$1" user="$2" uid="$3" mask=022 script before=''
  shift 3
  script="$(script_of rewrite_key_file)"
  [ -n "$uid" ] || { user=$(stand_in "$path"); uid=$user; }
  [ "$uid" != 0 ] || mask=077
  if [ "$(writers_of "$path")" = - ]; then exec sh -ec "$script" sh "$path" "$mask" "$@"; fi
  if enter_roots_parent "$path"; then exec sh -ec "$script" sh "./${path##*/}" "$mask" "$@"; fi
  cd /
  is_surely_missing "$path" || before=$(as_user "$user" stat -L -c %u:%g -- "$path" 2>/dev/null) || before=''
  as_user "$user" sh -ec "$script" sh "$path" 077 "$@"
  case $before in 0:* | "$uid":*) ;; *) return 0 ;; esac
  [ "$before" != "$(as_user "$user" stat -L -c %u:%g -- "$path")" ] || return 0
  path=$(as_user "$user" realpath -e -- "$path")
  actor_in "${path%/*}"
  give_path "$path" "$before" ''
}

# enter_roots_parent PATH
enter_roots_parent() {
  cd -P -- "${1%/*}" 2>/dev/null && [ "$PWD" = "${1%/*}" ] && [ ! -L "./${1##*/}" ] &&
    [ -n "$(find . -maxdepth 0 -uid 0 ! -perm /022)" ]
}

# rewrite_key_file PATH UMASK BLOB LINES USE
# Prints `changed` if it did. It runs in a shell of its own.
rewrite_key_file() {
  local path="$1" mask="$2" old=/dev/null status
  export blob="$3" lines="$4" use="$5" LC_ALL=C
  [ "$use" = target ] || { [ -f "$path" ] && [ -r "$path" ]; } || return 0
  [ ! -L "$path" ] || path=$(realpath -e -- "$path")
  if [ -e "$path" ]; then
    [ -f "$path" ] || fail_with "$path is not a file"
    old=$path
    filter_key_lines <"$old" >/dev/null
    [ "$status" = 3 ] || return 0
  fi
  umask "$mask"
  [ -d "${path%/*}/" ] || mkdir -p -- "${path%/*}"
  new=${path%/*}/.${path##*/}.caravan
  if [ -e "$new" ] || [ -L "$new" ]; then rm -f -- "$new"; fi
  trap 'rm -f -- "$new"' EXIT
  set -C
  filter_key_lines <"$old" >"$new"
  [ "$old" = /dev/null ] || cp --attributes-only --preserve=mode,ownership -- "$old" "$new"
  mv -f -T -- "$new" "$path"
  trap - EXIT
  echo changed
}

# Sets `status` to 3 for a change, and otherwise to 0.
filter_key_lines() {
  status=0
  awk -f key-lines.awk || status=$?
  [ "$status" = 0 ] || [ "$status" = 3 ]
}
