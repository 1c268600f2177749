/** Finds the files that a checkout destroys, also in submodules. */
import { quote } from '../../remote/shell.ts'
import { MARKED } from './git-marks.ts'

/** Prints the first part of each name that is not a directory, or the whole name. */
const BLOCKING = `for name do
  part= rest=$name/
  while [ -n "$rest" ]; do
    part=\${part:+$part/}\${rest%%/*} rest=\${rest#*/}
    [ -d "$part" ] && [ ! -L "$part" ] || break
  done
  if [ -e "$part" ] || [ -L "$part" ]; then printf '%s\\0' "$part"; fi
done`

const CHANGED = 'git status --porcelain -z -uno --no-renames --ignore-submodules=all | cut -zc 4-'

// A submodule has no index between its clone and its checkout.
const HAS_INDEX = '[ -e "$(git rev-parse --git-path index)" ]'

const CHANGED_IN_SUBMODULE = `${HAS_INDEX} || exit 0
${CHANGED} | xargs -0r sh -c 'for name do printf "%s/%s\\0" "$0" "$name"; done' "$displaypath"
[ -n "$begun" ] || [ "$(git rev-parse HEAD)" = "$sha1" ] || printf '%s\\0' "$displaypath"`

/**
 * Functions of bash that work in any repository of the checkout. `prefix` is that repository's path.
 *
 * - `local_files COMMIT` prints the files that its checkout destroys. Untracked ones are known only after the fetch.
 * - `each_submodule COMMIT FUNCTION` calls the function with the commit and path of each submodule that git updates.
 *   It sets `parent` to the commit, and `key` to the name of the submodule's path in .gitmodules.
 */
export const localFileFunctions = (begunRef: string): string => `${MARKED}
prefix=
prefixed() { while IFS= read -rd '' name; do printf '%s\\0' "$prefix$name"; done; }
enter() { cd -- "./$1"; prefix=$prefix$1/; }
is_cloned() { [ ! -L "$1" ] && [ -e "$1/.git" ]; }
untracked_at() { xargs -0r sh -c ${quote(BLOCKING)} sh | xargs -0r git --literal-pathspecs ls-files -oz -- | prefixed; }
each_submodule() {
  git ls-tree -rdz "$1" | LC_ALL=C sed -zn 's/^160000 commit //p' | while IFS= read -rd '' entry; do
    parent=$1 path=\${entry#*$'\\t'}
    key=$(git config --blob "$1:.gitmodules" --name-only --fixed-value --get-regexp '\\.path$' "$path" 2>/dev/null) || [ $? = 1 ]
    [ -z "$key" ] || [ "$(git config "\${key%.path}.update")" = none ] || ("$2" "\${entry%%$'\\t'*}" "$path") </dev/null
  done
}
# $1 is the commit that is checked out, if any
overwritten() {
  [ -z "$1" ] || ${CHANGED} | prefixed
  fetched=$(commit_of "$2")
  [ -n "$fetched" ] || return 0
  if [ "$1" != "$2" ]; then
    marked_edits "$2" | prefixed
    git diff-tree -r -z --name-only --no-renames --ignore-submodules=all --diff-filter=A "\${1:-$(git hash-object -t tree /dev/null)}" "$2" |
      untracked_at
    [ -z "$1" ] || next=$2 each_submodule "$1" overwritten_in_former
  elif [ ! -e .gitmodules ]; then return 0
  fi
  each_submodule "$2" overwritten_in_submodule
}
overwritten_in_submodule() {
  if is_cloned "$2"; then
    enter "$2"
    current=$(! ${HAS_INDEX} || commit_of HEAD)
    overwritten "$current" "$1"
  elif [ -L "$2" ] || [ ! -d "$2" ]; then printf '%s\\0' "$2" | untracked_at
  fi
}
# the commit $next may have a plain directory or a file in the place of a submodule
overwritten_in_former() {
  is_cloned "$2" || return 0
  entry=$(git --literal-pathspecs ls-tree "$next" -- "$2")
  case $entry in
    04*) git ls-tree -rz --name-only "$next:$2" | (enter "$2"; untracked_at; marked_edits | prefixed) ;;
    1[02]*) enter "$2"; { git ls-files -oz; marked_edits; } | prefixed ;;
  esac
}
# a power cut during a checkout leaves empty files
without_empty() {
  while IFS= read -rd '' name; do [ -f "$name" ] && [ ! -s "$name" ] || printf '%s\\0' "$name"; done
}
local_files() {
  begun=$(commit_of ${begunRef})
  {
    [ ! -e .gitmodules ] || begun=$begun git submodule -q foreach --recursive ${quote(CHANGED_IN_SUBMODULE)}
    overwritten "$head" "$1"
  } | if [ -n "$begun" ]; then without_empty; else cat; fi
}`
