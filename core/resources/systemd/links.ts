/**
 * Defines `with_missing_links`, a filter for the output of `systemctl show -p Id,FragmentPath,DropInPaths`. It adds the
 * property `Unlinked` to a unit that lacks a link of its `[Install]` section. systemd does not report that, because it
 * calls a unit enabled as soon as any link exists. An `indirect` unit also gets the property `Also`.
 * Names with specifiers and templates are skipped.
 * Source: systemd.unit(5), "[Install] Section Options"; systemctl(1), is-enabled
 */
export const MISSING_LINKS = `
with_missing_links() {
  # awk reads only the files that the shell found to be regular, because a FIFO would hang
  while IFS= read -r line; do
    case $line in FragmentPath=* | DropInPaths=*) for file in \${line#*=}; do [ ! -f "$file" ] || printf '%s\\n' "$file"; done ;; esac
    printf '%s\\n' "$line"
  done | awk -F= '
    function scan(file,   line, section, key) {
      while ((getline line <file) > 0) {
        gsub(/^[ \\t]+|[ \\t\\r]+$/, "", line)
        if (line ~ /^\\[/) section = line
        if (section == "[Install]" && shown["UnitFileState"] == "indirect" && line ~ /^Also[ \\t]*=[^%]*$/)
          also = also " " substr(line, index(line, "=") + 1)
        if (section != "[Install]" || line !~ /^(Wanted|Required)By[ \\t]*=/) continue
        key = line ~ /^W/ ? "wants" : "requires"
        sub(/^[^=]*=/, "", line)
        by[key] = line == "" ? "" : by[key] " " line
      }
      close(file)
    }
    function links(   count, at, names, key) {
      count = split(shown["FragmentPath"] " " shown["DropInPaths"], names, " ")
      for (at = 1; at <= count; at++) if (names[at] in regular) scan(names[at])
      for (key in by) {
        count = split(by[key], names, " ")
        for (at = 1; at <= count; at++)
          if (names[at] ~ /^[A-Za-z0-9:_.@-]+$/ && names[at] !~ /@\\./) print "/" names[at] "." key "/" shown["Id"]
      }
      if (also != "") print "Also=" also
      also = ""; split("", by); split("", shown)
    }
    /^\\// { regular[$0] = 1; next }
    $0 == "" { links() }
    { shown[$1] = $2; print }
    END { links() }' | {
    unlinked=
    while IFS= read -r line; do
      case $line in
        /*) [ -L "/etc/systemd/system$line" ] || [ -L "/lib/systemd/system$line" ] ||
          { line=\${line#/}; line=\${line%/*}; unlinked="$unlinked \${line%.*}"; echo "Unlinked=$unlinked"; } ;;
        *) unlinked=; printf '%s\\n' "$line" ;;
      esac
    done
  }
}`
