# Compares the file of ini-file.awk with each declaration. With the variable `report`, it prints the differences of each,
# and the end that edit-type.ts expects. Otherwise it prints the file after all of them. It then exits with 3 if nothing
# differs and `closes` is not true, 4 for `repeated`, and 5 for a `like`. `ended` is the number of lines with a line end.
#
#   report   `differs N` and each `old N LINE` for the N-th key, or 0 for the section; `repeated`;
#            `new N TEXT` with the text before a new value; `like N FORM LINE_NUMBER` for the forms of ini-forms.ts
function separator(   at) {
  if ("separator" in wish) return wish["separator"]
  for (at = next_of(0); !is_separator_known && at != LAST; at = next_of(at)) {
    if (!(at in setting_end) || !match(lines[at], /[ \t]?=[ \t]?[^ \t]/)) continue
    file_separator = RLENGTH > 2 ? " = " : "="
    break
  }
  is_separator_known = 1
  return file_separator == "" ? wish["usual"] : file_separator
}

function line_for(key, value) { return value == FLAG ? key : trim(key separator() value) }
function add_after(at, text) { added[at, ++added_count[at]] = text }
function report_head(number, start) { if (report) print "new", number, (start == "" || ("separator" in wish) ? keys[number] separator() : start) }

function drop(number, from, to,   at) {
  differs[number]
  for (at = from; at != next_of(to); at = next_of(at)) {
    if (at in is_unclear_end) report_like(number, "quote", at)
    if (number > 0 && (at in is_remark)) continue
    dropped[drops[++drop_count] = at]
    if (report) print "old", number, lines[at]
  }
}

# A new key follows its example in a comment, or else the last setting of the part. A header in a comment ends the examples.
function place_for(part, key,   found, total, at, limit, text) {
  total = look_up("#" part, "header", found)
  for (at = 1; at <= total && !limit; at++) if (!(found[at] in is_inside)) limit = found[at]
  total = look_up("#" part, key_term(key), found)
  for (at = 1; at <= total && (!limit || precedes(found[at], limit)); at++) {
    text = lines[found[at]]
    sub(/^[ \t]*[#;]+/, "", text)
    if (!(found[at] in is_inside) && sets(text, key) && head ~ /=/) return found[at]
  }
  return part_end[part]
}

function report_like(number, form, at) {
  if (form != "both" && form != "quote" && ("exactKeys" in wish)) return
  has_like = 1
  if (report) print "like", number, form, at
}

function spelling_in(text, key) { return substr(text, length(indent_of(text)) + 1, length(key)) }

function set_key(part, number,   key, at, found, starts, old, is_there, is_equal, place, start, value) {
  key = keys[number]
  found = find_settings(part, key, starts)
  for (at = 1; at <= found; at++) {
    sets(lines[starts[at]], key)
    old[at] = setting_end[starts[at]] == starts[at] ? tail : ANY
    is_there[old[at]]
    start = head
  }
  is_equal = found == value_count[number] + 0
  for (at = 1; at <= found; at++) if (old[at] != values[number, at]) is_equal = 0
  if (is_equal) return
  for (at = 1; at <= found && !("keepOthers" in wish); at++) {
    if (deeper_line(starts[at])) report_like(number, "deeper", deeper_line(starts[at]))
    if (value_count[number] && spelling_in(lines[starts[at]], key) != spelling_in(lines[starts[1]], key))
      report_like(number, "both", starts[at])
  }
  place = found ? setting_end[starts[found]] : place_for(part, key)
  if (!("keepOthers" in wish) || !value_count[number])
    for (at = 1; at <= found; at++) drop(number, starts[at], setting_end[starts[at]])
  for (at = 1; at <= value_count[number]; at++) {
    value = values[number, at]
    if (("keepOthers" in wish) && (value in is_there)) continue
    differs[number]
    report_head(number, start)
    if (start == "" || value == FLAG || value == "" || ("separator" in wish)) add_after(place, indent[part] line_for(key, value))
    else add_after(place, start value)
  }
}

function set_in_parts(number,   at, holders) {
  for (at = 1; at <= meant_count; at++) {
    if (!("chosen" in wish) && !has_setting(meant[at], keys[number], ANY)) continue
    holders++
    set_key(meant[at], number)
  }
  if (!holders) set_key(meant[meant_count], number)
}

function note_declared(key) { declared[key_term(key), ++declared_count[key_term(key)]] = key }

function is_declared(text,   term, at) {
  term = key_term(text)
  for (at = 1; at <= declared_count[term]; at++) if (sets(text, declared[term, at])) return 1
  return 0
}

function drop_undeclared(part,   at) {
  for (at = next_of(part); at != next_of(part_end[part]); at = next_of(at))
    if ((at in setting_end) && !is_declared(lines[at])) drop(0, at, setting_end[at])
}

function add_section(   number, at, is_needed, last) {
  if ("header" in wish) { differs[0]; is_needed = 1 }
  for (number = 1; number <= key_count; number++) if (value_count[number]) { differs[number]; is_needed = 1 }
  if (!is_needed) return
  for (number = 1; number <= key_count; number++) report_head(number, "")
  last = previous_of(LAST)
  if (trim(lines[last]) != "") add_after(last, "")
  add_after(last, "[" wish["section"] "]")
  for (at = 1; at <= where_count; at++) add_after(last, line_for(where_key[at], where_value[at]))
  for (number = 1; number <= key_count; number++)
    for (at = 1; at <= value_count[number]; at++) add_after(last, line_for(keys[number], values[number, at]))
}

# How a line that does not set a key resembles one that does, or "".
function resemblance(text, key,   rest) {
  if (sets(tolower(text), tolower(key))) return "case"
  rest = text
  if (sub(/^[ \t]*export[ \t]+/, "", rest) && sets(rest, key)) return "export"
  if (sets(letters_of(text), letters_of(key))) return "spelling"
  rest = tolower(trim(text))
  return index(rest, tolower(key)) == 1 && substr(rest, length(key) + 1) ~ /^[ \t]+[^=]+$/ ? "space" : ""
}

function form_of(at, key) {
  if (index(lines[at], "\r" key)) return "return"
  if (!(at in setting_end) || (at in dropped)) return ""
  if (part_of[at] in meant_parts) return is_declared(lines[at]) ? "" : resemblance(lines[at], key)
  if (!sets(lines[at], key)) return ""
  return !header_count ? "top" : is_new_at_top ? "section" : ""
}

# Lowers `first_like` to the first of these lines that has another form of the key.
function find_form(key, scope, term,   found, total, at) {
  total = look_up(scope, term, found)
  for (at = 1; at <= total; at++) if ((!first_like || found[at] < first_like) && form_of(found[at], key)) first_like = found[at]
}

function report_forms(number,   key, at) {
  key = keys[number]
  first_like = 0
  is_new_at_top = !("section" in wish) && value_count[number] && !has_setting(0, key, ANY)
  find_form(key, "file", "return")
  if (is_new_at_top || !header_count) find_form(key, "file", key_term(key))
  for (at = 1; at <= meant_count; at++) { find_form(key, meant[at], key_term(key)); find_form(key, meant[at], word_term(key)) }
  if (first_like) report_like(number, form_of(first_like, key), first_like)
}

function report_headers(name,   found, total, at, other) {
  if (alike_count[section_term(name)] == named_count[name]) return
  total = look_up("file", section_term(name), found)
  for (at = 1; at <= total; at++) {
    other = names[found[at]]
    if (fold(other) != fold(name)) report_like(0, tolower(other) == tolower(name) ? "case" : "spelling", found[at])
  }
}

# Notes the lines that go and come. Returns whether anything differs.
function compare(   at, number) {
  split("", differs); split("", dropped); split("", added); split("", added_count); split("", declared_count)
  drop_count = has_like = 0
  for (at = 1; at <= key_count; at++) note_declared(keys[at])
  for (at = 1; at <= where_count; at++) note_declared(where_key[at])
  find_meant()
  if ("absent" in wish) {
    for (at = 1; at <= meant_count; at++) drop(0, meant[at], part_end[meant[at]])
  } else if (meant_count) {
    for (number = 1; number <= key_count; number++) set_in_parts(number)
    if ("exclusive" in wish) for (at = 1; at <= meant_count; at++) drop_undeclared(meant[at])
  } else add_section()
  for (number = 1; number <= key_count; number++) report_forms(number)
  if (("section" in wish) && !meant_count) report_headers(wish["section"])
  for (number in differs) return 1
  return 0
}

# A repeated header either continues its section, or begins another thing, such as a peer of WireGuard.
function is_repeated() { return meant_count > 1 && !("chosen" in wish) }

function print_report(   is_different, number) {
  is_different = compare()
  for (number in differs) print "differs", number
  if (is_different && is_repeated()) print "repeated"
  printf "\n%cfound\n", 0
}

function insert_after(place, end,   until, number) {
  until = next_of(place)
  for (number = 1; number <= added_count[place]; number++) {
    lines[++last_id] = added[place, number]
    ending[last_id] = end
    link(previous_of(until), last_id)
    link(last_id, until)
  }
  classify_between(place, until)
}

# Removes the dropped lines that follow each other from this one on.
function remove_from(line,   previous) {
  for (previous = previous_of(line); line in dropped; line = next_of(line)) { forget(line); delete dropped[line] }
  link(previous, line)
  classify_between(previous, line)
}

function commit(   end, place, at) {
  end = ending[next_of(0)]
  for (place in added_count) insert_after(place + 0, end)
  for (at = 1; at <= drop_count; at++) if (drops[at] in dropped) remove_from(drops[at])
  file_separator = ""
  is_separator_known = 0
}

function edit(   is_different) {
  is_different = compare()
  if (is_different && is_repeated()) exit 4
  if (has_like) exit 5
  if (is_different) commit()
  return is_different
}

END {
  load_file()
  if (count > ended) ending[count] = ending[1]
  last_id = count
  for (declaration = 1; declaration <= declarations; declaration++) {
    choose_wishes(declaration)
    if (report) print_report()
    else if (edit()) is_edited = 1
  }
  if (report) exit
  if (!is_edited && closes != "true") exit 3
  printf "%s", mark
  for (at = next_of(0); at != LAST; at = next_of(at)) printf "%s", lines[at] ending[at] newline
}
