# Reads the outline of ini.awk, with a trace in place of each value, and prints what a finder of parts.sh prints.
# `where` has the traces of the first keys, which choose the section. `wanted` is one of these:
#
#   key      all lines of the last key, which must have exactly these `traces`
#   value    its line with that trace
#   section  the section, which must have nothing but the keys of `where`
function end_part(   number) {
  for (number = 1; number <= where_count; number++) if (!(number in chosen)) return
  if (wanted == "section") {
    if (others) verdict = "full"
    ranges = ranges first " " last "\n"
  } else if (values != "") {
    if (values != " " traces) verdict = "edited"
    ranges = ranges own
  }
}

BEGIN { where_count = split(where, where_traces, " ") }

$1 == "part" {
  if (first != "") end_part()
  first = $2; last = $3; others = $4
  values = own = ""
  split("", chosen)
}
$1 == "set" && $2 <= where_count { if ($5 "" == where_traces[$2]) chosen[$2]; else others = 1 }
$1 == "set" && $2 > where_count && (wanted == "key" || $5 "" == traces) {
  values = values " " $5
  own = own $3 " " $4 "\n"
}

END {
  if (first != "") end_part()
  printf "%s", verdict == "" ? ranges : verdict "\n"
}
