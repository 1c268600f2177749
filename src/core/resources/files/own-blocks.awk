# Follows block-file.awk. Each block also has `own TRACE LABEL`. It prints the block's own trace, the recorded one, and
# what a finder of parts.sh prints if they are equal. A trace is in no command, because it confirms a guess of a secret.
function print_trace(block,   at, text) {
  fflush()
  for (at = first_of(block); at <= last_of(block); at++) {
    text = lines[at]
    sub(/\r$/, "", text)
    print text | TRACE
  }
  close(TRACE)
}

BEGIN { TRACE = "printf '%.32s ' \"$(sha256sum || echo failed)\"" }

$1 == "own" { trace[blocks] = $2; label[blocks] = substr($0, length("own " $2) + 2) }

END {
  for (block = 1; block <= blocks; block++) {
    if (!is_whole(block)) { print "- - " label[block] ":" (is_missing(block) ? "" : "edited"); continue }
    print_trace(block)
    print trace[block], label[block] ":" first_of(block), last_of(block)
  }
}
