import { ProbeError } from '../../errors.ts'
import { quote, words } from '../../remote/shell.ts'
import { unexpectedOutput } from '../common/observe.ts'

/** Why apt would not install a package: a pin in its preferences, a hold on another package, or lack of space. */
export type Blocked = Readonly<{ by: 'pin' | 'hold' | 'space'; detail: string }>

const REASONS = {
  pin: "apt's preferences forbid it or a package that it needs",
  hold: 'it needs another version of a package that is held',
  space: 'the disk is too small for it',
} as const

const HINTS = {
  pin: 'remove or change that rule, then run apt-get update; apt-cache policy NAME shows what it does',
  hold: 'apt-mark unhold NAME on the host',
  space:
    'free space on the host (apt-get clean; docker image prune; journalctl --vacuum-size=100M), or enlarge its disk',
} as const

/** The name in `NAME=VERSION` or `NAME/RELEASE`. */
export const packageIn = (request: string): string => request.replace(/[=/].*/, '')

/**
 * Prints `blocked|NAME|CAUSE|DETAIL` for each missing package that apt would refuse to install. apt takes no lock and
 * writes nothing. A failure counts only if it disappears without pins or holds, because newer lists may fix any other
 * failure. `$found` holds the host's packages. `wanted`: `NAME`, `NAME=VERSION` or `NAME/RELEASE`.
 * It also prints `unknown|NAME|` for a name that the lists lack, and `virtual|NAME|PROVIDER`.
 * Source: apt-get(8), apt_preferences(5), apt-mark(8)
 */
export const findBlocked = (wanted: readonly string[]): string =>
  wanted.length === 0
    ? ''
    : `
missing= present=
for line in $found; do
  case $line in *'|installed|ok') present="$present \${line%%|*}" ;; esac
done
for one in ${words(wanted)}; do
  case "$present " in *" \${one%%[=/]*} "*) ;; *) missing="$missing $one" ;; esac
done
# as nobody, since apt touches its directories even where it only answers. It does not ask about a package without
# dependencies, so --print-uris stops it
try() {
  said=$(LC_ALL=C timeout 60 setpriv --reuid 65534 --regid 65534 --clear-groups apt-get --assume-no --print-uris -o quiet=0 -o quiet::NoProgress=true -o Debug::NoLocking=1 -o APT::Cmd::Pattern-Only=true \\
    --allow-change-held-packages --allow-downgrades "$@" </dev/null 2>&1) && return 0 || code=$?
  # 1: it would be installed; 124: this takes too long here, and apply will report it
  [ $code != 124 ] || missing=
  [ $code = 1 ]
}
no_pins='-o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null'
if [ -n "$missing" ] && command -v apt-get >/dev/null; then
  if try install $missing; then
    printf '%s\\n' "$said" | sed -n "s/^Note, selecting '\\(.*\\)' instead of '\\(.*\\)'$/virtual|\\2|\\1/p"
    printf '%s\\n' "$said" | awk -v room="$(df -k --output=avail,target /var/cache /usr | sed 1d | tr '\\n' ' ')" -v names="$missing" '
      function kb(after) {
        match($0, after); $0 = substr($0, RLENGTH + 1); size = $1
        sub(/.*\\//, "", size); gsub(/,/, "", size)
        return size * ($2 == "TB" ? 1000000000 : $2 == "GB" ? 1000000 : $2 == "MB" ? 1000 : $2 == "kB" ? 1 : 0.001)
      }
      /^Need to get / { archives = kb("^Need to get ") }
      /^After this operation, .* will be used/ { files = kb("^After this operation, ") }
      END {
        split(room, free, " ")
        if (free[2] == free[4]) { files += archives; archives = 0 }
        need = files > free[3] ? files : archives; left = files > free[3] ? free[3] : free[1]
        if (need <= left) exit
        split(names, all, " "); sub(/[=\\/].*/, "", all[1])
        printf "blocked|%s|space|%d MB are needed, and %d MB are left\\n", all[1], need / 1000, left / 1000
      }'
  else
    unknown=$(printf '%s\\n' "$said" | sed -n 's/^E: Unable to locate package //p' | paste -sd ' ')
    lists=$(find /var/lib/apt/lists -maxdepth 1 -name '*_Packages*' -printf listed -quit 2>/dev/null) || :
    for one in $missing; do
      name=\${one%%[=/]*}
      case " $unknown " in *" $name "*) echo "unknown|$name|$lists"; continue ;; esac
      if try install "$one"; then continue; fi
      case $said in *'Unable to locate package'*) continue ;; esac
      if try $no_pins install "$one"; then
        files=$(grep -lsE '^Package:' /etc/apt/preferences /etc/apt/preferences.d/* | paste -sd ' ')
        echo "blocked|$name|pin|$files"
      elif try $no_pins --ignore-hold install "$one"; then
        echo "blocked|$name|hold|$(apt-mark showhold | paste -sd ' ')"
      fi
    done
  fi
fi`

export const parseBlocked = (line: string): readonly [name: string, blocked: Blocked] | undefined => {
  if (!line.startsWith('blocked|')) return undefined
  const [, name = '', by = '', detail = ''] =
    /^blocked\|([a-z0-9+.:-]+)\|(pin|hold|space)\|([^|]*)$/.exec(line) ?? unexpectedOutput('package', line)
  return [name, { by: by as Blocked['by'], detail }]
}

export const refuseBlocked = ({ by, detail }: Blocked): never => {
  throw new ProbeError(`${REASONS[by]}: ${detail}`, { hint: HINTS[by] })
}

/** Kilobytes of free space above which an apply does not ask apt what it will need. */
const PLENTY = 10_000_000

/**
 * The same check for an apply that has refreshed the lists, because the plan may have had none. It takes a second, so
 * it runs only on a host with pins, holds or little space.
 */
export const failIfBlocked = (installs: readonly string[]): string => `
if grep -qsE '^Package:' /etc/apt/preferences /etc/apt/preferences.d/* || grep -qs '^Status: hold' /var/lib/dpkg/status ||
  df -k --output=avail /var/cache /usr | awk 'NR > 1 && $1 < ${PLENTY} { low = 1 } END { exit !low }'; then
  blocked=$(set +e; found=${findBlocked(installs)}
  ) || :
  printf '%s\\n' "$blocked" | { sed '/^unknown|/d; /^virtual|/d'; echo; } | {
    IFS='|' read -r _ name by detail
    case $by in
${Object.entries(REASONS)
  .map(([by, reason]) => `      ${by}) echo "$name: ${reason}: $detail"; exit 1 ;;`)
  .join('\n')}
    esac
  }
fi`

/**
 * Fails if new package lists lack the package, its version or its release too. They are fetched as nobody, beside the judge's own directory.
 * A repository that does not answer gives no verdict.
 */
export const failIfUnknown = (request: string): string => `
not_found='^E: (Unable to locate package|(Version|Release) .* was not found)'
${
  request === packageIn(request)
    ? ''
    : `said=$(LC_ALL=C timeout 50 setpriv --reuid 65534 --regid 65534 --clear-groups apt-get -s -o APT::Cmd::Pattern-Only=true install ${quote(request)} 2>&1) || :
printf '%s\\n' "$said" | grep -qE "$not_found" || exit 0`
}
room=$CARAVAN_RUN_DIRECTORY.apt
apt() {
  LC_ALL=C TMPDIR=$room timeout 50 setpriv --reuid 65534 --regid 65534 --clear-groups apt-get -o Dir::State::Lists="$room" \\
    -o Dir::Cache="$room" -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o Debug::NoLocking=1 -o APT::Cmd::Pattern-Only=true "$@" 2>&1
}
if mkdir "$room" 2>/dev/null; then
  chown 65534 "$room"
  ! apt -o APT::Update::Error-Mode=any -o Acquire::Languages=none update >/dev/null || : >"$room.fetched"
fi
[ -e "$room.fetched" ] && said=$(apt -s install ${quote(request)} | grep -E "$not_found") || exit 0
case $said in
  *Unable*) echo 'no repository of the host has this package' ;;
  *) echo "no repository of the host has ${request}: apt-cache madison ${packageIn(request)} lists its versions" ;;
esac
exit 1`
