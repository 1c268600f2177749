import { ProbeError } from '../../errors.ts'
import { unexpectedOutput } from '../common/observe.ts'

/** Why apt would not install a package: a pin in its preferences, a hold on another package, or lack of space. */
export type Blocked = Readonly<{ by: 'pin' | 'hold' | 'space'; detail: string }>

const HINTS = {
  pin: 'remove or change that rule, then run apt-get update; apt-cache policy NAME shows what it does',
  hold: 'apt-mark unhold NAME on the host',
  space:
    'free space on the host (apt-get clean; docker image prune; journalctl --vacuum-size=100M), or enlarge its disk',
} as const

/**
 * Prints `blocked|NAME|CAUSE|DETAIL` for each missing package that apt would refuse to install. apt takes no lock and
 * writes nothing. A failure counts only if it disappears without pins or holds, because newer lists may fix any other
 * failure. `$found` holds the host's packages.
 * Source: apt-get(8), apt_preferences(5), apt-mark(8)
 */
export const findBlocked = (wanted: readonly Readonly<{ name: string; version: string | undefined }>[]): string =>
  wanted.length === 0
    ? ''
    : `
missing= present=
for line in $found; do
  case $line in *'|installed|ok') present="$present \${line%%|*}" ;; esac
done
for one in ${wanted.map(({ name, version }) => (version === undefined ? name : `${name}=${version}`)).join(' ')}; do
  case "$present " in *" \${one%%=*} "*) ;; *) missing="$missing $one" ;; esac
done
# as nobody, since apt touches its directories even where it only answers
try() {
  said=$(LC_ALL=C timeout 60 setpriv --reuid 65534 --regid 65534 --clear-groups apt-get --assume-no -o Debug::NoLocking=1 -o APT::Cmd::Pattern-Only=true \\
    --allow-change-held-packages --allow-downgrades "$@" </dev/null 2>&1) && return 0 || code=$?
  # 1: it would be installed; 124: this takes too long here, and apply will report it
  [ $code != 124 ] || missing=
  [ $code = 1 ]
}
no_pins='-o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null'
if [ -n "$missing" ] && command -v apt-get >/dev/null; then
  if try install $missing; then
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
        split(names, all, " "); sub(/=.*/, "", all[1])
        printf "blocked|%s|space|%d MB are needed, and %d MB are left\\n", all[1], need / 1000, left / 1000
      }'
  else
    for one in $missing; do
      name=\${one%%=*}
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
  const why = {
    pin: `apt's preferences forbid it or a package that it needs: ${detail}`,
    hold: `it needs another version of a package that is held: ${detail}`,
    space: `the disk is too small for it: ${detail}`,
  }[by]
  throw new ProbeError(why, { hint: HINTS[by] })
}
