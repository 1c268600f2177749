# A line in a block belongs to that block. `end_of` has the last line of each block with a marker of its own, by the first.
# The function takes all lines of a file in their order.
function is_in_block(text) {
  if (block_end == "" && text ~ /^# BEGIN caravan /) block_end = "# END" substr(text, length("# BEGIN") + 1)
  else if (block_end == "" && (text in end_of)) block_end = end_of[text]
  if (block_end == "") return 0
  if (text == block_end) block_end = ""
  return 1
}

NR == FNR && $1 == "begins" && !has_text { block_begin = substr($0, length("begins ") + 1); next }
NR == FNR && $1 == "ends" && !has_text { end_of[block_begin] = substr($0, length("ends ") + 1); next }
