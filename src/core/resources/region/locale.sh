# shellcheck shell=dash
# Source: locale-gen(8), locale.gen(5), locale(1)
. ../files/edit.sh

# find_locale NAME
# Prints the line of its input for this locale.
find_locale() { name=$1 LC_ALL=C awk -f locale-entry.awk; }

# print_locale_entry NAME FILE…
print_locale_entry() {
  local name="$1" file
  shift
  for file; do [ ! -f "$file" ] || cat -- "$file"; done | find_locale "$name"
}

# print_listed_locale NAME
# Ubuntu's language packs have lists of their own.
print_listed_locale() { print_locale_entry "$1" /etc/locale.gen /var/lib/locales/supported.d/*; }

# print_supported_locale NAME
print_supported_locale() { print_locale_entry "$1" /usr/local/share/i18n/SUPPORTED /usr/share/i18n/SUPPORTED; }

# locale_works NAME
# `locale` only warns of a locale that it cannot load.
locale_works() {
  local warning
  warning=$(env LC_ALL="$1" locale 2>&1 >/dev/null) && [ -z "$warning" ]
}

# locale_is_packaged NAME
# The C library and the package locales-all bring locales that locale-gen does not delete.
locale_is_packaged() {
  case $1 in C | POSIX) return 0 ;; esac
  [ -n "$(find /usr/lib/locale -mindepth 1 -maxdepth 1 ! -type f -printf '%f\n' 2>/dev/null | find_locale "$1")" ]
}

# probe_locale NAME
probe_locale() {
  [ ! -x /usr/sbin/locale-gen ] || echo installed
  [ -z "$(print_supported_locale "$1")" ] || echo supported
  [ -z "$(print_listed_locale "$1")" ] || echo listed
  if locale_works "$1"; then echo generated; fi
  if locale_is_packaged "$1"; then echo packaged; fi
}

# generate_locale NAME
# Without --keep-existing, locale-gen first deletes all locales, also those that it does not list.
generate_locale() {
  local name="$1"
  if locale_is_packaged "$name" && locale_works "$name"; then return 0; fi
  [ -x /usr/sbin/locale-gen ] || fail_with 'the package locales is not installed'
  [ -n "$(print_listed_locale "$name")" ] || (list_locale "$name")
  locale_works "$name" || timeout 900 locale-gen --keep-existing
  locale_works "$name" || fail_with "locale-gen did not generate $name"
}

# list_locale NAME
# It needs a subshell.
list_locale() {
  locale_entry=$(print_supported_locale "$1")
  [ -n "$locale_entry" ] || fail_with "/usr/share/i18n/SUPPORTED does not have $1"
  begin_edit /etc/locale.gen false
  write_step 0644 splice_locale
  end_edit
}

# The line takes the place of its comment.
search_locale() { search_together 'start 1' "^#\\s*\\Q$locale_entry\\E\\s*\$"; }
splice_locale() { splice_lines print_new_locale search_locale 'line 1 1 1 last last 0 0'; }

print_new_locale() { printf '%s\n' "$locale_entry"; }
