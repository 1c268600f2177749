/**
 * Files that git was told to overlook. `git status` hides their edits, and a forced checkout overwrites them.
 * Source: git-update-index(1), --assume-unchanged and --skip-worktree; git-ls-files(1), -v
 */
import { quote } from '../../remote/shell.ts'

/**
 * Functions of bash. `marked` prints the tag and the name of each such file that exists.
 * `marked_edits [COMMIT]` prints the edited ones that the commit changes, or all edited ones.
 */
export const MARKED = `
marked() {
  git ls-files -vz | LC_ALL=C sed -zn '/^[hsS] /p' | while IFS= read -rd '' entry; do
    [ ! -f "\${entry:2}" ] && [ ! -L "\${entry:2}" ] || printf '%s\\0' "$entry"
  done
}
changed_by() {
  LC_ALL=C sort -zu |
    LC_ALL=C comm -z -12 - <(git diff-index --cached -z --name-only --no-renames --ignore-submodules=all "$1" -- | LC_ALL=C sort -zu)
}
marked_edits() {
  # a sparse checkout sets the marks itself, so none of them protects a file
  marked | cut -zc 3- | if [ -z "\${1-}" ] || [ "$(git config --bool core.sparseCheckout)" = true ]; then cat; else changed_by "$1"; fi |
    while IFS= read -rd '' name; do
      if [ -L "$name" ]; then now=$(readlink -n -- "$name" | git hash-object --stdin); else now=$(git hash-object -- "$name"); fi
      [ "$now" = "$(git rev-parse ":0:$name")" ] || printf '%s\\0' "$name"
    done
}`

const RECORD = 'record=$(git rev-parse --git-path caravan-marks)'

const mark = (option: string): string => ['git update-index -z', `--${option}`, '--stdin'].join(' ')

const restore = (tags: string, option: string): string =>
  `LC_ALL=C sed -zn 's/^[${tags}] //p' "$record" | xargs -0r git --literal-pathspecs ls-files -z -- | ${mark(option)}`

const RESTORE = `${RECORD}
if [ -e "$record" ]; then
  ${restore('h', 'no-skip-worktree')}
  ${restore('hs', 'assume-unchanged')}
  ${restore('sS', 'skip-worktree')}
  rm -- "$record"
fi`

// A forced checkout also rewrites a file whose time is not that of the index, although a filter may hide its edits.
const PROTECT = `${RESTORE}
[ -e "$(git rev-parse --git-path index)" ] || exit 0
git update-index -q --ignore-submodules --unmerged --refresh >/dev/null || :
marked >"$record"
cut -zc 3- "$record" | ${mark('skip-worktree')}`

const everywhere = (script: string): string => `(${script})
[ ! -e .gitmodules ] || git submodule -q foreach --recursive bash -ec ${quote(`${MARKED}\n${script}`)}`

/** Gives each file the marks that it had before `PROTECT_MARKED`, also after an interrupted run. */
export const RESTORE_MARKS = everywhere(RESTORE)

/** Sets the marks so that a forced checkout of `$target` replaces only the marked files that the commit changes. */
export const PROTECT_MARKED = `${everywhere(PROTECT)}
release_marked() {
  ${RECORD}
  [ ! -s "$record" ] || for option in no-assume-unchanged no-skip-worktree; do
    cut -zc 3- "$record" | changed_by "$1" | ${mark('$option')}
  done
  each_submodule "$1" release_in_submodule
}
release_in_submodule() { ! is_cloned "$2" || { enter "$2"; release_marked "$1"; }; }
release_marked "$target"`
