#!/bin/sh
# Gives a Debian 13 (the root of this process) the programs and settings that scripts most often do not expect.
set -eu

update-alternatives --quiet --set awk /usr/bin/gawk

echo 'de_DE.UTF-8 UTF-8' >/etc/locale.gen
locale-gen >/dev/null
echo LANG=de_DE.UTF-8 >/etc/default/locale

# Source: pam_umask(8)
sed -i '/pam_umask/d' /etc/pam.d/common-session /etc/pam.d/common-session-noninteractive
echo 'session optional pam_umask.so umask=0077 nousergroups' | tee -a /etc/pam.d/common-session >>/etc/pam.d/common-session-noninteractive

# Debian installs the Rust programs beside the usual ones. A diversion survives upgrades.
for program in /usr/lib/cargo/bin/coreutils/* /usr/lib/cargo/bin/sudo /usr/lib/cargo/bin/visudo; do
  [ -x "$program" ] || { echo "$program is missing" >&2 && exit 1; }
  # Debian's own packages call mv -Z, which the Rust program lacks
  [ "${program##*/}" != mv ] || continue
  for usual in "/usr/bin/${program##*/}" "/usr/sbin/${program##*/}"; do
    [ -e "$usual" ] || continue
    dpkg-divert --quiet --local --no-rename --divert "$usual.usual" "$usual"
    cp -a "$usual" "$usual.usual"
    ln -sf "$program" "$usual"
  done
done
