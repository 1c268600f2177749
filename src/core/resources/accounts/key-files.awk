# Reads the settings of `sshd -T`, and lines `may FILE…` for the files that sshd does not always read. Prints the lines
# of `list_key_files`. The environment has `user`, `uid` and `home`. Source: sshd_config(5), TOKENS
function path_of(pattern,   path, token) {
  while (match(pattern, /%./)) {
    token = substr(pattern, RSTART + 1, 1)
    path = path substr(pattern, 1, RSTART - 1) (token in tokens ? tokens[token] : token)
    pattern = substr(pattern, RSTART + 2)
  }
  path = path pattern
  sub(/^\.\//, "", path)
  return path ~ /^\// ? path : home "/" path
}

# A file without the user's name may serve other users too, so a new key never goes there.
function is_personal(pattern, path) {
  return pattern ~ /^[^\/]|%[uUh]/ || (home != "" && index(path, home "/") == 1) ||
    index(path "/", "/" user "/") || index(path, "/" user ".") || index(path, "/" user "_")
}

BEGIN {
  tokens["h"] = home = ENVIRON["home"]
  tokens["u"] = user = ENVIRON["user"]
  tokens["U"] = ENVIRON["uid"]
}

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
}
