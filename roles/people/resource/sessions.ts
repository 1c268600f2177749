/**
 * `sign_out NAME` ends a person's sessions and what they started. Services and containers keep running, because an adopted
 * account often shares uid 1000 with them. Without logind, sessions stay in the unit of sshd or cron.
 * Source: loginctl(1), cgroups(7), proc(5)
 */
export const SIGN_OUT = `
kill_each() { while read -r one; do kill -s "$1" "$one" 2>/dev/null || :; done; }
sign_out() {
  uid=$(id -u -- "$1" 2>/dev/null) && [ "$uid" != 0 ] || return 0
  loginctl kill-user --signal=KILL "$uid" 2>/dev/null || :
  loginctl terminate-user "$uid" 2>/dev/null || :
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    pids=$(grep -ls "^Uid:.$uid\\b" /proc/[0-9]*/status | sed 's/status$/cgroup/' |
      xargs -r grep -lsE '^(0:|[0-9]+:name=systemd):/(user\\.slice|system\\.slice/(system-ssh\\.slice|(ssh|cron|atd)\\.service))' |
      cut -d / -f 3)
    [ -n "$pids" ] || break
    echo "$pids" | kill_each KILL
  done
  systemctl stop "user@$uid.service" 2>/dev/null || :
  systemctl reset-failed "user@$uid.service" 2>/dev/null || :
}`

/**
 * `disconnect ACCOUNT FINGERPRINT` closes the connections that this key opened to a shared account, except the one of this
 * run. Only sshd's log links a connection to its key. It includes `sign_out`.
 * Source: OpenSSH, auth.c, auth_log
 */
export const DISCONNECT = `${SIGN_OUT}
is_ancestor() {
  at=$$
  while [ "\${at:-0}" -gt 1 ]; do
    [ "$at" != "$1" ] || return 0
    at=$(sed -n 's/^PPid:.//p' "/proc/$at/status")
  done
  return 1
}
disconnect() {
  grep -lsxE 'sshd(-session)?' /proc/[0-9]*/comm | cut -d / -f 3 | while read -r pid; do
    journalctl -q -b -o cat _UID=0 "_PID=$pid" | grep "^Accepted " | tail -n 1 | grep -F " for $1 from " | grep -qF " $2" || continue
    is_ancestor "$pid" || { grep -ls "^PPid:.$pid$" /proc/[0-9]*/status | cut -d / -f 3; echo "$pid"; } | kill_each HUP
  done
}`
