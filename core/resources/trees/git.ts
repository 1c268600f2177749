import { checkOptions } from '../../declare/options.ts'
import { declare, pathIdentity, type Resource, type ResourceType, stamped, Unknown } from '../../declare/resource.ts'
import { ForeignError } from '../../errors.ts'
import { asUser } from '../../remote/as-user.ts'
import { quote, words } from '../../remote/shell.ts'
import { ownDirectory } from '../common/actor.ts'
import { checkPath, declarationError } from '../common/declared.ts'
import { eachProbe } from '../common/each.ts'
import { inside, noOtherAt, type Owned, ownedOf, WRITABLE, writesInto } from './staging.ts'

/** Options of `git`. */
export type GitOptions = Readonly<{
  /** A URL without a password, or a path on the host. */
  repo: string
  /** A branch, a tag or a whole commit id. Each probe asks the repository about a branch. Default: its default branch. */
  ref?: string
  /** The user who owns the checkout and runs git. Default `root`. */
  owner?: string
  /** The path of a private key on the host, which a `file` declares. */
  key?: string
  /** The server's public key, such as `ssh-ed25519 AAAA…`. Default: the owner's known hosts. */
  hostKey?: string
  /** True: discards local changes that stand in the way. The plan lists them. Default: they are an error. */
  force?: boolean
}>

type Want = Owned & Readonly<{ repo: string; ref: string; ssh: string; force: boolean }>
/** `head` and `origin` are '' without a checkout. `local`: changes and commits that exist only on the host. */
type Have = Readonly<{ target: string; head: string; origin: string; local: string }>

// The last commit that Caravan checked out. Any other that no branch or tag has was made on the host.
const OURS = 'refs/caravan/checkout'

const functions = ({ repo, ref, ssh }: Want): string => `
command -v git >/dev/null || { echo 'git is not installed' >&2; exit 127; }
export GIT_TERMINAL_PROMPT=0 GIT_OPTIONAL_LOCKS=0 GIT_SSH_COMMAND=${quote(ssh)}
repo=${quote(repo)} ref=${quote(ref)}
# git's first complaint has the cause, and the last line is shown
remote() {
  { said=$(git "$@" 2>&1 >&3); } 3>&1 && return
  printf '%s\\n' "$said" "$repo: $(printf '%s\\n' "$said" | head -n 1)" >&2
  exit 1
}
wanted() {
  ${/^[0-9a-f]{40}([0-9a-f]{24})?$/.test(ref) ? 'echo "$ref"; return' : ''}
  all=$(remote ls-remote -- "$repo" "$ref" "$ref^{}") || exit
  for name in "refs/tags/$ref^{}" "refs/tags/$ref" "refs/heads/$ref" "$ref"; do
    printf '%s\\n' "$all" | awk -v name="$name" '$2 == name { print $1; found = 1 } END { exit !found }' && return
  done
  echo "$repo has no branch or tag $ref" >&2; exit 1
}
local_changes() {
  git rev-parse -q --verify HEAD >/dev/null || return 0
  git status --porcelain -uno | cut -c 4- | head -n 20
  [ -n "$(git for-each-ref --count 1 --contains HEAD refs/remotes refs/tags ${OURS})" ] || git log -1 --format='commit %h'
}`

const NOT_EMPTY = `[ -z "$(ls -A)" ] || { echo 'the directory has files, and is not a checkout' >&2; exit 1; }`

// A tag that is checked out needs no network.
const probe = (id: string, want: Want): string =>
  asUser(
    want.owner,
    `set -e${functions(want)}
head= origin= tag=
${noOtherAt(id)}
if [ -e ${quote(id)} ]; then cd -- ${quote(id)}; [ -e .git ] || { ${NOT_EMPTY}; ${WRITABLE}; }; fi
if [ -e ${quote(`${id}/.git`)} ]; then
  git rev-parse --git-dir >/dev/null
  head=$(git rev-parse -q --verify HEAD || :) origin=$(git config remote.origin.url || :)
  [ "$origin" != "$repo" ] || tag=$(git rev-parse -q --verify "refs/tags/$ref^{commit}" || :)
fi
if [ -n "$tag" ] && [ "$tag" = "$head" ]; then echo "$tag"; else wanted; fi
printf '%s\\n' "$head" "$origin"
[ -z "$head" ] || local_changes`,
  )

// Only the changes that the plan listed are discarded.
const checkout = (want: Want, have: Have | undefined): string => `${functions(want)}
[ -e .git ] || { ${NOT_EMPTY}; git init -q; }
commit=${have === undefined ? '$(wanted)' : quote(have.target)}
git config remote.origin.url "$repo"
git config --replace-all remote.origin.fetch '+refs/heads/*:refs/remotes/origin/*'
[ "$(git rev-parse -q --verify HEAD || :)" != "$commit" ] || [ -z "$(git rev-parse -q --verify ${OURS} || :)" ] || isThere=1
changes=$(local_changes | paste -sd ' ')
if [ -n "\${isThere-}" ]; then git fetch -q --force --tags origin 2>/dev/null || :; exit 0; fi
[ -z "$changes" ] || [ "$changes" = ${quote(want.force ? (have?.local ?? '') : '')} ] || die "local changes would be lost: $changes"
remote fetch -q --force --tags origin
git cat-file -e "$commit^{commit}" 2>/dev/null || remote fetch -q origin "$commit"
git checkout -q --detach \${changes:+--force} "$commit" --
[ ! -e .gitmodules ] || remote submodule -q update --init --recursive
git update-ref ${OURS} "$commit"`

export const gitType: ResourceType<Want, Have> = {
  name: 'git',
  ...eachProbe<Want, Have>('git', probe, (output) => {
    const [target = '', head = '', origin = '', ...local] = output.split('\n')
    return { target, head, origin: origin.replace(/\/\/[^/]*:[^/]*@/, '//…@'), local: local.join(' ').trim() }
  }),
  diff: ({ repo, ref, force }, { target, head, origin, local }) => {
    const to = ref === target ? ref.slice(0, 12) : `${ref} (${target.slice(0, 12)})`
    if (head === '') return [{ property: 'state', from: 'absent', to }]
    const moved = origin === repo ? [] : [{ property: 'repo', from: origin, to: repo }]
    if (head === target) return moved
    if (local !== '' && !force)
      throw new ForeignError(`local changes would be lost: ${local}`, {
        hint: 'commit and push them, or set force: true',
      })
    const lost = local === '' ? [] : [{ property: 'local changes', from: local, to: 'discarded' }]
    return [...moved, { property: 'commit', from: head.slice(0, 12), to }, ...lost]
  },
  apply: ({ id, want, have }) =>
    `${ownDirectory(id, want.owner)}\n${inside(id, want, checkout(want, Unknown.is(have) ? undefined : have))}`,
  owners: {
    identity: pathIdentity,
    foreign: (_, { target, head, local }) =>
      head === target && local !== '' ? [{ property: 'local changes', from: '(none)', to: local }] : [],
  },
  paths: { writes: writesInto },
  restarts: { nonDisruptive: () => true, inputs: stamped },
}

/** A checkout of a repository, with its submodules. @throws DeclarationError */
export const git = (path: string, options: GitOptions): Resource<Want> => {
  const resource = `git ${path}`
  checkOptions(resource, options, {
    repo: 'text!',
    ref: 'text',
    owner: 'text',
    key: 'text',
    hostKey: 'text',
    force: 'flag',
  })
  const { repo, ref = 'HEAD', key, hostKey, force = false } = options
  checkPath('git', path)
  if (!/^[^-\s\0][^\n\0]*$/.test(repo)) throw declarationError(resource, `${JSON.stringify(repo)} is not a repository`)
  if (/^\w+:\/\/[^/]*:[^/]*@/.test(repo))
    throw declarationError(resource, 'its URL holds a password, which other users of the host could see', 'use a key')
  // Source: git-check-ref-format(1)
  if (!/^[^-\s~^:?*[\\\0][^\s~^:?*[\\\0]*$/.test(ref))
    throw declarationError(resource, `${JSON.stringify(ref)} is not a branch, a tag or a commit`)
  if (hostKey !== undefined && !/^[\w@.-]+ [A-Za-z0-9+/]+=*$/.test(hostKey))
    throw declarationError(resource, 'hostKey must be a type and a key, such as "ssh-ed25519 AAAA…"')
  // Source: ssh_config(5)
  const settings = [
    ...[
      'BatchMode=yes',
      'StrictHostKeyChecking=yes',
      'UpdateHostKeys=no',
      'ConnectTimeout=20',
      'ServerAliveInterval=30',
    ],
    ...(hostKey === undefined ? [] : [`KnownHostsCommand=/bin/echo %H ${hostKey}`, 'UserKnownHostsFile=none']),
  ].flatMap((one) => ['-o', one])
  const identity = key === undefined ? [] : ['-o', 'IdentitiesOnly=yes', '-i', checkPath(resource, key)]
  return declare(gitType, path, {
    ...ownedOf(resource, options),
    repo,
    ref,
    force,
    ssh: words(['ssh', ...settings, ...identity]),
  })
}
