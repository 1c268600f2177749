import { FLUSH } from '../../remote/flush.ts'
import { printBytes, quote } from '../../remote/shell.ts'
import { nameOf, parentOf } from '../common/declared.ts'
import { failWith } from '../common/replace.ts'
import { APT_FUNCTIONS } from './apt.ts'

export type RepositoryFile = Readonly<{ path: string; content: Uint8Array; put: string }>

/** Installs key and source if apt can read them. Otherwise neither stays. Source: apt-get(8), apt.conf(5) */
export const aptUpdate = (keyring: RepositoryFile, sources: RepositoryFile): string => `
${APT_FUNCTIONS}
command -v apt-get >/dev/null || ${failWith('there is no apt-get on this host')}
dir=\${CARAVAN_RUN_DIRECTORY:-/run/caravan}/apt key=${quote(keyring.path)}
rm -rf -- "$dir"
trap 'rm -rf -- "$dir"' EXIT
(umask 022; mkdir -p -- "$dir" ${quote(parentOf(keyring.path))})
candidate=$dir/${quote(nameOf(sources.path))}
{
${printBytes(sources.content)}} >"$candidate"
after_cloud_init
installs=any
fresh=0
! fresh_enough || fresh=1
[ ! -f "$key" ] || cp -p -- "$key" "$dir/key"
(
${keyring.put}
)
# List-Cleanup would delete the lists of all other sources
patient apt -o APT::Update::Error-Mode=any -o APT::Get::List-Cleanup=0 -o Dir::Etc::SourceParts=- \\
  -o Dir::Etc::SourceList="$candidate" update || {
  if [ -f "$dir/key" ]; then mv -f -T -- "$dir/key" "$key"; else rm -f -- "$key"; fi
  ${failWith('apt cannot read this repository, or its signature is not by this key')}
}
# the source tells later runs that apt has read the repository
${FLUSH}
(
${sources.put}
)
# newer than the source: nothing is to be read again; older than a day: all of them are
if [ $fresh = 1 ]; then mark_fresh; else touch -d '2 days ago' /var/lib/apt/lists; fi`
