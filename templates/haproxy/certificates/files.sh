# shellcheck shell=sh disable=SC2034,SC2154

# A served file has the line `# from DIRECTORY`, the key, the chain, and the mark of the secret certificates-key.
# The copy in Consul lacks the mark, because only that secret decrypts it.

# exists until HAProxy has loaded all files
unloaded=$served/../unloaded

file_of() { echo "$served/$(name_of "$1").pem"; }

# Prints `KIND DOMAIN` for each domain that gets its certificate from a CA.
domains() { sed '/^own /d' "$own/domains"; }

# Sets `mark`. The copy keeps it true to the key if a rotation replaces the file meanwhile.
read_identity() {
  cp "$own/identity" "$work/identity"
  mark="# certificates-key $(sha256sum <"$work/identity" | cut -c 1-16)"
}

# Sets `starts` and `ends` of the certificate in a file.
read_life() {
  starts=$(date -d "$(openssl x509 -noout -startdate -dateopt iso_8601 -in "$1" | cut -d = -f 2)" +%s)
  ends=$(date -d "$(openssl x509 -noout -enddate -dateopt iso_8601 -in "$1" | cut -d = -f 2)" +%s)
}

issuer_of() { [ ! -e "$1" ] || sed -n '1s/^# from //p' "$1"; }

is_staging() { case $1 in *staging*) ;; *) return 1 ;; esac; }

# ca_for FILE ...: prints the CA of the domain that has these certificates. A staging CA never replaces a real one.
ca_for() {
  for one; do
    issuer=$(issuer_of "$one")
    if [ -n "$issuer" ] && is_staging "$authority" && ! is_staging "$issuer"; then
      printf '%s\n' "$issuer"
      return
    fi
  done
  printf '%s\n' "$authority"
}

# Succeeds if the file is from the right CA, and not from before a rotation.
is_current() { [ "$(issuer_of "$1")" = "$(ca_for "$1")" ] && [ "$(tail -n 1 "$1")" = "$mark" ]; }

# A certificate is renewed in the last third of its life.
is_due() {
  is_current "$(file_of "$1")" || return 0
  read_life "$(file_of "$1")"
  [ $((ends - $(date +%s))) -lt $(((ends - starts) / 3)) ]
}

marked() { cat "$1" && echo "$mark"; }

# serve FILE DOMAIN: HAProxy never sees half a file.
serve() {
  marked "$1" >"$served/../.next"
  : >"$unloaded"
  mv "$served/../.next" "$(file_of "$2")"
}

# A reload loses no request. If it fails, the next run repeats it.
reload() {
  [ -e "$unloaded" ] || return 0
  if ! systemctl -q is-active haproxy.service || systemctl reload haproxy.service; then rm -f "$unloaded"; else failed=1; fi
}

# take DOMAIN: serves the certificate that another host got.
take() {
  consul GET "kv/$place/pem/$(name_of "$1")?raw" || return 0
  # a copy from before a rotation does not open, and will be replaced
  age -d -i "$work/identity" "$work/answer" >"$work/pem" 2>/dev/null || return 0
  file=$(file_of "$1")
  [ "$(issuer_of "$work/pem")" = "$(ca_for "$work/pem" "$file")" ] || return 0
  ! marked "$work/pem" | cmp -s - "$file" || return 0
  # A restored Consul may have an older one. The start decides, because a newer one may end earlier.
  if is_current "$file"; then
    read_life "$file"
    mine=$starts
    read_life "$work/pem"
    [ "$starts" -ge "$mine" ] || return 0
  fi
  serve "$work/pem" "$1"
  echo "$1: installed the certificate from Consul"
}

take_all() {
  domains | while read -r _ domain; do take "$domain"; done
  reload
}

# share FILE DOMAIN
share() {
  age -e -i "$work/identity" "$1" >"$work/sealed"
  consul PUT "kv/$place/pem/$(name_of "$2")" --retry 5 --data-binary "@$work/sealed" ||
    echo "$2: other hosts do not get the certificate: $(consul_error)"
}
