# Prints a file with new lines. The environment's `room` is a directory with the files `lines` and `ranges`, which
# `splice_lines` explains. `ended` is the number of lines that have a line end. If the result has no byte order mark, no
# CRLF and no line without an end, its number of lines goes to the environment's file `plain`.
#
# A replaced line keeps its end. An added line gets CRLF if both the first line and its neighbour have it. A last line
# without an end gets one only if lines follow it.
function write(line) {
  print pending line
  pending = "\n"
  written++
  if (line ~ /^\357\273\277|\r$/) is_marked = 1
}

function write_new_lines(   line) {
  while ((getline line <lines) > 0) write(line (line ~ /\r$/ ? "" : cr))
  close(lines)
}

function next_range(   range, fields) {
  from = to = -1
  if ((getline range <ranges) <= 0) return
  drops = split(range, fields, " ") > 2
  from = fields[1] + 0
  to = fields[2] + 0
}

BEGIN {
  ORS = ""
  lines = ENVIRON["room"] "/lines"
  ranges = ENVIRON["room"] "/ranges"
  next_range()
}

# a byte order mark stays at the start
NR == 1 && sub(/^\357\273\277/, "") { print "\357\273\277"; is_marked = 1 }
NR == 1 { crlf = /\r$/ }
NR <= ended { cr = /\r$/ && (crlf || (NR == from && to >= from)) ? "\r" : "" }

NR == from && !drops { write_new_lines() }
from > 0 && NR >= from && NR <= to {
  if (NR == to) next_range()
  next
}
NR == from { next_range() }
{
  write($0)
  kept = NR
}

END {
  if (kept > ended) pending = from < 0 ? "" : cr "\n"
  if (from >= 0) write_new_lines()
  print pending
  if (!is_marked && pending == "\n") print written "\n" >ENVIRON["plain"]
}
