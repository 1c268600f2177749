import { command, http, onOne, type Resource, Secret, type Secrets, withApi } from '../../core/index.ts'
import { asManager } from './api.ts'
import { DATA } from './files.ts'

/** Gossip, as Nomad reports it: how many of its servers have a key. */
type Keyring = Readonly<{ Keys: Readonly<Record<string, number | undefined>>; NumNodes: number }>

/**
 * While the gossip key is being changed: all servers have both keys, send by the one in use, and at last forget the other.
 * No API reports the key that a server sends with. It is the first in its file. `servers`: how many there must be.
 * Source: hashicorp/nomad, command/agent/agent_endpoint.go; hashicorp/serf, serf/keymanager.go
 */
export const gossipKeys = (secrets: Secrets, servers: number): readonly Resource[] => {
  const other = secrets.other('nomad-gossip-key')
  if (other === undefined) return []
  const everywhere = (name: string, method: 'install' | 'remove', holds: (keyring: Keyring, key: string) => boolean) =>
    http(`all ${servers} servers of nomad ${name}`, {
      ...asManager(secrets),
      observe: '/v1/agent/keyring/list',
      want: (all: unknown) => (all as Keyring).NumNodes >= servers && holds(all as Keyring, other.secret.reveal()),
      apply: { method: 'PUT', path: `/v1/agent/keyring/${method}`, body: { Key: other.secret } },
    })
  if (other.ended)
    return onOne(everywhere('have forgotten the gossip key before', 'remove', ({ Keys }, key) => !Keys[key]))
  const inUse = secrets.value('nomad-gossip-key')
  const first = `[ "$(grep -oE '[A-Za-z0-9+/]{20,}={0,2}' ${DATA}/server/serf.keyring | head -n 1)" = '${inUse.reveal()}' ]`
  return [
    ...onOne(everywhere('know both gossip keys', 'install', ({ Keys, NumNodes }, key) => Keys[key] === NumNodes)),
    command('nomad sends by the gossip key in use', {
      unless: Secret.of('whether it does', first, [inUse]),
      run: withApi(
        'a change of its key',
        asManager(secrets),
        `api /v1/agent/keyring/use PUT '${JSON.stringify({ Key: inUse.reveal() })}'`,
      ),
      within: '30s',
    }),
  ]
}

/**
 * While the management token is being changed: the other value may do everything, too, and at last nothing. Nomad takes a
 * token that we made only when it is bootstrapped, and again only where its leader finds the number of the last time in a
 * file; so each server writes it, and removes it at once.
 * Source: Nomad's documentation, "Reset the ACL system"; hashicorp/nomad, nomad/acl_endpoint.go, Bootstrap
 */
export const managementTokens = (secrets: Secrets): readonly Resource[] => {
  const other = secrets.other('nomad-management-token')
  if (other === undefined) return []
  const asOther = { ...asManager(secrets), token: other.secret }
  const script = (name: string, text: string) => withApi(name, asOther, text)
  if (other.ended)
    return onOne(
      command('nomad knows no former management token', {
        unless: script('whether it is refused', `${ASK_SELF}exit 1`),
        run: script('the end of the token', `${ASK_SELF}api "/v1/acl/token/$(field AccessorID)" DELETE`),
        within: '30s',
      }),
    )
  return [
    command('nomad takes the other management token, too', {
      unless: script('whether it does', 'api /v1/acl/token/self'),
      run: script('another bootstrap', bootstrapAgain(other.secret)),
      within: '60s',
    }),
  ]
}

// As with the role's bootstrap: one that Nomad does not know is refused, or not found.
const ASK_SELF = 'ask /v1/acl/token/self\ncase $code in 403 | 404) exit 0 ;; esac\n'

const bootstrapAgain = (token: Secret): string => `reset=${DATA}/server/acl-bootstrap-reset
trap 'rm -f $reset' EXIT
for try in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do
  ask /v1/acl/token/self
  [ "$code" != 200 ] || exit 0
  ask /v1/acl/bootstrap POST '${JSON.stringify({ BootstrapSecret: token.reveal() })}'
  index=$(said | sed -nE 's/.*reset index: ([0-9]+)\\).*/\\1/p')
  [ -z "$index" ] || (umask 077; echo "$index" >$reset)
  sleep 1
done
refused
exit 1`

/** Where the agent of Consul keeps what was registered with it, and by which token. */
const REGISTERED = '/opt/consul/services /opt/consul/checks'

/**
 * While the token by which Nomad speaks to Consul is being changed: Consul's agent keeps syncing each service with the
 * token that registered it, and Nomad registers none again for that. So the agent's own files get the token in use, which
 * it reads on a reload. The mark stays where a run was cut off in between.
 * Source: hashicorp/consul, agent/agent.go, reloadConfigInternal; hashicorp/nomad, command/agent/consul/service_client.go
 */
export const registeredByToken = (secrets: Secrets, name: 'consul-nomad-server-token' | 'consul-nomad-token') => {
  const other = secrets.other(name)
  if (other === undefined || other.ended) return []
  const [from, to] = [other.secret, secrets.value(name)]
  const mark = '/var/lib/caravan/consul-services-by-another-token'
  return [
    command('consul tells of services by the token in use', {
      unless: Secret.of(
        'whether it does',
        `[ ! -e ${mark} ] && ! grep -rqsF -f - ${REGISTERED} <<'END'\n${from.reveal()}\nEND`,
        [from],
      ),
      run: Secret.of(
        'the other token in its files',
        `mkdir -p /var/lib/caravan && : >${mark} || exit
files=$(grep -rlsF -f - ${REGISTERED} <<'END'
${from.reveal()}
END
)
[ -z "$files" ] || sed -i -f - $files <<'END' || exit
s/${from.reveal()}/${to.reveal()}/g
END
systemctl kill -s HUP --kill-who=main consul.service && rm -f ${mark}`,
        [from, to],
      ),
      within: '60s',
    }),
  ]
}
