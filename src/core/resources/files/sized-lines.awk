# Reads the markers of in-block.awk, then `text`, and then a file. It prints `LINE_NUMBER TEXT` for each line outside of
# blocks that has one of the `lengths`.
BEGIN { for (at = split(lengths, words, " "); at; at--) wanted[words[at]] }

!has_text { has_text = $0 == "text"; next }
{ number++ }
!is_in_block($0) && (length($0) in wanted) { print number, $0 }
