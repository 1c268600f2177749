/** The scripts of `git`. They run in bash as the owner, and their lists have names that end with a NUL byte. */
import { asUser, STRICT } from '../../remote/as-user.ts'
import { FLUSH } from '../../remote/flush.ts'
import { heredoc, quote } from '../../remote/shell.ts'
import { localFileFunctions } from './git-local-files.ts'
import { PROTECT_MARKED, RESTORE_MARKS } from './git-marks.ts'
import { FETCH_SUBMODULES } from './git-submodules.ts'
import { decodeNames, printNames } from './names.ts'
import { EXCEPT, noOtherAt, type Owned, REFUSE_UNLISTED, WRITABLE } from './staging.ts'

export type GitWant = Owned &
  Readonly<{
    path: string
    /** Without the user name of an HTTP URL. */
    repo: string
    /** That user name, which is often a token, and the start of the URLs that get it. */
    login?: Readonly<{ name: string; origin: string }>
    ref: string
    ssh: string
    force: boolean
  }>

export type GitHave = Readonly<{
  target: string
  /** '' without a checkout, as is `origin`. */
  head: string
  origin: string
  /** True: a submodule is missing, or the last checkout was interrupted. */
  isIncomplete: boolean
  /** The reason why the repository could not confirm the tag that is checked out, or ''. */
  unconfirmed: string
  /** The checked-out commit if it exists only on the host, or ''. */
  localCommit: string
  /** Changed files, and untracked or ignored ones where `target` has a file. */
  localFiles: readonly string[]
}>

// The last commit that Caravan checked out, and one that it has begun to. Any other that no branch or tag has was made
// on the host.
const OURS = 'refs/caravan/checkout'
const BEGUN = 'refs/caravan/begun'

/** The most servers and submodules that can ask for the login in one call of git. */
const LOGINS = 64

// The helper reads one line from a descriptor, so that the name is in no argument, variable or file. Source: gitcredentials(7)
const withLogin = ({ login }: GitWant): string => {
  if (login === undefined) return 'git "$@"'
  const helper = `!give() { [ "$1" != get ] || { read -r name <&7 && printf 'username=%s\\npassword=\\n' "$name"; }; }; give`
  const lines = Array.from({ length: LOGINS }, () => login.name).join('\n')
  return `git -c ${quote(`credential.${login.origin}.helper=${helper}`)} "$@" 7${heredoc(lines)}`
}

const functions = (want: GitWant): string => `
command -v git >/dev/null || { echo 'git is not installed' >&2; exit 127; }
export GIT_TERMINAL_PROMPT=0 GIT_OPTIONAL_LOCKS=0 GIT_SSH_COMMAND=${quote(want.ssh)}
repo=${quote(want.repo)} ref=${quote(want.ref)} limit=
commit_of() { git rev-parse -q --verify "$1^{commit}" || [ $? = 1 ]; }
ask() {
  $limit ${withLogin(want)}
}
# git's first complaint has the cause, and the last line is shown
remote() {
  { said=$(ask "$@" 2>&1 >&3); } 3>&1 && return
  said=\${said:-no response}
  printf '%s\\n' "$said" "$repo: \${said%%$'\\n'*}" >&2
  exit 1
}
wanted() {
  ${/^[0-9a-f]{40}([0-9a-f]{24})?$/.test(want.ref) ? 'echo "$ref"; return' : ''}
  all=$(remote ls-remote -- "$repo" "$ref" "$ref^{}") || exit
  for name in "refs/tags/$ref^{}" "refs/tags/$ref" "refs/heads/$ref" "$ref^{}" "$ref"; do
    awk -v name="$name" '$2 == name { print $1; found = 1 } END { exit !found }' <<<"$all" && return
  done
  echo "$repo has no branch or tag $ref" >&2; exit 1
}
local_commit() {
  [ -n "$head" ] || return 0
  containing=$(git for-each-ref --count 1 --contains HEAD refs/remotes refs/tags refs/caravan)
  [ -n "$containing" ] || git log -1 --format=%h
}
${localFileFunctions(BEGUN)}`

const NOT_EMPTY = `[ -z "$(ls -A)" ] || { echo 'the directory has files, and is not a checkout' >&2; exit 1; }`

const IS_CHECKOUT = `git rev-parse --git-dir >/dev/null || {
  [ -O . ] && [ -O .git ] || echo "the checkout belongs to $(stat -c %U .git): declare that user as its owner" >&2
  exit 1
}`

// A submodule with `update = none` is missing on purpose. Source: gitmodules(5)
const FIND_INCOMPLETE = `
incomplete=$(commit_of ${BEGUN})
if [ -e .gitmodules ] && [[ $'\\n'$(git submodule status --recursive) = *$'\\n-'* ]]; then
  [ "$(commit_of ${OURS})" = "$head" ] &&
    git grep --recurse-submodules -qE '^\\s*update\\s*=\\s*none' -- .gitmodules '*/.gitmodules' || incomplete=yes
fi`

/** Seconds for which the repository is asked about a tag that is checked out. */
const TAG_TIMEOUT = 10

export const probeGit = (path: string, want: GitWant): string =>
  asUser(
    want.owner,
    `${functions(want)}
head= origin= tag= incomplete= unconfirmed=
${noOtherAt(path)}
if [ -e ${quote(path)} ]; then cd -- ${quote(path)}; [ -e .git ] || { ${NOT_EMPTY}; ${WRITABLE}; }; fi
if [ -e ${quote(`${path}/.git`)} ]; then
  ${IS_CHECKOUT}
  head=$(commit_of HEAD) origin=$(git config remote.origin.url || :)
  [ "$origin" != "$repo" ] || tag=$(commit_of "refs/tags/\${ref#refs/tags/}")
fi
if [ -z "$tag" ] || [ "$tag" != "$head" ]; then target=$(wanted)
elif ! target=$(limit='timeout ${TAG_TIMEOUT}' wanted 2>&1); then unconfirmed=\${target##*$'\\n'} target=$tag
fi
[ -z "$head" ] || { ${FIND_INCOMPLETE}
}
commit=$(local_commit)
printf '%s\\n' "$target" "$head" "$origin" "$incomplete" "$unconfirmed" "$commit"
[ ! -e ${quote(`${path}/.git`)} ] || local_files "$target" | sort -zu | base64 -w 0`,
    STRICT.type,
  )

export const parseGit = (output: string): GitHave => {
  const [target = '', head = '', origin = '', incomplete, unconfirmed = '', localCommit = '', files = ''] =
    output.split('\n')
  return {
    target,
    head,
    origin: origin.replace(/(?<=^https?:\/\/)[^/]*@|(?<=\/\/)[^/]*:[^/]*@/i, '…@'),
    isIncomplete: Boolean(incomplete),
    unconfirmed,
    localCommit,
    localFiles: decodeNames(files),
  }
}

// git would ask the submodules' old URLs
const FETCH = 'fetch -q --no-recurse-submodules'

/** Only the local changes that the plan listed are discarded. `have` is undefined if the plan could not look. */
export const checkout = (want: GitWant, have: GitHave | undefined): string => {
  const listed = want.force ? have : undefined
  return `${functions(want)}
${EXCEPT}
${REFUSE_UNLISTED}
listed() ${printNames(listed?.localFiles ?? [])}
# an empty object or index that a power cut leaves would break the repository. Source: git-config(1), core.fsync
git() { command git -c core.fsync=all "$@"; }
[ -e .git ] || { ${NOT_EMPTY}; git init -q; ${FLUSH}; }
target=${have === undefined ? '$(wanted)' : quote(have.target)}
former=$(git config remote.origin.url || :)
git config remote.origin.url "$repo"
git config --replace-all remote.origin.fetch '+refs/heads/*:refs/remotes/origin/*'
head=$(commit_of HEAD)
if [ "$head" = "$target" ]; then
  ${FIND_INCOMPLETE}
  if [ -z "$incomplete" ]; then
    ask ${FETCH} --force --tags origin 2>/dev/null || :
    ${FETCH_SUBMODULES}
    exit 0
  fi
fi
commit=$(local_commit)
[ -z "$commit" ] || [ "$head" = "$target" ] || [ "$commit" = ${quote(listed?.localCommit ?? '')} ] ||
  die "the plan could not list the local commit $commit, so it was not discarded"
remote ${FETCH} --force --tags origin
git cat-file -e "$target^{commit}" 2>/dev/null || remote ${FETCH} origin "$target"
${FETCH_SUBMODULES}
local_files "$target" | except <(listed) | refuse_unlisted overwritten
git update-ref ${BEGUN} "$target"
${PROTECT_MARKED}
${FLUSH}
[ ! -e .gitmodules ] || git submodule -q foreach --recursive 'git reset -q --hard'
git checkout -q --detach --force "$target" --
[ ! -e .gitmodules ] || remote submodule -q update --force --init --recursive
${RESTORE_MARKS}
${FLUSH}
git update-ref ${OURS} "$target"
git update-ref -d ${BEGUN}`
}
