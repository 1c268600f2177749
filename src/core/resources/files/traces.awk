# Prints `traced TRACE WORD TEXT` for each line `WORD TEXT`. `traceOf` of declare/things.ts gives the same trace.
# A shell would take longer to start each sha256sum, the more of a large script it has read.
BEGIN { TRACE = "sum=$(sha256sum) && printf 'traced %.32s ' \"$sum\"" }

$0 != "" {
  printf "%s", substr($0, index($0, " ") + 1) | TRACE
  if (close(TRACE)) exit 1
  print
  fflush()
}
