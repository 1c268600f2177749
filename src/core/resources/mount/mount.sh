# shellcheck shell=dash
# Source: mount(8), mountpoint(1)
. ../files/edit.sh
. ../common/fail.sh

# find_hindrance PATH MOUNTS_NOW
# Returns in $hindrance why nothing can be mounted at the path, or ''.
find_hindrance() {
  local path="$1" mounts_now="$2" real
  hindrance=''
  real=$(realpath -m -- "$path"; echo .)
  # the kernel reports only real paths
  if [ "${real%?.}" != "$path" ]; then
    hindrance='its path leads through a symbolic link: write the real path'
  elif $mounts_now && [ -d "$path" ] && ! mountpoint -q -- "$path" && [ -n "$(ls -A -- "$path")" ]; then
    hindrance='the directory is not empty, and mounting would hide what is in it: move that away'
  fi
}

# find_bad_option TYPE OPTIONS
# Sets $hindrance if the kernel rejects the options. A mounted file system cannot show that, because it rejects a change
# of valid options too. The kernel reads them before it looks for the device, so a missing one gives another error.
find_bad_option() {
  local answer
  if [ -z "$2" ] || grep -qswF -e "$2" /etc/fstab; then return 0; fi
  answer=$(LC_ALL=C timeout 10 unshare -m mount -n -i -t "$1" -o "$2" /dev/caravan-none /tmp 2>&1) || :
  case $answer in
    *'bad option'* | *'Unknown parameter'* | *'Bad value'*)
      hindrance="$1 rejects the options $2, so the next boot could not mount it: correct them"
      ;;
  esac
}

# print_mount DEVICE SOURCE PATH MOUNTS_NOW TYPE OPTIONS
# Prints the device's hexadecimal numbers, whether a bind mount shows its source, whether the device exists, and the hindrance.
print_mount() {
  local device="$1" number=- same=0 exists=1 hindrance
  [ ! -b "$device" ] || number=$(stat -L -c %t:%T -- "$device")
  [ ! "$2" -ef "$3" ] || same=1
  case $device in /*) [ -e "$device" ] || exists=0 ;; esac
  find_hindrance "$3" "$4"
  [ -n "$hindrance" ] || find_bad_option "$5" "$6"
  echo "$number $same $exists $hindrance"
}

# require_mount_point PATH MOUNTS_NOW
require_mount_point() {
  local hindrance
  find_hindrance "$@"
  [ -z "$hindrance" ] || fail_with "$hindrance"
  [ ! -e "$1" ] || [ -d "$1" ] || fail_with 'the existing path is not a directory'
}

# is_mounted PATH
# Ends the script if that is unknown, because a second mount would hide the first. Before util-linux 2.37, mountpoint
# has one status for an error and for no.
is_mounted() {
  local answer
  [ -e "$1" ] || return 1
  if answer=$(LC_ALL=C mountpoint -- "$1" 2>&1); then return 0; fi
  case $answer in *' is not a mountpoint') return 1 ;; esac
  fail_with "cannot tell whether it is mounted: $answer"
}

# mount_now SOURCE PATH TYPE OPTIONS
mount_now() {
  local source="$1" path="$2" type="$3" options="$4"
  if is_mounted "$path"; then return 0; fi
  [ -e "$path" ] || (umask 022; mkdir -p -- "$path")
  # with nofail, mount succeeds when the device does not exist
  if timeout 60 mount -t "$type" -o "$options" -- "$source" "$path" && is_mounted "$path"; then return 0; fi
  case $source in /*) [ -e "$source" ] || fail_with "$source does not exist" ;; esac
  [ ! -b "$source" ] || printf 'it holds: %s\n' "$(timeout 10 blkid -o export -- "$source" | tr '\n' ' ')" >&2
  fail_with "$source cannot be mounted as $type (nothing is formatted from here)"
}

# remount_now PATH OPTIONS…
# Tries each list of options until one is accepted.
remount_now() {
  local path="$1" options output
  shift
  is_mounted "$path" || return 0
  for options; do
    if output=$(timeout 60 mount -o "$options" -- "$path" 2>&1); then return 0; fi
  done
  fail_with "$(printf '%s\n' "${output:-mount did not end}" | grep -v 'dmesg(1)' | paste -sd ' ')"
}

# refuse_repeated_mount PATTERN
# Follows `begin_edit`.
refuse_repeated_mount() {
  local found=''
  [ ! -f "$edited" ] || find_lines "$1"
  case $found in *[!0-9]*) fail_with '/etc/fstab has two lines for it: remove one by hand' ;; esac
}
