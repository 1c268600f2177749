# shellcheck shell=dash

# print_blocks PATH MARKERS
# Follows `describe_shared`. MARKERS are the lines for block-file.awk.
print_blocks() { printf '%s\n' "$2" | LC_ALL=C awk -f block-file.awk -f block.awk - "$1"; }
