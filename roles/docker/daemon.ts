import { type HostWithFacts, json, precondition, type Resource } from '../../core/index.ts'
import { metricsAddress } from '../monitoring/vars.ts'
import type { DockerVars } from './vars.ts'

const DAEMON = '/etc/docker/daemon.json'

/**
 * `flags` prints the unit's effective `dockerd` arguments, one per line. It expands variables from the unit's
 * environment, such as Debian's DOCKER_OPTS.
 * Source: systemd.service(5), "Command lines".
 */
const FLAGS = `set -f
shown=$(systemctl show -p EnvironmentFiles,Environment,ExecStart docker.service) || :
show() { printf '%s\\n' "$shown" | sed -n "s/^$1=//p"; }
flags() {
  files=$(show EnvironmentFiles | sed 's/ (ignore_errors=.*//')
  given=$(show Environment | xargs -rn 1 printf '%s\\n'; [ -z "$files" ] || cat $files 2>/dev/null)
  for word in $(show ExecStart | sed -n 's/.* argv\\[\\]=[^ ]* \\(.*\\) ; ignore_errors=.*/\\1/p'); do
    name=
    [ "\${word#[$]}" = "$word" ] || name=$(printf '%s\\n' "$word" | sed -n 's/^\\$[{]*\\([A-Za-z0-9_]*\\)[}]*$/\\1/p')
    if [ -z "$name" ]; then printf '%s\\n' "$word"
    else printf '%s\\n' "$given" | sed -n "s/^ *$name=//p" | tail -n 1 | tr -d "\\"'" | tr ' ' '\\n'; fi
  done
}`

/**
 * Validates the file with dockerd and the unit's flags. dockerd before 23.0 has no --validate. Without root, however,
 * it reads its whole configuration and exits before it creates anything.
 * Source: moby, cmd/dockerd/daemon.go
 */
const VALIDATE = `${FLAGS}
if dockerd --help | grep -q -e --validate; then dockerd --validate --config-file "$1" $(flags)
else
  said=$(setpriv --reuid 65534 --regid 65534 --clear-groups dockerd --config-file /dev/stdin $(flags) <"$1" 2>&1)
  case $said in
    *'needs to be started with root'*) ;;
    *) printf '%s\\n' "$said"; exit 1 ;;
  esac
fi`

/** daemon.json, with foreign keys preserved, and the checks that dockerd can start with it. */
export const daemonFile = (host: HostWithFacts, vars: DockerVars) => {
  const settings = settingsOf(host, vars)
  const config = json(DAEMON, {
    merge: settings,
    belongsTo: { 'log-opts': 'log-driver' },
    stamp: '/var/lib/caravan/docker/daemon.json',
    validate: VALIDATE,
  })
  const keys = Object.keys(settings).filter((key) => settings[key] !== null)
  return { before: notTwice(keys), config, validate: `set -- ${DAEMON}\n${VALIDATE}` }
}

const settingsOf = (host: HostWithFacts, { logMaxSize, logMaxFiles, settings }: DockerVars) => {
  const metrics = metricsAddress(host, 'docker')
  const { 'log-driver': driver = 'json-file' } = settings
  // other drivers do not support these options, and an unsupported option prevents dockerd from starting
  const rotates = driver === 'json-file' || driver === 'local'
  return {
    'live-restore': true,
    'log-driver': driver,
    ...(rotates && { 'log-opts': { 'max-size': logMaxSize, 'max-file': String(logMaxFiles) } }),
    mtu: host.facts.privateMtu ?? 1450,
    'userland-proxy': false,
    ...(metrics && { 'metrics-addr': metrics }),
    ...settings,
  } as Parameters<typeof json>[1]['merge']
}

/** dockerd does not start if a setting is both a flag and a key in its file. Some keys are the plural of the flag. */
const notTwice = (keys: readonly string[]): Resource =>
  precondition('dockerd is told nothing twice', {
    check: `${FLAGS}
given=$(flags | sed -n -E 's/^-H.*/--host/; s/^-D$/--debug/; s/^-l.*/--log-level/; s/^-s.*/--storage-driver/; s/^-b.*/--bridge/; s/^-G.*/--group/; s/^--([a-z0-9-]+).*/\\1/p')
twice=$(printf '%s\\n' "$given" | sed 'p; s/y$/ie/; s/$/s/' | grep -Fx ${keys.map((key) => `-e ${key}`).join(' ')})
[ -z "$twice" ] || { echo "dockerd has" $twice "on its command line too, and does not start with both"; exit 1; }`,
    hint: 'systemctl cat docker.service shows where, /etc/default/docker too: take it out there; or leave it to that: vars: { docker: { settings: { KEY: null } } }',
  })
