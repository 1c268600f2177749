# Reads the wishes of several declarations, with `next` between them, and then an INI file. It keeps the file's lines
# classified and indexed while they change, so the time for a declaration does not depend on the size of the file.
#
#   wishes   section NAME, where KEY=VALUE, key KEY and then its `value TEXT` or `flag`, separator TEXT, usual TEXT,
#            and the switches ignoreCase, exactKeys, keepOthers, exclusive, header, chosen and absent
#
# A part is a header with the lines after it. Its number is that of the header's line, or 0 before the first header.
# `setting_end` has the last line of each setting, by its first.
function read_wish(line,   word, text) {
  word = substr(line, 1, index(line " ", " ") - 1)
  text = substr(line, length(word) + 2)
  if (word == "key") keys[++key_count] = text
  else if (word == "value" || word == "flag") values[key_count, ++value_count[key_count]] = word == "flag" ? FLAG : text
  else if (word == "where") {
    where_key[++where_count] = substr(text, 1, index(text, "=") - 1)
    where_value[where_count] = substr(text, index(text, "=") + 1)
  } else wish[word] = text
}

function choose_wishes(declaration,   at) {
  split("", wish); split("", values); split("", value_count)
  key_count = where_count = 0
  for (at = 1; at <= wish_count[declaration]; at++) read_wish(wish_lines[declaration, at])
}

function where_term(number) { return value_term(where_key[number] "=" where_value[number]) }

# The index has only the terms that a declaration may ask for.
function note_wanted(   at) {
  if ("section" in wish) wanted[section_term(wish["section"])]
  for (at = 1; at <= key_count; at++) { wanted[key_term(keys[at])]; wanted[word_term(keys[at])] }
  for (at = 1; at <= where_count; at++) { wanted[key_term(where_key[at])]; wanted[where_term(at)] }
}

# A scope is a part, the comments of a part, or the "file". An entry counts until its line is classified again.
function index_line(line, scope, term) {
  if (!(term in wanted)) return
  if (!((scope, term, line) in indexed_at)) entries[scope, term, ++entry_count[scope, term]] = line
  indexed_at[scope, term, line] = classified_at[line]
}

function precedes(first, second,   one, other) {
  if (first <= count && second <= count) return first < second
  for (one = next_of(first); one != second && one != LAST && other != LAST && other != first; one = next_of(one))
    other = next_of(other ? other : second)
  return one == second || other == LAST
}

# Puts the lines with this term into `found`, in their order, and returns their number.
function look_up(scope, term, found,   total, entry, line, at) {
  for (entry = 1; entry <= entry_count[scope, term]; entry++) {
    line = entries[scope, term, entry]
    if (indexed_at[scope, term, line] != classified_at[line]) continue
    for (at = ++total; at > 1 && precedes(line, found[at - 1]); at--) found[at] = found[at - 1]
    found[at] = line
  }
  return total + 0
}

# Like `look_up`, for the first lines of a key's settings.
function find_settings(part, key, found,   alike, total, at, kept) {
  total = look_up(part, key_term(key), alike)
  for (at = 1; at <= total; at++) if (sets(lines[alike[at]], key)) found[++kept] = alike[at]
  return kept + 0
}

function has_setting(part, key, value,   found, at) {
  for (at = find_settings(part, key, found); at; at--) if (sets(lines[found[at]], key) && (value == ANY || tail == value)) return 1
  return 0
}

# The deeper line after a setting, or 0. Python reads it as a part of the value, and Samba as a setting.
function deeper_line(first,   at) {
  for (at = next_of(setting_end[first]); at in is_remark; at = next_of(at)) continue
  return (at in setting_end) && length(indent_of(lines[at])) > length(indent_of(lines[first])) ? at : 0
}

function is_meant(part,   at) {
  if (("section" in wish) ? part == 0 || fold(names[part]) != fold(wish["section"]) : part > 0) return 0
  for (at = 1; at <= where_count; at++) if (!has_setting(part, where_key[at], where_value[at])) return 0
  return 1
}

function note_if_meant(part) { if (!(part in meant_parts) && is_meant(part)) { meant[++meant_count] = part; meant_parts[part] } }

# Sets `meant` and `meant_count` to the parts of the declaration. It starts from the rarest term that they must have.
function find_meant(   term, found, total, at) {
  split("", meant_parts)
  meant_count = 0
  if (!("section" in wish)) return note_if_meant(0)
  term = section_term(wish["section"])
  for (at = 1; at <= where_count; at++) if (entry_count["file", where_term(at)] < entry_count["file", term]) term = where_term(at)
  total = look_up("file", term, found)
  for (at = 1; at <= total; at++) note_if_meant(part_of[found[at]])
}

function count_header(line, step) {
  header_count += step
  named_count[names[line]] += step
  alike_count[section_term(names[line])] += step
}

function forget(line) {
  if (line in names) count_header(line, -1)
  delete names[line]; delete setting_end[line]; delete is_remark[line]; delete is_inside[line]; delete is_unclear_end[line]
  classified_at[line] = ++clock
}

# The functions below share the state of one pass: the current `part` and `setting`, the part's `last_line` that is not a
# remark, and the `opener` of a quoted value, as in PHP. The `next_quote` after that line decides whether it `is_closed`.
function open_quote(line,   text) {
  opener = line
  for (next_quote = next_of(line); next_quote != LAST && !index(lines[next_quote], "\""); ) next_quote = next_of(next_quote)
  text = lines[next_quote]
  is_closed = text ~ /^[^"]*("|""")[ \t]*$/ && text !~ /=[ \t]*"[ \t]*$/
}

function kind_of(text) {
  if (opener && is_closed) return "quoted"
  if (text ~ /^[ \t]*([#;!]|$)/) return "remark"
  if (setting && continues(text, lines[setting], lines[setting_end[setting]])) return "continued"
  return text ~ /^[ \t]*\[.*\][ \t]*([#;].*)?$/ ? "header" : "setting"
}

function classify_remark(line, text) {
  is_remark[line]
  if (sub(/^[ \t]*[#;]+/, "", text)) index_line(line, "#" part, text ~ /^[ \t]*\[.*\][ \t]*$/ ? "header" : key_term(text))
}

function classify_header(line, text) {
  names[part = line] = name_in_header(text)
  count_header(line, 1)
  index_line(line, "file", section_term(names[line]))
  setting = 0
}

function classify_setting(line, text,   term) {
  setting_end[setting = line] = line
  index_line(line, part, term = key_term(text))
  index_line(line, "file", term)
  index_line(line, "file", value_term(text))
  if (!index(text, "=")) index_line(line, part, word_term(text))
  if (text ~ /^[^="]*=[ \t]*("|""")[^"]*$/) open_quote(line)
}

function extend_setting(line,   at) {
  for (at = previous_of(line); at in is_remark; at = previous_of(at)) is_inside[at]
  setting_end[setting] = line
}

# `depends_on` has an earlier line that a change after this one may affect, or the line itself.
function classify(line, kind,   text) {
  text = lines[line]
  forget(line)
  if (line == next_quote) opener = 0
  if (kind == "remark") classify_remark(line, text)
  else if (kind == "header") classify_header(line, text)
  else if (kind == "setting") classify_setting(line, text)
  else extend_setting(line)
  # it may as well be a line of its own, after a quote that was never closed
  if (kind == "quoted" && !opener && (looks_like_setting(text) || text ~ /^[ \t]*[#;]/)) is_unclear_end[line]
  if (index(text, "\r")) index_line(line, "file", "return")
  if (kind != "remark") last_line = line
  part_of[line] = part
  depends_on[line] = opener ? opener : setting ? setting : part
}

function end_part() {
  part_end[part] = last_line
  indent[part] = setting ? indent_of(lines[setting]) : ""
}

# Classifies the lines around a change between these two. It ends at a line that starts afresh, as it did before.
function classify_between(line, until,   kind, is_past) {
  while (depends_on[line] != line) line = depends_on[line]
  last_line = part = part_of[line] + 0
  setting = opener = 0
  for (line = line == part ? next_of(line) : line; line != LAST; line = next_of(line)) {
    if (line == until) is_past = 1
    if ((kind = kind_of(lines[line])) == "header") end_part()
    if (is_past && !opener && depends_on[line] == line && (kind == "header" || (kind == "setting" && part_of[line] == part))) return
    classify(line, kind)
  }
  end_part()
}

function read_line(text) {
  if (++count == 1 && sub(/^\357\273\277/, "", text)) mark = "\357\273\277"
  ending[count] = sub(/\r$/, "", text) ? "\r" : ""
  lines[count] = text
}

# A file whose lines end with CR alone was read as one line.
function split_at_returns(text,   at) {
  newline = ""
  count = split(text, lines, "\r")
  for (at = 1; at <= count; at++) ending[at] = "\r"
}

function load_file(   declaration) {
  if (count == 1 && index(lines[1], "\r")) split_at_returns(lines[1] "")
  link(count, LAST)
  wanted["header"]; wanted["return"]
  for (declaration = 1; declaration <= declarations; declaration++) { choose_wishes(declaration); note_wanted() }
  classify_between(0, LAST)
}

BEGIN { newline = "\n"; declarations = 1 }
NR == FNR && $0 == "next" { declarations++; next }
NR == FNR { wish_lines[declarations, ++wish_count[declarations]] = $0; next }
{ read_line($0) }
