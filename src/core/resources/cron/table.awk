# Reads entries, then `table`, and then a table of cron. An entry starts with `job NAME` or `variable NAME`, and may have:
#
#   line TEXT                   the wanted line. Without it, the entry is removed
#   after NAME, before NAME     the place of a new variable
#   was TEXT                    it changes only if this is its one old line
#   note TEXT                   for the mode `missing`
#
# In the `mode` `report`, it prints `entry` for each, each `old LINE`, and `differs`. In `missing`, it prints the note of
# each entry that would be added. In `edit`, it prints the table after all of them.
# A job follows a comment with its name. Source: crontab(5), and Ansible's module cron for the comment
function is_marker(text) { return index(text, "#Ansible: ") == 1 }

# A disabled job counts too.
function is_job(text) {
  return text ~ /^[ \t]*#?[ \t]*(@[a-z]+[ \t]|[0-9*][^ \t]*[ \t]+[0-9*][^ \t]*[ \t]+[0-9*])/
}

# The line without the spacing and the quotes that cron ignores.
function meaning(kind, text,   fields, result) {
  sub(/^[ \t]+/, "", text)
  sub(/[ \t]+$/, "", text)
  if (kind == "variable") {
    sub(/^[^=]*=[ \t]*/, "", text)
    return text ~ /^".*"$|^'.*'$/ ? substr(text, 2, length(text) - 2) : text
  }
  for (fields = (text ~ /^#?@/ ? 1 : 5) + has_users; fields > 0 && match(text, /[ \t]+/); fields--) {
    result = result substr(text, 1, RSTART - 1) " "
    text = substr(text, RSTART + RLENGTH)
  }
  return result text
}

# Lines are indexed as a marker, a variable or a job.
function term_of(text) {
  if (is_marker(text)) { sub(/[ \t\r]+$/, "", text); return text }
  if (text !~ /^[ \t]*[A-Za-z_][A-Za-z0-9_]*[ \t]*=/) return "job " meaning("job", text)
  match(text, /[A-Za-z0-9_]+/)
  return "variable " substr(text, RSTART, RLENGTH)
}

function index_line(line,   term) { term = term_of(lines[line]); indexed[term, ++indexed_count[term]] = line }

# Puts the remaining lines with this term into `found`, and returns their number.
function look_up(term, found,   at, total) {
  for (at = 1; at <= indexed_count[term]; at++) if (!(indexed[term, at] in dropped)) found[++total] = indexed[term, at]
  return total + 0
}

function is_wanted(text) { return wanted != "" && meaning(kind, text) "" == meaning(kind, wanted) "" }

# An empty text removes the line.
function replace(at, text) {
  if (!is_marker(lines[at])) old = old "old " lines[at] "\n"
  replaced[at] = text
  differs = 1
}

function add_before(at, text) { added[++added_count] = text; place = at; differs = 1 }

function set_variable(name,   found, total, at) {
  total = look_up("variable " name, found)
  for (at = 1; at <= total; at++) if (!is_wanted(lines[found[at]])) replace(found[at], wanted)
  if (total || wanted == "") return
  if (look_up("variable " wish[entry, "after"], found)) add_before(next_of(found[1]), wanted)
  else add_before(look_up("variable " wish[entry, "before"], found) ? found[1] : next_of(0), wanted)
}

function set_job(marker,   found, total, at, job, is_done) {
  is_done = wanted == ""
  total = look_up(marker, found)
  for (at = 1; at <= total; at++) {
    job = next_of(found[at])
    if (is_done || !is_job(lines[job])) replace(found[at], "")
    if (!is_job(lines[job])) continue
    if (is_done || !is_wanted(lines[job])) replace(job, is_done ? "" : wanted)
    is_done = 1
  }
  if (!is_done) add_job(marker)
}

# The first line with this term that has no name, or LAST. `passed` counts those that are known to have one.
function unnamed_copy(term,   job) {
  for (; passed[term] < indexed_count[term]; passed[term]++) {
    job = indexed[term, passed[term] + 1]
    if (!(job in dropped) && !is_marker(lines[previous_of(job)])) return job
  }
  return LAST
}

# The same job without a name would run twice.
function add_job(marker,   job) {
  job = unnamed_copy(term_of(wanted))
  if (job != LAST) replace(job, "")
  add_before(job, marker)
  add_before(job, wanted)
}

function compare() {
  split("", replaced)
  old = ""
  differs = added_count = 0
  kind = kinds[entry]
  wanted = wish[entry, "line"] ""
  if (kind == "job") set_job("#Ansible: " wish[entry, kind]); else set_variable(wish[entry, kind])
}

function commit(   at) {
  for (at = 1; at <= added_count; at++) {
    lines[++last_id] = added[at]
    link(previous_of(place), last_id)
    link(last_id, place)
    index_line(last_id)
  }
  for (at in replaced) {
    lines[at] = replaced[at]
    if (replaced[at] == "") { dropped[at]; link(previous_of(at + 0), next_of(at + 0)) }
  }
}

has_table { lines[++count] = $0; index_line(count); next }
$0 == "table" { has_table = 1; next }
$1 == "job" || $1 == "variable" { kinds[++entries] = $1 }
{ wish[entries, $1] = substr($0, length($1) + 2) }

END {
  link(last_id = count, LAST)
  for (entry = 1; entry <= entries; entry++) {
    compare()
    if (mode == "report") printf "entry\n%s%s", old, differs ? "differs\n" : ""
    else if (!((entry, "was") in wish) || old == "old " wish[entry, "was"] "\n") commit()
    if (mode == "missing" && differs && old == "") print wish[entry, "note"]
  }
  if (mode == "edit") for (at = next_of(0); at != LAST; at = next_of(at)) print lines[at]
}
