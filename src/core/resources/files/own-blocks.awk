# Follows block-file.awk. Each block also has `own TRACE LABEL`. It prints what a finder of parts.sh prints.
function compare(block,   command, at, text) {
  command = "case $(sha256sum) in " trace[block] "*) echo " first_of(block) " " last_of(block) ";; *) echo edited; esac"
  fflush()
  for (at = first_of(block); at <= last_of(block); at++) {
    text = lines[at]
    sub(/\r$/, "", text)
    print text | command
  }
  close(command)
}

$1 == "own" { trace[blocks] = $2; label[blocks] = substr($0, length("own " $2) + 2) }

END {
  for (block = 1; block <= blocks; block++) {
    printf "%s:", label[block]
    if (is_whole(block) && trace[block] ~ /^[0-9a-f]+$/) compare(block)
    else print is_missing(block) ? "" : "edited"
  }
}
