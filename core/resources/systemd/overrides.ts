import { words } from '../../remote/shell.ts'
import { unexpectedOutput } from '../common/observe.ts'

/** A file of somebody else's that says how a unit runs, or one that the unit cannot run without, such as its socket. */
export type Override = Readonly<{
  path: string
  /** As it goes on after the path: `sets User`. */
  does: string
  /** Whether it changes what roles rely on, such as the command line. Else it is a limit, a proxy or the like. */
  matters: boolean
}>

// Which program runs, as whom, if at all, where it listens, and how it says that it is ready. KillMode is what spares
// Docker's containers.
const MATTERS =
  /^(Exec(Start|Reload|Stop|Condition)|Type|NotifyAccess|User|Group|DynamicUser|WorkingDirectory|RootDirectory|RootImage|KillMode|Service|(Listen|Socket|Condition|Assert)\w+)$/

export const MASKS = 'is masked'

/**
 * Prints what people put over units: drop-ins, with the names of their settings (values may be secret), whole units in
 * place of a package's, and masks. Read from the disk, since systemd may not have loaded it yet; `$shown` is what it says.
 * Source: systemd.unit(5), "Unit File Load Path".
 */
export const probeOverrides = (units: readonly string[]): string => `
set --
for file in $(printf '%s\\n' "$shown" | sed -n 's/^DropInPaths=//p'); do
  if [ -f "$file" ]; then set -- "$@" "$file"; fi
done
for unit in ${words(units)} $(printf '%s\\n' "$shown" | sed -n -E 's/^(TriggeredBy|Requires)=//p'); do
  for file in "/etc/systemd/system/$unit" "/run/systemd/system/$unit"; do
    if [ "$file" -ef /dev/null ]; then printf 'mask\\t%s\\t-\\n' "$file"
    elif [ -f "$file" ] && [ ! -L "$file" ] && [ -f "/lib/systemd/system/$unit" ]; then printf 'unit\\t%s\\t-\\n' "$file"; fi
    for file in "$file.d"/*.conf; do
      if [ -f "$file" ]; then set -- "$@" "$file"; fi
    done
  done
done
[ $# -eq 0 ] || timeout 10 awk '
  FNR == 1 { goes_on = 0 }
  { sub(/^[ \\t]+/, "") }
  /^[#;]/ { next }
  !goes_on && /^[A-Za-z0-9]+[ \\t]*=/ { key = $0; sub(/[ \\t]*=.*/, "", key); print "sets\\t" FILENAME "\\t" key }
  { goes_on = /\\\\$/ }' "$@" 2>/dev/null || :`

/** What the fragment printed, of all units. @throws ProbeError */
export const parseOverrides = (output: string): readonly Override[] => {
  const settings = new Map<string, Set<string>>()
  const found: Override[] = []
  for (const line of output.split('\n').filter((one) => one !== '')) {
    const [, kind, path = '', key = ''] =
      /^(mask|unit|sets)\t([^\t]+)\t([\w-]+)$/.exec(line) ?? unexpectedOutput('service', line)
    if (kind === 'mask') found.push({ path, does: MASKS, matters: true })
    else if (kind === 'unit') found.push({ path, does: 'replaces the unit of its package', matters: true })
    else settings.set(path, (settings.get(path) ?? new Set()).add(key))
  }
  const dropIns = [...settings].map(([path, keys]) => ({
    path,
    does: `sets ${[...keys].join(', ')}`,
    matters: [...keys].some((key) => MATTERS.test(key)),
  }))
  return [...found, ...dropIns]
}

/** What systemd says of the surroundings of a unit. */
export type Neighbours = Readonly<{
  /** Paths of its drop-ins. */
  dropIns: readonly string[]
  /** Units that start it, and units without which it does not start. */
  needs: readonly string[]
}>

/** Those of one unit and of what it needs. Not among them are what packages bring, and what roles declare (`ours`). */
export const overridesOf = (
  all: readonly Override[],
  id: string,
  { dropIns, needs }: Neighbours,
  ours: readonly string[],
): readonly Override[] => {
  const units = [id, ...needs].flatMap((unit) => [unit, `${unit}.d`])
  return all.filter(
    ({ path, does }) =>
      /^\/(etc|run)\//.test(path) &&
      !ours.includes(path) &&
      // its own mask is a matter of `enabled`
      !(does === MASKS && path.split('/')[4] === id) &&
      (dropIns.includes(path) || units.includes(path.split('/')[4] ?? '')),
  )
}

/** Prints the drop-ins of a unit that failed: a reason that its journal never names. */
export const printDropIns = (unit: string): string =>
  `timeout 10 systemctl show -p DropInPaths --value -- ${unit} | sed -n 's/^./its drop-ins: &/p'`
