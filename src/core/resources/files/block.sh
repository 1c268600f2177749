# shellcheck shell=dash
. ./edit.sh

# print_block PATH BEGIN END SCRIPT FALLBACK
# Prints the block with a SCRIPT of sed, or with the FALLBACK if the file has neither marker.
print_block() {
  local path="$1" script="$4"
  LC_ALL=C grep -qF -e "$2" -e "$3" -- "$path" || [ $? != 1 ] || script=$5
  LC_ALL=C sed -n -e '1s/^\xef\xbb\xbf//' -e "$script" -- "$path"
}
