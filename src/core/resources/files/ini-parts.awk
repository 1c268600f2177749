# Finds recorded keys and sections in the file of ini-file.awk, and prints what a finder of parts.sh prints. awk cannot
# compute a trace, so with the variable `lists` it only prints `value TEXT` for each value that it must compare. The
# wishes of the second pass start with `traced TRACE value TEXT` for each.
#
# A declaration also has a `label`. `choosers` has the traces of its first keys, which choose the section, and with
# `everywhere` it may be in several. It `finds`:
#
#   key      all lines of the last key, which must have exactly these `traces`
#   value    its line with that trace
#   section  the section, which must have nothing but the first keys
#
# A declaration that `holds` is one that is still in the code, and comes first. Its lines do not count as found. With
# `keepOthers`, its values are traces.
function trace_at(line, key,   text) {
  sets(lines[line], key)
  text = setting_end[line] != line ? "" : tail == FLAG ? "flag" : "=" tail
  if (lists && !(text in trace_of)) print "value", text
  return trace_of[text] ""
}

# Notes once which parts of the declaration's section have each trace of a key. Returns the name of that survey.
function survey(key,   name, part, found, total, at, trace) {
  name = ("ignoreCase" in wish) SUBSEP (("section" in wish) ? wish["section"] : "") SUBSEP key
  if (name in surveyed) return name
  surveyed[name]
  find_meant()
  for (part = 1; part <= meant_count; part++) {
    total = find_settings(meant[part], key, found)
    for (at = 1; at <= total; at++) {
      if ((name, trace = trace_at(found[at], key), meant[part]) in holds) continue
      holds[name, trace, meant[part]]
      holders[name, trace, ++holder_count[name, trace]] = meant[part]
    }
  }
  return name
}

# Sets `meant` and `meant_count`, starting from the rarest value.
function find_chosen(   number, values, rarest, at, part) {
  if (!chooser_count) return find_meant()
  for (number = 1; number <= chooser_count; number++) {
    values[number] = survey(keys[number]) SUBSEP choosers[number]
    if (number == 1 || holder_count[values[number]] < holder_count[rarest]) rarest = values[number]
  }
  meant_count = 0
  for (at = 1; at <= holder_count[rarest]; at++) {
    part = holders[rarest, at]
    for (number = 1; number <= chooser_count && (values[number], part) in holds; number++) continue
    if (number > chooser_count) meant[++meant_count] = part
  }
}

function hold_key(part, key,   found, at) { for (at = find_settings(part, key, found); at; at--) held[found[at]] }

function hold_in(part,   number, at) {
  if (!key_count) held[part]
  for (number = 1; number <= where_count; number++) hold_key(part, where_key[number])
  for (number = 1; number <= key_count; number++)
    if (!("keepOthers" in wish)) hold_key(part, keys[number])
    else for (at = 1; at <= value_count[number]; at++) held_values[part, tolower(keys[number]), values[number, at]]
}

function hold(   at) {
  find_meant()
  for (at = 1; at <= meant_count; at++) hold_in(meant[at])
}

function judge_key(part,   key, found, total, at, trace, traces, own) {
  total = find_settings(part, key = keys[key_count], found)
  for (at = 1; at <= total; at++) {
    trace = trace_at(found[at], key)
    if (found[at] in in_block) continue
    if (wish["finds"] == "value" && trace != wish["traces"]) continue
    if ((found[at] in held) || ((part, tolower(key), trace) in held_values)) return
    if (deeper_line(found[at])) verdict = "edited"
    own = own " " found[at] " " setting_end[found[at]]
    traces = traces " " trace
  }
  ranges = ranges own
  if (traces != "" && traces != " " wish["traces"]) verdict = "edited"
}

function is_chooser(line,   number) {
  for (number = 1; number <= chooser_count; number++)
    if ((line in setting_end) && sets(lines[line], keys[number])) return trace_at(line, keys[number]) == choosers[number] ""
  return 0
}

function is_empty(line) { return line >= 1 && line <= count && lines[line] == "" }

# A section has the empty line that `add_section` puts before it.
function judge_section(part,   at, from) {
  if (part in in_block) return
  for (at = part; at <= count && part_of[at] == part; at++) if ((at in held) && (at == part || is_chooser(at))) return
  for (at = part + 1; at <= count && part_of[at] == part; at++)
    if (trim(lines[at]) != "" && !is_chooser(at)) return verdict = "full"
  from = part - is_empty(part - 1)
  ranges = ranges " " from " " part_end[part]
}

function judge(   at, known) {
  verdict = ranges = ""
  chooser_count = split(wish["choosers"], choosers, " ")
  find_chosen()
  for (at = 1; at <= meant_count; at++) {
    known = length(ranges)
    if (wish["finds"] == "section") judge_section(meant[at])
    else judge_key(meant[at])
    # Caravan has written only one of the copies, unless the declaration was for all sections
    if (known && length(ranges) > known && !("everywhere" in wish)) verdict = "edited"
  }
  # splice.awk cannot remove a line that ends with CR alone
  if (newline == "" && ranges != "") verdict = "edited"
  return verdict != "" ? verdict : substr(ranges, 2)
}

# The sections that start the file also take the empty line after them, which the next one has brought.
function extend_first(   declaration, total, words, at, end, owner, line, last) {
  for (declaration in is_section) {
    total = split(results[declaration], words, " ")
    for (at = 1; at < total; at += 2) { end[words[at]] = words[at + 1]; owner[words[at]] = declaration }
  }
  for (line = 1; (1 in names) && (line in end); line = end[line] + 1) last = owner[line]
  if (last && is_empty(line)) results[last] = results[last] " " line " " line
}

NR == FNR && $1 == "traced" { trace_of[substr($0, length("traced " $2 " value ") + 1)] = $2; next }

END {
  load_file()
  # a search for missing parts gets no markers, because a key in a block is not missing
  for (at = 1; block_begin != "" && at <= count; at++) if (is_in_block(lines[at])) in_block[at]
  for (declaration = 1; declaration <= declarations; declaration++) {
    choose_wishes(declaration)
    if ("holds" in wish) { if (!lists) hold(); continue }
    if (lists) { for (at = 1; at <= key_count; at++) survey(keys[at]); continue }
    labels[declaration] = wish["label"]
    results[declaration] = judge()
    if (wish["finds"] == "section") is_section[declaration]
  }
  extend_first()
  for (declaration = 1; declaration <= declarations; declaration++) if (declaration in labels) print labels[declaration] ":" results[declaration]
}
