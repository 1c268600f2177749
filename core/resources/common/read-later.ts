/** The name prefix of our drop-ins. */
export const OUR_DROP_IN = '90-caravan'

/**
 * Prints `FILE KEY=VALUE` for each assignment that systemd reads after our drop-ins, and that overrides them.
 * `keys`: extended regular expressions for the keys, with dots. systemd is queried only if a file has such a key.
 * Source: systemd-analyze(1) "cat-config", sysctl.d(5): files are ordered by name, whatever their directory.
 */
export const readLater = (config: 'sysctl.d' | `systemd/${string}.conf`, keys: readonly string[]): string => {
  const drops = config.endsWith('.d') ? config : `${config}.d`
  const files = ['/etc', '/run', '/usr/local/lib', '/usr/lib'].map((root) => `${root}/${drops}/*.conf`).join(' ')
  const key = `(${keys.join('|')})`
  return `
others=$(grep -lsE -D skip -d skip '^[[:blank:]]*-?${key.replaceAll('\\.', '[./]')}[[:blank:]]*=' ${files} |
  while IFS= read -r file; do case \${file##*/} in ${OUR_DROP_IN}*) ;; *) echo yes ;; esac; done)
if [ -n "$others" ]; then
  LC_ALL=C timeout 10 systemd-analyze cat-config ${config} | awk '
    /^# \\/[^ ]*\\.conf$/ { file = substr($0, 3); name = file; sub(/.*\\//, "", name); next }
    /^[[:blank:]]*[^#;[:blank:]].*=/ {
      key = $0; sub(/=.*/, "", key); gsub(/[[:blank:]]/, "", key); sub(/^-/, "", key); gsub("/", ".", key)
      value = $0; sub(/^[^=]*=[[:blank:]]*/, "", value); sub(/[[:blank:]]+$/, "", value)
      if (key ~ /^${key}$/ && file ~ /\\.d\\// && name > "${OUR_DROP_IN}" && index(name, "${OUR_DROP_IN}") != 1) print file, key "=" value
    }' | while read -r file setting; do echo "$(readlink -f -- "$file") $setting"; done
fi`
}
