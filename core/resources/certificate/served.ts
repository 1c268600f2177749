import { quote } from '../../remote/shell.ts'

/**
 * A check for `ready`: the server at an address presents the first certificate of a file.
 * Every run checks this, so it calls openssl only once and does not load the host's CAs.
 * Source: openssl-s_client(1)
 */
export const servesCertificate = (address: string, path: string): string => `
served=$(timeout 5 openssl s_client -no-CAfile -no-CApath -connect ${quote(address)} </dev/null 2>/dev/null) || :
case $served in *'-----BEGIN C'*) ;; *) echo 'it shows no certificate'; exit 1 ;; esac
first_certificate() {
  text=
  while IFS= read -r line || [ -n "$line" ]; do
    case $text$line in '-----BEGIN C'*) text=$text$line ;; *) [ "$1" = anywhere ] || break ;; esac
    case $line in '-----END C'*) break ;; esac
  done
}
first_certificate anywhere <<CARAVAN_SERVED
$served
CARAVAN_SERVED
served=$text text=
first_certificate first <${quote(path)}
[ "$text" = "$served" ] || { echo 'it serves another certificate'; exit 1; }`
