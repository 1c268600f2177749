# Reads the output of `namei -l`, and prints the lines of `writers_of`. `me` is the name of the current user,
# or "" if that is the owner of /. The user "," stands for several users.

# "" for a group without members, such as staff, to which Debian gave /usr/local
function member_of(group,   query, line, field, gid, found) {
  query = "getent group " group
  if (group !~ /^[A-Za-z0-9_.-]+$/ || (query | getline line) < 1) return ","
  split(line, field, ":")
  gid = field[3]
  found = field[4]
  while (("getent passwd" | getline line) > 0) {
    split(line, field, ":")
    if (field[4] == gid && field[3] != 0 && found != field[1]) found = found == "" ? field[1] : ","
  }
  close("getent passwd")
  close(query)
  return found ~ /,/ ? "," : found
}

function add_writer(user, reason) {
  if (user == "," || (writer != "" && writer != user)) {
    if (!many) many = reason
  } else if (writer == "") {
    writer = user
    why = reason
  }
}

# `many`, `ownerless` and `open` are reasons, or "".
function print_verdict() {
  if (many) print "many " many
  else if (ownerless) print "many " ownerless
  else if (writer != "") print "user:" writer " " why
  else if (!open) print "-"
  else if (is_missing) print "missing " open
  else print "sticky " open
}

# the next path
/^f: / {
  if (paths++) print_verdict()
  many = ownerless = writer = open = directory = is_missing = is_shared = is_linked = ""
  next
}
/^-[-rwxsStT]+ / { next }
!/^[dl][-rwxsStT]+ / { is_missing = 1; next }

# MODE OWNER GROUP NAME
{
  name = $0
  sub(/^[^ ]+ +[^ ]+ +[^ ]+ +/, "", name)
  if (me == "" && name == "/") me = $2
  is_users = $2 != "root" && $2 != me
}

/^l/ {
  sub(/ -> .*/, "", name)
  if (is_users) add_writer($2, directory "/" name " belongs to " $2)
  else if (open && (writer == "" || !is_shared)) add_writer(",", open)
  is_linked = writer != "" || ownerless != ""
}

/^d/ {
  directory = name == "/" ? "" : directory "/" name
  place = directory ? directory : "/"
  if (is_users && !is_linked) {
    if (is_shared && $2 != writer) writer = ""
    ownerless = ""
  }
  if (is_users) add_writer($2, place " belongs to " $2)

  open = ""
  is_sticky = $1 ~ /^d........[tT]/
  if (/^d.......w/) {
    open = place " can be changed by everybody"
    if (!is_sticky) add_writer(",", open)
  } else if (/^d....w/ && (member = member_of($3)) != "") {
    open = place " can be changed by the group " $3
    if (is_sticky) next
    is_shared = 1
    if (is_users) next
    if (member == ",") ownerless = open
    else add_writer(member, open)
  }
}

END { if (paths) print_verdict() }
