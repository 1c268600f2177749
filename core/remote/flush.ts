/**
 * A command that writes the pending changes of all local disks, and fails if a disk does. A record that later runs
 * trust comes after it, because a power cut could keep the record and lose the work. A plain `sync` would also wait for
 * network file systems, which may never respond. Source: sync(1), syncfs(2), proc_pid_mounts(5)
 */
export const FLUSH = `(set -- /
seen=
while read -r device mounted type options _; do
  case $device:$type:$options in /dev/*:*:rw* | *:zfs:rw*) ;; *) continue ;; esac
  case $seen in *" $device "*) continue ;; esac
  case $mounted in *\\\\*) mounted=$(printf %b "$mounted") ;; esac
  [ -r "$mounted" ] || continue
  seen="$seen $device "
  [ "$mounted" = / ] || set -- "$@" "$mounted"
done </proc/self/mounts
exec sync -f -- "$@")`
