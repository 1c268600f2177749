# The lines of a file as a list from 0 to LAST, so that an edit moves no other line. The file's own lines keep their
# numbers, and new ones get higher numbers. The list stores only what differs from the file, which may be large.
function next_of(line) { return (line in after) ? after[line] : line + 1 }
function previous_of(line) { return (line in before) ? before[line] : line - 1 }
function link(first, second) { after[first] = second; before[second] = first }

BEGIN { LAST = -1; count = 0 }
