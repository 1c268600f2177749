# Reads the wishes of several declarations, with `next` between them, and then an INI file. With the variable `report`, it
# prints the differences of each, and the end that `probe_member` prints. Otherwise it prints the file after all of them.
# It then exits with 3 if nothing differs and `closes` is not true, 4 for `repeated`, and 5 for a `like`.
#
#   wishes   section NAME, where KEY=VALUE, key KEY and then its `value TEXT` or `flag`, separator TEXT, usual TEXT,
#            and the switches ignoreCase, exactKeys, keepOthers, exclusive, header, chosen, absent and outline
#   report   `differs N` and each `old N LINE` for the N-th key, or 0 for the section; `repeated`;
#            `new N TEXT` with the text before a new value; `like N FORM LINE_NUMBER` for the forms of ini-forms.ts
#   outline  in place of both: `part FROM TO HAS_OTHERS` for each section of that name, and `set N FROM TO:VALUE`
#            for each setting of the N-th key in it
function trim(text) {
  sub(/^[ \t]+/, "", text)
  sub(/[ \t]+$/, "", text)
  return text
}

function fold(name) { return ("ignoreCase" in wish) ? tolower(name) : name "" }
function indent_of(text) { match(text, /^[ \t]*/); return substr(text, 1, RLENGTH) }
function looks_like_setting(text) { return text ~ /^[ \t]*[A-Za-z_][-A-Za-z0-9_.:* \t]*(\[\])?[ \t]*=([^=]|$)/ }

# Whether a line sets a key. If so, `head` is its text before the value, and `tail` the value, or FLAG without one.
function sets(text, key,   start, rest) {
  start = length(indent_of(text))
  if (fold(substr(text, start + 1, length(key))) != fold(key)) return 0
  rest = substr(text, start + length(key) + 1)
  if (rest ~ /^[ \t]*$|^[ \t]+[#;]/) { head = ""; tail = FLAG; return 1 }
  # a colon may be a part of a longer key, as in Samba's fruit:model
  if (rest ~ /^(:|[ \t]+:[ \t]*)[A-Za-z_][A-Za-z0-9_ ]*=/ || !match(rest, /^[ \t]*[=:][ \t]*/)) return 0
  head = substr(text, 1, start + length(key) + RLENGTH)
  tail = trim(substr(rest, RLENGTH + 1))
  if (head ~ / =$/ && tail == "") head = head " "
  return 1
}

# systemd continues a value after a backslash, and Python on a deeper line. Samba and git indent settings freely.
function continues(text, first, previous) {
  if (previous ~ /[ \t]\\$/) return 1
  if (previous ~ /\\$/) return text ~ /^[ \t]/ || !(looks_like_setting(text) || text ~ /^\[/)
  if (first !~ /[=:]/ || length(indent_of(text)) <= length(indent_of(first)) || text ~ /^[ \t]*\[.*\][ \t]*$/) return 0
  return !looks_like_setting(text) || first ~ /^[^ \t=]+[ \t]*=[ \t]*$/ || previous ~ /,$/
}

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
  split("", wish); split("", values); split("", value_count); split("", differs); split("", meant_parts)
  key_count = where_count = meant_count = has_like = 0
  for (at = 1; at <= wish_count[declaration]; at++) read_wish(wish_lines[declaration, at])
  separator = wish_separator()
}

function wish_separator(   chosen) {
  chosen = ("separator" in wish) ? wish["separator"] : file_separator
  return chosen == "" ? wish["usual"] : chosen
}

function read_line(text) {
  if (++count == 1 && sub(/^\357\273\277/, "", text)) mark = "\357\273\277"
  ending[count] = sub(/\r$/, "", text) ? "\r" : ""
  lines[count] = text
}

# The line that closes a quoted value, as in PHP, or the first line itself.
function closing_line(first,   at) {
  if (lines[first] !~ /^[^="]*=[ \t]*("|""")[^"]*$/) return first
  if (!first_quote) first_quote = first
  for (at = first + 1; at <= count && !index(lines[at], "\""); at++) continue
  return lines[at] ~ /^[^"]*("|""")[ \t]*$/ && lines[at] !~ /=[ \t]*"[ \t]*$/ ? at : first
}

# Part 0 precedes the first header. `setting_end` has the last line of each setting, by its first.
function classify(at,   text, name, last) {
  text = lines[at]
  if (setting && at <= setting_end[setting]) return
  if (text ~ /^[ \t]*([#;!]|$)/) is_remark[at]
  else if (setting && continues(text, lines[setting], lines[setting_end[setting]])) setting_end[setting] = at
  else if (text ~ /^[ \t]*\[.*\][ \t]*([#;].*)?$/) {
    name = trim(text)
    sub(/\][ \t]*([#;].*)?$/, "", name)
    names[++parts] = trim(substr(name, 2))
    name = letters_of(names[parts])
    alike[name, ++alike_count[name]] = parts
    part_start[parts] = at
    setting = 0
  } else {
    setting = at
    setting_end[at] = last = closing_line(at)
    # it may as well be a line of its own, after a quote that was never closed
    if (last > at && (looks_like_setting(lines[last]) || lines[last] ~ /^[ \t]*[#;]/)) is_unclear_end[last]
    indent[parts] = indent_of(text)
    if (file_separator != "" || !match(text, /[ \t]?=[ \t]?[^ \t]/)) return
    file_separator = RLENGTH > 2 ? " = " : "="
    separator_line = at
  }
}

function classify_from(first,   at) {
  setting = 0
  for (at = first; at <= count; at++) {
    classify(at)
    part_of[at] = parts
    if (!(at in is_remark)) part_end[parts] = at
    if (index(lines[at], "\r")) has_returns = 1
  }
}

function has_setting(part, key, value,   at) {
  for (at = part_start[part] + 1; at <= part_end[part]; at++)
    if ((at in setting_end) && sets(lines[at], key) && (value == ANY || tail == value)) return 1
  return 0
}

function is_meant(part,   at) {
  if (("section" in wish) ? part == 0 || fold(names[part]) != fold(wish["section"]) : part > 0) return 0
  for (at = 1; at <= where_count; at++) if (!has_setting(part, where_key[at], where_value[at])) return 0
  return 1
}

# `alike` has the parts by the letters of their names.
function find_meant(   name, at) {
  if (!("section" in wish)) return note_if_meant(0)
  name = letters_of(wish["section"])
  for (at = 1; at <= alike_count[name]; at++) note_if_meant(alike[name, at])
}

function note_if_meant(part) { if (is_meant(part)) { meant[++meant_count] = part; meant_parts[part] } }

function line_for(key, value) { return value == FLAG ? key : trim(key separator value) }
function keep_up_to(at) { if (at < last_kept) last_kept = at }
function add_after(at, text) { added[at, ++added_count[at]] = text; keep_up_to(at) }
function report_head(number, text) { if (report) print "new", number, text }

function drop(number, from, to,   at) {
  differs[number]
  keep_up_to(from - 1)
  for (at = from; at <= to; at++) {
    if (at in is_unclear_end) report_like(number, "quote", at)
    if (number > 0 && (at in is_remark)) continue
    dropped[at]
    if (report) print "old", number, lines[at]
  }
}

# A new key follows its example in a comment, or else the last setting of the part.
function place_for(part, key,   at, text, busy_until) {
  for (at = part_start[part] + 1; at <= count && part_of[at] == part; at++) {
    if (at in setting_end) busy_until = setting_end[at]
    text = lines[at]
    if (at < busy_until || !sub(/^[ \t]*[#;]+/, "", text)) continue
    if (text ~ /^[ \t]*\[.*\][ \t]*$/) break
    if (sets(text, key) && head ~ /=/) return at
  }
  return part_end[part] + 0
}

function report_like(number, form, at) {
  if (form != "both" && form != "quote" && ("exactKeys" in wish)) return
  has_like = 1
  if (report) print "like", number, form, at
}

function spelling_in(text, key) { return substr(text, length(indent_of(text)) + 1, length(key)) }

# Python reads a deeper line as a part of the value above it, and Samba as a setting.
function report_deeper(number, first,   at) {
  for (at = setting_end[first] + 1; at in is_remark; at++) continue
  if ((at in setting_end) && length(indent_of(lines[at])) > length(indent_of(lines[first]))) report_like(number, "deeper", at)
}

function set_key(part, number,   key, at, found, starts, old, is_there, is_equal, place, start, value) {
  key = keys[number]
  for (at = part_start[part] + 1; at <= part_end[part]; at++) {
    if (!(at in setting_end) || !sets(lines[at], key)) continue
    starts[++found] = at
    old[found] = setting_end[at] == at ? tail : ANY
    is_there[old[found]]
    start = head
  }
  is_equal = found + 0 == value_count[number] + 0
  for (at = 1; at <= found; at++) if (old[at] != values[number, at]) is_equal = 0
  if (is_equal) return
  for (at = 1; at <= found && !("keepOthers" in wish); at++) {
    report_deeper(number, starts[at])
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
    report_head(number, start == "" || ("separator" in wish) ? key separator : start)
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

function is_declared(text,   number) {
  for (number = 1; number <= key_count; number++) if (sets(text, keys[number])) return 1
  for (number = 1; number <= where_count; number++) if (sets(text, where_key[number])) return 1
  return 0
}

function drop_undeclared(part,   at) {
  for (at = part_start[part] + 1; at <= part_end[part]; at++)
    if ((at in setting_end) && !is_declared(lines[at])) drop(0, at, setting_end[at])
}

function add_section(   number, at, is_needed) {
  if ("header" in wish) { differs[0]; is_needed = 1 }
  for (number = 1; number <= key_count; number++) if (value_count[number]) { differs[number]; is_needed = 1 }
  if (!is_needed) return
  for (number = 1; number <= key_count; number++) report_head(number, keys[number] separator)
  if (trim(lines[count]) != "") add_after(count, "")
  add_after(count, "[" wish["section"] "]")
  for (at = 1; at <= where_count; at++) add_after(count, line_for(where_key[at], where_value[at]))
  for (number = 1; number <= key_count; number++)
    for (at = 1; at <= value_count[number]; at++) add_after(count, line_for(keys[number], values[number, at]))
}

function letters_of(text) { gsub(/[-_ \t"\047]/, "", text); return tolower(text) }

# How a line that does not set a key resembles one that does, or "". Each form has the key's letters.
function form_of(text, key, letters,   rest) {
  if (!index(letters_of(text), letters)) return ""
  if (sets(tolower(text), tolower(key))) return "case"
  rest = text
  if (sub(/^[ \t]*export[ \t]+/, "", rest) && sets(rest, key)) return "export"
  if (sets(letters_of(text), letters)) return "spelling"
  rest = tolower(trim(text))
  return index(rest, tolower(key)) == 1 && substr(rest, length(key) + 1) ~ /^[ \t]+[^=]+$/ ? "space" : ""
}

function report_forms(number,   key, letters, at, form, is_new, from, to) {
  key = keys[number]
  letters = letters_of(key)
  is_new = !("section" in wish) && value_count[number] && !has_setting(0, key, ANY)
  from = 1
  to = count
  # no form outside of its section applies then
  if (("section" in wish) && parts && !has_returns) {
    if (!meant_count) return
    from = part_start[meant[1]]
    to = part_end[meant[meant_count]]
  }
  for (at = from; at <= to; at++) {
    form = ""
    if (index(lines[at], "\r" key)) form = "return"
    else if (!(at in setting_end) || (at in dropped)) continue
    else if (part_of[at] in meant_parts) { if ((form = form_of(lines[at], key, letters)) && is_declared(lines[at])) continue }
    else if (is_new && sets(lines[at], key)) form = "section"
    else if (!parts && sets(lines[at], key)) form = "top"
    if (form) { report_like(number, form, at); return }
  }
}

function report_headers(name,   letters, at, part) {
  letters = letters_of(name)
  for (at = 1; at <= alike_count[letters]; at++) {
    part = alike[letters, at]
    if (fold(names[part]) != fold(name)) report_like(0, tolower(names[part]) == tolower(name) ? "case" : "spelling", part_start[part])
  }
}

# A section has the empty line that `add_section` puts before it. The first of a file has that of the next.
function print_outline(part,   from, to, at, number, is_own, others, found) {
  from = part_start[part] + 0
  to = part_end[part] + 0
  for (at = from + 1; at <= count && part_of[at] == part; at++) {
    is_own = 0
    for (number = 1; number <= key_count && !is_own; number++) {
      if (!(at in setting_end) || !(is_own = sets(lines[at], keys[number]))) continue
      found = found "\nset " number " " at " " setting_end[at] ":" (setting_end[at] > at ? "" : tail == FLAG ? "flag" : "=" tail)
    }
    if (!is_own && trim(lines[at]) != "") others = 1
  }
  if (from > 1 && lines[from - 1] == "") from--
  else if (from == 1 && to < count && lines[to + 1] == "") to++
  print "part", from, to, (others + 0) found
}

# A file whose lines end with CR alone was read as one line.
function split_at_returns(text,   at) {
  newline = ""
  count = split(text, lines, "\r")
  for (at = 1; at <= count; at++) ending[at] = "\r"
}

# Notes the lines that go and come. Returns whether anything differs.
function compare(   at, number) {
  last_kept = count
  if ("absent" in wish) {
    for (at = 1; at <= meant_count; at++) drop(0, part_start[meant[at]], part_end[meant[at]])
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

# Forgets how the lines were classified, from the start of this part on.
function forget_from(part, first,   at) {
  for (at = first; at <= count; at++) { delete setting_end[at]; delete is_remark[at]; delete is_unclear_end[at] }
  for (; parts >= part; parts--) {
    if (parts) alike_count[letters_of(names[parts])]--
    delete part_end[parts]
    delete indent[parts]
  }
  if (parts < 0) parts = 0
  if (separator_line >= first) file_separator = ""
  if (first_quote >= first) first_quote = 0
}

# Makes the noted changes. The parts before them stay classified, unless a quote there makes later lines matter.
function commit(   part, first, at, number, texts, ends, total, usual_end) {
  part = part_of[first_quote && first_quote < last_kept ? first_quote : last_kept] + 0
  first = part ? part_start[part] : 1
  usual_end = ending[1]
  for (at = part ? first : 0; at <= count; at++) {
    if (at && !(at in dropped)) { texts[++total] = lines[at]; ends[total] = ending[at] }
    if (!(at in added_count)) continue
    for (number = 1; number <= added_count[at]; number++) { texts[++total] = added[at, number]; ends[total] = usual_end }
  }
  forget_from(part, first)
  for (at = first; at <= count; at++) { delete lines[at]; delete ending[at] }
  count = first - 1
  for (at = 1; at <= total; at++) { lines[++count] = texts[at]; ending[count] = ends[at] }
  classify_from(first)
}

function edit(   is_different) {
  is_different = compare()
  if (is_different && is_repeated()) exit 4
  if (has_like) exit 5
  if (is_different) commit()
  return is_different
}

BEGIN { newline = "\n"; FLAG = "\nflag"; ANY = "\nany"; count = parts = 0; declarations = 1 }
NR == FNR && $0 == "next" { declarations++; next }
NR == FNR { wish_lines[declarations, ++wish_count[declarations]] = $0; next }
{ read_line($0) }

END {
  if (count == 1 && index(lines[1], "\r")) split_at_returns(lines[1] "")
  if (count > ended) ending[count] = ending[1]
  classify_from(1)
  for (declaration = 1; declaration <= declarations; declaration++) {
    choose_wishes(declaration)
    find_meant()
    if ("outline" in wish) {
      for (at = 1; newline != "" && at <= meant_count; at++) print_outline(meant[at])
    } else if (report) print_report()
    else if (edit()) is_edited = 1
    split("", dropped); split("", added); split("", added_count)
  }
  if (report) exit
  if (!is_edited && closes != "true") exit 3
  printf "%s", mark
  for (at = 1; at <= count; at++) printf "%s", lines[at] ending[at] newline
}
