/**
 * Points the submodules at the URLs that `$target` gives them, and fetches their commits. Those show which untracked
 * files are in the way. A URL that was set on the host stays, until .gitmodules changes or that URL lacks a commit.
 * `$former` is the URL of the repository before this run. Source: git-submodule(1), "add" and "sync"
 */
export const FETCH_SUBMODULES = `
# $1 is the commit with .gitmodules, and $2 the base of a relative URL
declared_url() {
  url=$(git config --blob "$1:.gitmodules" "\${key%.path}.url" 2>/dev/null) || return 0
  base=\${2%/} separator=/
  case $url in ./* | ../*) ;; *) printf '%s\\n' "$url"; return ;; esac
  while :; do
    case $url in
      ./*) ;;
      ../*) case $base in */*) base=\${base%/*} ;; *) base=\${base%:*} separator=: ;; esac ;;
      *) break ;;
    esac
    url=\${url#*/}
  done
  printf '%s\\n' "$base$separator\${url%/}"
}
has_commit() { git cat-file -e "$1^{commit}" 2>/dev/null; }
fetch_commit() {
  has_commit "$1" || (remote fetch -q --no-recurse-submodules origin) || return
  has_commit "$1" || (remote fetch -q --no-recurse-submodules origin "$1")
}
# as in git, a URL of .gitmodules may not use every protocol. Source: git-config(1), protocol.allow
fetch_from_declared() {
  git config -- remote.origin.url "$declared"
  GIT_PROTOCOL_FROM_USER=0 fetch_commit "$1"
}
fetch_submodule() {
  declared=$(declared_url "$parent" "$(git config remote.origin.url)") moved=
  if [ -n "$declared" ] && [ "$declared" != "$(declared_url HEAD "$former")" ]; then
    moved=yes name=\${key#submodule.}
    ! git config "\${key%.path}.url" >/dev/null || git config -- "\${key%.path}.url" "$declared"
    # a submodule that an earlier commit removed still has its repository
    kept=$(git rev-parse --git-path modules)/\${name%.path}/config
    is_cloned "$2" || [ ! -f "$kept" ] || [[ /$name = */../* ]] || git config -f "$kept" -- remote.origin.url "$declared"
  fi
  is_cloned "$2" || return 0
  enter "$2"
  former=$(git config remote.origin.url || :)
  if [ -n "$moved" ]; then fetch_from_declared "$1"
  elif [ -z "$declared" ] || [ "$declared" = "$former" ]; then fetch_commit "$1"
  else fetch_commit "$1" || fetch_from_declared "$1" || { git config -- remote.origin.url "$former"; exit 1; }
  fi
  each_submodule "$1" fetch_submodule
}
each_submodule "$target" fetch_submodule`
