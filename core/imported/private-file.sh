# shellcheck shell=dash
# Root reads and edits a file that the user of its directory cannot read. It opens the file once, so that this user
# cannot swap a link in. The functions that take ./NAME follow `enter_without_links`.
. ../resources/common/actor.sh

# print_ownership PATH IS_ALWAYS_NEEDED
# Prints one line with the owner, group and mode of a file. It may be empty for a file in a directory of root's.
print_ownership() {
  local found=''
  if [ -f "$1" ] && { "$2" || [ ! -O "${1%/*}" ]; }; then found=$(stat -c '%U %G %a' -- "$1" 2>/dev/null) || :; fi
  echo "$found"
}

# open_if_private ./NAME
# Succeeds for such a file, which is then descriptor 8.
open_if_private() {
  [ -f "$1" ] && [ ! -L "$1" ] || return
  actor_in .
  # the program `test` of uutils reads only the mode, and the shell asks the kernel
  has_actor && ! actor_runs sh -c 'test "$@"' sh -r "$1" || return
  open_here "$PWD/${1#./}"
}

# A set-group-ID parent adds a fourth digit.
is_closed_here() { case $(stat -c %a .) in *700) ;; *) return 1 ;; esac }

# enter_copy ./NAME
# Follows `open_if_private`. Enters a new directory of root's with a copy of the file, and removes both on exit.
# The user can rename that directory, but cannot move it to another parent. Source: rename(2), EACCES
enter_copy() {
  local room
  room=$(mktemp -d -- "./.${1#./}.caravan.XXXXXX")
  room=$PWD/${room#./}
  cd -P -- "$room" || exit
  if [ "$PWD" != "$room" ] || [ ! -O . ] || ! is_closed_here || [ -n "$(ls -A)" ]; then
    refuse_path "$room was replaced"
  fi
  private_copy=$1
  trap 'rm -f -- "$private_copy"; rmdir -- "../${PWD##*/}"' EXIT
  cp -L --preserve=all --no-preserve=links -- /proc/self/fd/8 "$1"
}

# edit_private ./NAME FUNCTION
# The function edits ./NAME. It works on a copy if the file is private.
edit_private() {
  if ! open_if_private "$1"; then
    "$2"
    return
  fi
  enter_copy "$1"
  ("$2")
  mv -f -T -- "$1" "../$1"
}
