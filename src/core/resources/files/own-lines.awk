# Follows searches.awk. It reads `traced TRACE LINE_NUMBER TEXT` for the lines that may be Caravan's, and then
# `own TRACE SEARCH LABEL` for each recorded line, with 0 for no search. It prints what a finder of parts.sh prints.
function result_of(trace, search) {
  if (copies[trace] == 1) return place[trace] " " place[trace]
  return copies[trace] || match_count[search] || (search in failure) ? "edited" : ""
}

$1 == "traced" { copies[$2]++; place[$2] = $3 }
$1 == "own" { print substr($0, length("own " $2 " " $3) + 2) ":" result_of($2, $3) }
