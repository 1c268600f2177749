# Reads the results of the searches of searches.ts. For each start of grep, the input has `search`, then
# `start NUMBER TEXT` for each of its searches, the output of `grep -n`, and perhaps `failed REASON`.
#
# By the number of a search, `match_count` and `matches` have its line numbers, and `failure` why they are unknown.
# With the variable `keeps_text`, `matched_text` has the lines by their numbers.
function search_for(text,   size) {
  sub(/^[ \t\013\014\r#;]+/, "", text)
  for (size in start_sizes) if (tolower(substr(text, 1, size + 0)) in search_of) return search_of[tolower(substr(text, 1, size + 0))]
}

function note_match(line, text,   number) {
  number = search_for(text)
  matches[number, ++match_count[number]] = line
  if (keeps_text) matched_text[line] = text
}

function note_start(number, text) { search_of[text] = number; start_sizes[length(text)] }

function note_failure(reason,   text) {
  has_failure = 1
  for (text in search_of) failure[search_of[text]] = reason == "" ? "the file cannot be searched" : reason
}

/^[0-9]/ { note_match(substr($0, 1, index($0, ":") - 1) + 0, substr($0, index($0, ":") + 1)); next }
$1 == "search" { split("", search_of); split("", start_sizes); next }
$1 == "start" { note_start($2, substr($0, length("start " $2) + 2)); next }
$1 == "failed" { note_failure(substr($0, length("failed ") + 1)); next }
$0 == "" { next }
