# Follows searches.awk. For each `member SEARCH PREFERRED` it prints the matches, and the end that edit-type.ts expects.
# If lines match PREFERRED, it prints only these, and then a NUL if SEARCH has more.
function print_matches(search, preferred,   chosen, at) {
  chosen = match_count[preferred] ? preferred : search
  for (at = 1; at <= match_count[chosen]; at++) print matched_text[matches[chosen, at]]
  if (match_count[search] > match_count[chosen]) printf "%c\n", 0
  printf "\n%cfound\n", 0
}

$2 in failure { printf "%s\n%cfailed\n", failure[$2], 0; next }
{ print_matches($2, $3) }
