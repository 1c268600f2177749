# Reads the output of `docker compose config`, and prints only these lines, because the rest may hold secrets:
#
#   project NAME
#   service NAME   for each service of the active profiles
#   job NAME       another service waits for its end
#   idle NAME      it has no replicas
#   built NAME     it has a `build`
#   image NAME REFERENCE
#   copies configs|secrets   one of them is not mounted from a file
function bare(word) {
  gsub(/["']|:$/, "", word)
  return word
}

/^name: / { print "project", bare($2) }
/^[^ ]/ { section = $1 }
section ~ /^(configs|secrets):$/ && /^    (content|environment): / { print "copies", bare(section) }
section != "services:" { next }

/^  [^ ]/ { print "service", service = bare($1) }
/^    [^ ]/ { key = $1 }
/^      [^ ]/ { inner_key = bare($1) }

/^    build:/ { print "built", service }
/^    image: / { print "image", service, bare($2) }
/^    scale: 0$/ || (key == "deploy:" && /^      replicas: 0$/) { print "idle", service }
key == "depends_on:" && /^        condition: service_completed_successfully$/ { print "job", inner_key }
