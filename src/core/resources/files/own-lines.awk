# Reads `traced TRACE LINE_NUMBER TEXT` for the lines that may be Caravan's, and then `LABEL TRACE PATTERN` for each
# recorded line. It prints what a finder of parts.sh prints, or `LABEL:search PATTERN` if a search must decide.
$1 == "traced" { copies[$2]++; place[$2] = $3; next }
NF == 0 { next }
copies[$2] > 1 { print $1 ":edited"; next }
copies[$2] == 1 { print $1 ":" place[$2], place[$2]; next }
{
  pattern = substr($0, length($1 $2) + 3)
  print $1 ":" (pattern == "" ? "" : "search " pattern)
}
