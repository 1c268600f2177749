import { quote } from '../../remote/shell.ts'
import { Secret } from '../../secrets/secret.ts'
import { declarationError } from '../common/declared.ts'
import { unexpectedOutput } from '../common/observe.ts'
import { checkAccess, type HttpAccess } from './access.ts'

const CURL = `silent
globoff
noproxy = "*"
connect-timeout = 3`

/** JSON never contains it unescaped. */
const SEPARATOR = '\x1e'

/**
 * Shell functions that call an API on the host. `accessOf` sets the API and the credentials.
 *
 * - `ask PATH [METHOD [JSON]]` sets `answer` and `code`: the HTTP status, 000 without a response, or 127 without curl.
 *   An API that refuses the connection, hangs, or takes 3 s to fail is not called again. A wait loop sets `down=`
 *   first.
 * - `prefetch PATH…` fetches the responses for the next `ask` calls, in that order, with one curl and one connection.
 *   If a response is slow or missing, it keeps none, and `ask` sends its own requests.
 * - `report` prints the response for `answersIn`. `said` prints it on one line, and `refused` adds the request.
 * - `field NAME [COUNT]` prints the first string or number with that name, or the first COUNT, for use in the script.
 *   It relies on these products writing JSON without white space.
 *
 * `$through` may be a wrapper command that runs curl elsewhere. No secret is an argument: curl reads its configuration
 * from stdin and the body from descriptor 3. In dash these are pipes, so nothing is written to disk.
 * Source: curl(1), "--config" and "--write-out"
 */
export const ASK = `
nl='
' down= through= _queue=
prefetch() {
  _queue= _queued="$api $access" _taken=0 _expected=
  case $down in *" $api "*) return 0 ;; esac
  for _next do
    _expected="\${_expected}GET $_next$nl" _taken=$((_taken + 2))
    set -- "$@" "$api$_next"
    shift
  done
  answer=$($through curl -q --config - "$@" <<CARAVAN_HTTP
${CURL}
fail-early
max-time = 2
max-filesize = 4194304
write-out = "${SEPARATOR}%{http_code}${SEPARATOR}"
$access
CARAVAN_HTTP
  ) || return 0
  set -f; IFS='${SEPARATOR}'; set -- $answer; IFS=" \t$nl"; set +f
  [ $# = $_taken ] || return 0
  _taken=0
  for _next do _taken=$((_taken + 1)); eval "_fetched$_taken=\\$_next"; done
  _queue=$_expected _taken=0
}
ask() {
  code=000 answer='it did not answer before' status=0 asked="\${2:-GET} $1"
  if [ "\${_queue%%"$nl"*}" = "$asked" ] && [ "$_queued" = "$api $access" ]; then
    eval "answer=\\$_fetched$((_taken + 1)) code=\\$_fetched$((_taken + 2))"
    answer=\${answer%"$nl"} _queue=\${_queue#*"$nl"} _taken=$((_taken + 2))
    return 0
  fi
  _queue=
  case $down in *" $api "*) return ;; esac
  answer=$($through curl -q --config - -X "\${2:-GET}" \${3+--data-binary @/dev/fd/3 -H Content-Type:application/json -H Expect:} "$api$1" <<CARAVAN_HTTP 3<<CARAVAN_BODY
${CURL}
max-time = \${seconds:-10}
max-filesize = 4194304
write-out = "\\n%{http_code} %{time_total} %{errormsg}"
$access
CARAVAN_HTTP
$3
CARAVAN_BODY
  ) || status=$?
  info=\${answer##*"$nl"} answer=\${answer%"$nl"*}
  answer=\${answer%"$nl"} took=\${info#* } took=0\${took%%.*}
  case $status in
    0) code=\${info%% *} ;;
    127) code=127 ;;
    *) answer=\${info#* * } ;;
  esac
  case $status:$code in
    7:* | 28:*) down="$down $api " ;;
    0:5*) [ $took -lt 3 ] || down="$down $api " ;;
  esac
}
report() { printf '%s %s %s\\0' "$asked" $code "$answer"; }
said() { printf %s "$answer" | tr -s '[:cntrl:]' ' ' | head -c 500; }
refused() {
  case $code in 000) set -- 'is not answered' ;; *) set -- "answers $code" ;; esac
  printf '%s %s%s %s: %s\\n' "\${asked%% *}" "$api" "\${asked#* }" "$1" "$(said)"
}
field() {
  printf %s "$answer" | grep -oE "\\"$1\\":(\\"[^\\"]*\\"|[0-9]+)" | {
    _left=\${2:-1}
    while [ $((_left -= 1)) -ge 0 ] && IFS=: read -r _ _value; do _value=\${_value#\\"}; printf '%s\\n' "\${_value%\\"}"; done
  }
}
`

export type Answer = Readonly<{
  /** The request's method and path. */
  asked: string
  status: number
  text: string
}>

/** Parses the output of all `report` calls, in order. @throws ProbeError */
export const answersIn = (type: string, output: string): readonly Answer[] => {
  const answers = output.split('\0')
  const rest = answers.pop() ?? ''
  // JSON is never shown, because it may contain tokens
  const odd = (text: string): never => unexpectedOutput(type, text.replace(/[[{].*/s, '…'))
  if (rest.trim() !== '') return odd(rest)
  return answers.map((answer) => {
    const [, asked = '', status, text = ''] = /^\s*(\S+ \S+) (\d{3}) (.*)$/s.exec(answer) ?? odd(answer)
    return { asked, status: Number(status), text }
  })
}

/** Sets the API and the credentials for later calls. With a token, the returned text is secret. */
export const accessOf = (access: HttpAccess): string => {
  const { url, ca, token, tokenFile, tokenHeader = 'Authorization' } = access
  const lines = [
    ...(ca === undefined ? [] : [`cacert = "${escaped(ca)}"`]),
    ...(token === undefined ? [] : [`header = "${tokenHeader}: ${escaped(tokenText(access, token))}"`]),
  ]
  const known = `api=${quote(url)} access=${quote(lines.join('\n'))}\n`
  if (tokenFile === undefined) return known
  return `${known}own=
{ read -r own <${quote(tokenFile)}; } 2>/dev/null || :
access="$access\${nl}header = \\"${tokenHeader}: $own\\""
`
}

/**
 * A shell script that can call an API on the host's loopback. `api PATH [METHOD [JSON]]` prints the response, or fails
 * with the reason if the status is not 2xx. `download PATH` does the same for a long or binary response.
 * Output shows `name` instead of the script, because the script may contain a token.
 * @throws DeclarationError
 */
export const withApi = (name: string, access: HttpAccess, script: string): Secret => {
  checkAccess(name, access)
  const text = `${ASK}${accessOf(access)}api() {
  ask "$@"
  case $code in 2??) printf %s "$answer" ;; *) refused >&2; return 22 ;; esac
}
download() {
  curl -q --config - "$api$1" <<CARAVAN_HTTP
${CURL}
show-error
fail
$access
CARAVAN_HTTP
}
${script}`
  return Secret.of(name, text, access.token === undefined ? [] : [access.token])
}

const tokenText = ({ tokenHeader, user }: HttpAccess, token: Secret): string => {
  const text = token.reveal()
  if (user !== undefined) return `Basic ${Buffer.from(`${user}:${text}`).toString('base64')}`
  if (!/^[\x21-\x7e]+$/.test(text)) throw declarationError(`secret ${token.name}`, 'a token is one word of ASCII')
  return tokenHeader === undefined ? `Bearer ${text}` : text
}

// Source: curl(1), "--config": quoted values support \\ and \"
const escaped = (value: string): string => value.replace(/["\\]/g, '\\$&')
