/** Finds the files in which sshd looks for a user's keys. Source: sshd_config(5), AuthorizedKeysFile, Match, Include */
import { FORMER_HOMES } from './accounts.ts'

// Only -T shows what Match blocks make of a setting. It needs sshd's directory, which is missing while sshd is stopped.
const SETTINGS = `
settings() {
  set -- timeout 20 /usr/sbin/sshd -T -C "user=$user" "$@"
  [ -d /run/sshd ] || set -- unshare -m sh -c 'mount -t tmpfs tmpfs /run && mkdir -m 0755 /run/sshd && exec "$@"' sh "$@"
  "$@"
}`

// sshd answers for one connection only. So each block that depends on the connection is given to it again, with
// nothing but its conditions on users and groups.
const OTHER_CONNECTIONS = `
configuration() (
  cd /etc/ssh || exit 0
  grep -siE '^[[:space:]]*(Include|Match|AuthorizedKeysFile)[[:space:]=]' -- "$1" | tr -d '"\\r' | tr = ' ' |
    while read -r keyword value; do
      case $keyword in
        [Ii]*) echo enter; for included in $value; do configuration "$included"; done; echo leave ;;
        [Mm]*) printf 'match %s\\n' "$value" ;;
        *) printf 'files %s\\n' "$value" ;;
      esac
    done
)
other_connections() {
  configuration /etc/ssh/sshd_config | awk '
    BEGIN { depth = 1 }
    $1 == "enter" { depth++; who[depth] = who[depth - 1]; varies[depth] = varies[depth - 1] }
    $1 == "leave" { depth-- }
    $1 == "match" {
      who[depth] = who[depth - 1]; varies[depth] = varies[depth - 1]
      for (at = 2; at < NF && $at !~ /^#/; at += 2)
        if (tolower($at) ~ /^(user|group)$/) who[depth] = who[depth] " " $at " " $(at + 1)
        else if (tolower($at) != "all") varies[depth] = 1
    }
    $1 == "files" && varies[depth] { $1 = ""; print "User *" who[depth] "|" $0 }' |
    while IFS='|' read -r conditions files; do
      printf 'Match %s\\nAuthorizedKeysFile %s\\n' "$conditions" "$files" | settings -f /dev/stdin | sed -n 's/^authorizedkeysfile /may /p'
    done
}`

// A file without the user's name may serve other users too, so a new key never goes there.
const EXPAND = `
expand() {
  user=$user uid=$uid home=\${home%/} awk '
    function path_of(pattern,   path, token) {
      while (match(pattern, /%./)) {
        token = substr(pattern, RSTART + 1, 1)
        path = path substr(pattern, 1, RSTART - 1) (token == "h" ? home : token == "u" ? user : token == "U" ? ENVIRON["uid"] : token)
        pattern = substr(pattern, RSTART + 2)
      }
      path = path pattern
      sub(/^\\.\\//, "", path)
      return path ~ /^\\// ? path : home "/" path
    }
    function is_personal(pattern, path) {
      return pattern ~ /^[^\\/]|%[uUh]/ || (home != "" && index(path, home "/") == 1) ||
        index(path "/", "/" user "/") || index(path, "/" user ".") || index(path, "/" user "_")
    }
    BEGIN { home = ENVIRON["home"]; user = ENVIRON["user"] }
    $1 == "authorizedkeyscommand" && $2 != "none" { print "command " $2 }
    $1 == "strictmodes" && $2 == "yes" { print "strict yes" }
    $1 == "authorizedkeysfile" || $1 == "may" {
      for (at = 2; at <= NF; at++) {
        path = path_of($at)
        if ($at == "none" || path in use) continue
        paths[++count] = path
        use[path] = $1 != "may" && is_personal($at, path) ? "read" : "other"
        if (use[path] == "read" && $at !~ /[*?[]/ && (target == "" || path == home "/.ssh/authorized_keys")) target = path
      }
    }
    END {
      if (target != "") print "target " target
      for (at = 1; at <= count; at++) if (paths[at] != target) print use[paths[at]] " " paths[at]
    }'
}`

// A shared file, or a home that another account has now, holds the keys of other users.
// `stand_in PATH` prints the uid that works there in place of the removed user: the first owner other than root, or nobody.
const LEFT_BEHIND = `
former_home() { cat "${FORMER_HOMES}/$user" 2>/dev/null || echo "/home/$user"; }
left_behind() {
  heirs=$(cut -d : -f 6 /etc/passwd | grep -cxF -e "\${home%/}" -e "\${home%/}/") || :
  while read -r use path; do
    case $use:$path in
      *:"\${home%/}"/*) [ "$heirs" = 0 ] || continue ;;
      target:* | read:*) ;;
      *) continue ;;
    esac
    printf '%s %s\\n' "$use" "$path"
  done
}
stand_in() (
  at= rest=\${1#/}/
  while [ -n "$rest" ]; do
    at=$at/\${rest%%/*} rest=\${rest#*/}
    owner=$(stat -c %u -- "$at" 2>/dev/null) || break
    [ "$owner" = 0 ] || { echo "$owner"; exit; }
  done
  echo 65534
)`

const DEFAULTS = '.ssh/authorized_keys .ssh/authorized_keys2'

/**
 * `find_key_files USER` sets `user`, `uid`, `home` and `key_files`. It exits if sshd rejects its configuration. For a user who
 * does not exist, `uid` is '' and the files are those that the account left. `key_files` has a line for each of these:
 *
 * - `target PATH`: the file for a new key.
 * - `read PATH`: a further file of this user that sshd reads.
 * - `other PATH`: a file that is shared, that sshd reads for some connections, or that it would read by default.
 * - `command PATH`: sshd also asks this program for keys.
 * - `strict yes`: sshd ignores files that others can change.
 */
export const KEY_FILES = `${SETTINGS}${OTHER_CONNECTIONS}${EXPAND}${LEFT_BEHIND}
find_key_files() {
  user=$1
  entry=$(getent passwd -- "$user") || { [ $? = 2 ] || exit 1; entry=$user:x::::$(former_home):; }
  uid=\${entry#*:*:} home=\${entry#*:*:*:*:*:}
  uid=\${uid%%:*} home=\${home%%:*}
  answer='authorizedkeysfile ${DEFAULTS}'
  if [ -x /usr/sbin/sshd ]; then
    answer=$(SSHD_OPTS=; [ ! -f /etc/default/ssh ] || . /etc/default/ssh; eval "settings $SSHD_OPTS" && other_connections) ||
      { echo 'sshd -T fails, so the files with its keys are unknown' >&2; exit 1; }
  fi
  answer=$(printf '%s\\n' "$answer" 'may ${DEFAULTS}' | expand) || exit 1
  # OpenSSH 10 accepts wildcards
  key_files=$(printf '%s\\n' "$answer" | while read -r use pattern; do
    (IFS=; for path in $pattern; do printf '%s %s\\n' "$use" "$path"; done)
  done)
  [ -n "$uid" ] || key_files=$(printf '%s\\n' "$key_files" | left_behind)
}`
