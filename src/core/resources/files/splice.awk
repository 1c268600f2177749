# Prints the environment's `file` after a series of edits. Each edit sees the result of those before it.
#
# The environment's `lines` is a file with the new lines of all edits. They are numbered after the file's own, of which
# `ended` have a line end. The input is that of searches.awk, then the edits, then `end`. An edit starts with its kind
# and its number of new lines. It names a pattern by the number of its search, or none with 0:
#
#   line N PATTERN PREFERRED first|last|all PLACE   in place of that match of PREFERRED, or else of PATTERN
#   alone N PATTERN PLACE                           at the end, and all matches go
#   remove 0 PATTERN                                all matches go
#   block N BEGIN END PLACE                         in place of these two lines, and those between them
#   range 0 FROM TO                                 the lines with these numbers go
#
# PLACE is for new lines without a match: `first|last ANCHOR 0|-1` is after or before that match, or else the end.
#
# A replaced line keeps its end. An added line gets CRLF if both the first line and its neighbour have it. A last line
# without an end gets one only if lines follow it.
#
# The exit status is 3 if there is nothing to write, 4 for a block's wrong markers, and 5 for a failed search.
function stop(status) { stopped = status; exit }

function read_from(path,   status) {
  if ((status = (getline text <path)) < 0) stop(1)
  return status
}

function read_files() {
  while (read_from(file)) {
    if (++count == 1) {
      if (sub(/^\357\273\277/, "", text)) mark = "\357\273\277"
      first_has_cr = text ~ /\r$/
    }
    if ((text ~ /\r$/) != first_has_cr) ends_otherwise[count]
  }
  close(file)
  last_end = count > ended ? "" : "\n"
  link(count, LAST)
  last_used = last_id = count
  while (read_from(ENVIRON["lines"])) new_text[++last_id] = text
}

function has_cr(line) {
  if (line in added) return added[line] ~ /\r$/
  return (line == count && last_end == "\r\n") || (line in ends_otherwise) != first_has_cr
}

function is_unended(line) { return line == count && last_end == "" }

function cr_before(place,   neighbour) {
  neighbour = place == LAST ? previous_of(LAST) : place
  if (is_unended(neighbour)) neighbour = previous_of(neighbour)
  return neighbour && has_cr(neighbour) && (has_cr(next_of(0)) || (neighbour in dropped)) ? "\r" : ""
}

# A new line that is added a second time gets another number. `origin` has the one that patterns match.
function insert_before(place,   cr, id, line) {
  cr = cr_before(place)
  if (place == LAST && is_unended(previous_of(LAST))) last_end = cr "\n"
  for (id = last_used + 1; id <= last_used + $2; id++) {
    line = (id in origin) ? ++last_id : id
    origin[line] = id
    uses[id]++
    added[line] = new_text[id] (new_text[id] ~ /\r$/ ? "" : cr)
    link(previous_of(place), line)
    link(line, place)
  }
}

function origin_of(line) { return (line in origin) ? origin[line] : line }
function uses_of(id) { return id > count ? uses[id] : !(id in dropped) }

# Sets `found` and `found_count` to the lines that match. It walks the list only if they need an order.
function find(pattern,   at, id, is_match, line) {
  found_count = 0
  for (at = 1; at <= match_count[pattern]; at++) {
    id = matches[pattern, at]
    if (!uses_of(id)) continue
    found_count += uses_of(id)
    found[1] = id
    is_match[id]
  }
  if (found_count == 0 || (found_count == 1 && !(found[1] in dropped))) return found_count
  at = 0
  for (line = next_of(0); line != LAST; line = next_of(line)) if (origin_of(line) in is_match) found[++at] = line
  return found_count
}

function choose(occurrence) {
  if (occurrence == "last") found[1] = found[found_count]
  if (occurrence != "all") found_count = 1
}

# PLACE is in the last three fields.
function insert_at_place() {
  if (!find($(NF - 1))) return insert_before(LAST)
  choose($(NF - 2))
  insert_before($NF < 0 ? found[1] : next_of(found[1]))
}

# The lines of `found` stay in the list until the new ones are in it, because they decide on the line ends.
function mark_found(   at) { for (at = 1; at <= found_count; at++) dropped[found[at]] }

function unlink_found(   at) {
  for (at = 1; at <= found_count; at++) {
    if (found[at] in origin) uses[origin[found[at]]]--
    link(previous_of(found[at]), next_of(found[at]))
  }
}

# Returns whether the second line follows the first.
function find_between(first, second,   line) {
  found_count = 0
  for (line = first; line != LAST; line = next_of(line)) if ((found[++found_count] = line) == second) return 1
  return 0
}

# Ranges may overlap.
function find_range(from, to,   line) {
  found_count = 0
  for (line = from + 0; line <= to; line++) if (line && !(line in dropped)) found[++found_count] = line
}

function edit_line(   at) {
  if (!find($4) && !find($3)) return insert_at_place()
  choose($5)
  mark_found()
  for (at = 1; at <= found_count; at++) insert_before(found[at])
  unlink_found()
}

function replace_found(place) {
  mark_found()
  if ($2 > 0) insert_before(place)
  unlink_found()
}

# Returns whether it has changed anything.
function edit_block(   begins, first) {
  begins = find($3)
  first = found[1]
  if (!find($4) && !begins) {
    if ($2 > 0) insert_at_place()
    return $2 > 0
  }
  if (begins != 1 || found_count != 1 || first == found[1] || !find_between(first, found[1])) stop(4)
  replace_found(first)
  return 1
}

function print_all(   line, read) {
  print mark
  for (line = next_of(0); line != LAST; line = next_of(line)) {
    if (line in added) { print added[line] "\n"; continue }
    for (; read < line; read++) if (!read_from(file)) stop(1)
    if (line == 1) text = substr(text, length(mark) + 1)
    print text (line == count ? last_end : "\n")
  }
}

BEGIN { ORS = ""; file = ENVIRON["file"]; read_files() }

has_failure { stop(5) }
$1 == "end" { is_whole = 1; if (is_edited) print_all(); next }

$1 == "line" { edit_line() }
$1 == "alone" { if (find($3)) replace_found(LAST); else insert_at_place() }
$1 == "remove" { find($3); replace_found() }
$1 == "range" { find_range($3, $4); replace_found() }
$1 != "block" || edit_block() { is_edited = 1 }
{ last_used += $2 }

END { exit stopped ? stopped : !is_whole ? 1 : is_edited ? 0 : 3 }
