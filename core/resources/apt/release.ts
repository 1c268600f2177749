/**
 * Prints `behind|NAME|` if a package should move to a release such as `bookworm-backports`. dpkg does not record where
 * a package came from. So a version counts as that release's if it is as new as the release's, or newer than all others.
 * apt runs as nobody, because it would write its cache. Source: apt-cache(8), show and madison; dpkg(1), --compare-versions
 */
export const probeRelease = (name: string, release: string): string => `
(
  ask() { LC_ALL=C timeout 60 setpriv --reuid 65534 --regid 65534 --clear-groups apt-cache -o APT::Cmd::Pattern-Only=true "$@" 2>/dev/null; }
  version=$(dpkg-query -W -f='\${Version}' ${name} 2>/dev/null) && [ -n "$version" ] || exit 0
  offered=$(ask show --no-all-versions ${name}/${release} | sed -n 's/^Version: //p')
  [ -z "$offered" ] || dpkg --compare-versions "$version" lt "$offered" || exit 0
  listed=$(ask madison ${name} | grep ' Packages$') || { echo 'behind|${name}|'; exit 0; }
  for other in $(printf '%s\\n' "$listed" | awk -F ' *[|] *' -v offered="$offered" '
    { version[NR] = $2; list[NR] = $3; if ($2 "" == offered "") of_release[$3] = 1 }
    END { for (at = 1; at <= NR; at++) if (!(list[at] in of_release)) print version[at] }'); do
    dpkg --compare-versions "$version" gt "$other" || { echo 'behind|${name}|'; exit 0; }
  done
)`
