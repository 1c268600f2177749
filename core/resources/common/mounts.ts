/** Sets the arguments to a test of find that matches the mount points below the working directory. Source: proc_pid_mountinfo(5) */
export const MOUNTS_BELOW = `
set -- -false
mounts=$(sed -E 's/^([^ ]+ ){4}([^ ]+) .*/\\2/; s/\\\\/\\\\0/g' /proc/self/mountinfo)
while IFS= read -r mount; do
  case $mount in *\\\\*) mount=$(printf '%b.' "$mount") mount=\${mount%.} ;; esac
  case $mount in "$PWD"/*) [ ! -e "$mount" ] || set -- "$@" -o -samefile "$mount" ;; esac
done <<CARAVAN_MOUNTS
$mounts
CARAVAN_MOUNTS`
