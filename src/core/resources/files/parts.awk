# Reads the results of finders whose labels are the numbers of `parts`, then `text`, and then the lines of their file.
# After a failed run, the file may have the part of an earlier trace. So a part may have several results, of which the
# first with ranges counts. Without the text, it prints the edits of splice.awk that remove all parts. With it, it prints
# each part's result, its lines after `= `, and the end that edit-type.ts expects.
function note_ranges(part, result,   words, total, at, line) {
  total = split(result, words, " ")
  for (at = 1; at < total; at += 2) {
    edits[++edit_count] = "range 0 " words[at] " " words[at + 1]
    for (line = words[at] + 0; line <= words[at + 1] + 0; line++) texts[own[part, ++own_count[part]] = line]
  }
}

has_text { if (++line in texts) texts[line] = $0; next }
$0 == "text" { has_text = 1; next }
{
  part = substr($0, 1, index($0, ":") - 1)
  result = substr($0, length(part) + 2)
  if (result != "" && !own_count[part]) note_ranges(part, results[part] = result)
}

END {
  for (at = 1; !has_text && at <= edit_count; at++) print edits[at]
  for (part = 1; has_text && part <= parts; part++) {
    print results[part]
    for (at = 1; at <= own_count[part]; at++) print "= " texts[own[part, at]]
    printf "\n%cfound\n", 0
  }
}
