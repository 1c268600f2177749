# shellcheck shell=dash
# Every Debian has Perl, whose regular expressions are those of Python. Source: perlre(1), perlrun(1)
# shellcheck disable=SC2016 # these are the variables of Perl

# print_replaced PATH PATTERN REPLACEMENT
# In the replacement, \{1} is a group and \\ is a backslash.
print_replaced() {
  pattern="$2" replacement="$3" perl -0777 -pe '
    our ($pattern, $text) = @ENV{qw(pattern replacement)}; my $is_utf8 = utf8::decode($_);
    if ($is_utf8) { utf8::decode($pattern); utf8::decode($text) }
    sub filled { my @groups = @_; $text =~ s/\\(?:\{(\d+)\}|\\)/defined $1 ? $groups[$1] : "\\"/ger }
    s/$pattern/filled("$&", map { "$_" } @{^CAPTURE})/gme;
    utf8::encode($_) if $is_utf8' <"$1"
}

# compare_replaced PATH PATTERN REPLACEMENT
compare_replaced() {
  [ -f "$1" ] || { echo 'there is no such file' >&2; return 1; }
  print_replaced "$@" >/dev/null
  print_replaced "$@" | cmp -s - "$1" || echo differs
}

# write_replaced PATH PATTERN REPLACEMENT
write_replaced() {
  local path new
  path=$(realpath -e -- "$1")
  new="${path%/*}/.${path##*/}.caravan"
  cp -a --remove-destination -- "$path" "$new"
  print_replaced "$@" >"$new"
  mv -fT -- "$new" "$path"
}
