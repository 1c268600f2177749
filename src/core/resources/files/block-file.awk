# Reads `begins TEXT` and `ends TEXT` for each block, and then a file. It keeps only the lines of these blocks.
function is_missing(block) { return !(begin_of[block] in place) && !(end_of[block] in place) }
function first_of(block) { return place[begin_of[block]] }
function last_of(block) { return place[end_of[block]] }

# Whether the file has one BEGIN followed by one END.
function is_whole(block) { return copies[begin_of[block]] == 1 && copies[end_of[block]] == 1 && first_of(block) < last_of(block) }

function read_line(line,   text) {
  if (FNR == 1) sub(/^\357\273\277/, "", line)
  text = line
  sub(/\r$/, "", text)
  if ((text in is_begin) && !(text in is_open)) { is_open[text]; open_count++ }
  if (open_count) lines[FNR] = line
  if ((text in is_begin) || (text in opener_of)) { copies[text]++; place[text] = FNR }
  if ((text in opener_of) && (opener_of[text] in is_open)) { delete is_open[opener_of[text]]; open_count-- }
}

NR > FNR { read_line($0); next }
$1 == "begins" { is_begin[begin_of[++blocks] = substr($0, length("begins ") + 1)] }
$1 == "ends" { opener_of[end_of[blocks] = substr($0, length("ends ") + 1)] = begin_of[blocks] }
