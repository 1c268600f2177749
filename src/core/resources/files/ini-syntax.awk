# Functions that read single lines of an INI file.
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

function name_in_header(text) {
  text = trim(text)
  sub(/\][ \t]*([#;].*)?$/, "", text)
  return trim(substr(text, 2))
}

function letters_of(text) { gsub(/[-_ \t"\047]/, "", text); return tolower(text) }

# Lines are indexed by terms, which only narrow a search. A key has the term of each line that sets it in any spelling.
function key_term(text) {
  if (match(text, /[=:#;]/)) text = substr(text, 1, RSTART - 1)
  text = letters_of(text)
  sub(/^(export)+/, "", text)
  return "key " text
}

# For a line with a space in place of "=".
function word_term(text) {
  match(text, /[^ \t]+/)
  return "word " tolower(substr(text, RSTART, RLENGTH))
}

# KEY=VALUE has the term of each line with that key and value.
function value_term(text) {
  sub(/[=: \t]+$/, "", text)
  sub(/^.*[=: \t]/, "", text)
  return "value " tolower(text)
}

function section_term(name) { return "section " letters_of(name) }

BEGIN { FLAG = "\nflag"; ANY = "\nany" }
