# Follows block-file.awk. It prints each block with its markers, and the end that edit-type.ts expects. The first block
# is Ansible's, which stands in for a missing one. A block with wrong markers has only its BEGIN.
function print_lines(block,   at) { for (at = first_of(block); at <= last_of(block); at++) print lines[at] }

END {
  for (block = 2; block <= blocks; block++) {
    if (is_whole(block)) print_lines(block)
    else if (!is_missing(block)) print begin_of[block]
    else if (is_whole(1)) print_lines(1)
    printf "\n%cfound\n", 0
  }
}
