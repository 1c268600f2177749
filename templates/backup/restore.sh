# shellcheck shell=sh disable=SC2034,SC2154

# The file `restoring` in the location marks an unfinished restore, and prevents backups. Its first line has the backup's
# name, the phase (`replacing` once the cluster is partly restored) and the command's flags. See commands/backup/unfinished.ts.
read_restoring() {
  get "$cluster-restoring"
  read -r restoring phase flags <"$work/answer"
  finish="npx caravan restore $restoring ${flags:+$flags }--over $cluster"
}

# Runs a batch from stdin: { snapshot, steps, cleanup, resetsAdmin }. The batch continues if the connection ends, and
# its cleanup runs even if a step fails. Prints the rows of the last step.
run_batch() {
  cat >"$work/batch"
  take_lock
  tables=$(json '.snapshot // ""' "$work/batch")
  json '.steps[] | request(.statement)' "$work/batch" >"$work/steps"
  json '.cleanup[]? | request(.statement)' "$work/batch" >"$work/cleanup"
  connect
  attempt run_all "$work/steps"
  failed_step=$problem
  cp "$work/response" "$work/result"
  [ "$(json .resetsAdmin "$work/batch")" != true ] || reset_admin
  run_all "$work/cleanup"
  [ -z "$failed_step" ] || fail "$failed_step"
  json rows "$work/result"
}

# Consul may reject a large request. It does so before it reads it, so nothing has changed then.
# Source: Consul's release notes, 2.1.0, "limits.http_max_request_body_size"
send_to_consul() {
  ask consul /v1/snapshot -T "$work/state/consul.snap"
  case $code in
    2??) ;;
    413) fail "Consul takes no request of $(wc -c <"$work/state/consul.snap") bytes: raise limits.http_max_request_body_size, in a file of your own in /etc/consul.d on each server" ;;
    *) refused ;;
  esac
}

consul_nodes() {
  must consul /v1/catalog/nodes
  field '.[] | "\(.ID) \(.Node)"'
}

has_token() { must consul /v1/acl/token/self; }

# The snapshot may lack the current management token. The leader adds the one that it read at its start, so after a
# rotation the servers must restart first. Source: hashicorp/consul, agent/consul/leader.go, `initializeACLs`
require_token() {
  within 20 has_token || {
    echo consul.service
    exit 0
  }
}

# The snapshot has the management token of its time, which no later rotation would end. It loses its rights as in a
# rotation, because a new leader may recreate a deleted one. The descriptions are Consul's, and that of roles/consul/rotation.ts.
# shellcheck disable=SC2016
end_former_consul_tokens() {
  has_token
  current=$(field .AccessorID)
  must consul /v1/acl/tokens
  json '.[] | select(.Description | test("^(Initial Management Token|Master Token|Management, while its token is being changed)$"))
    | .AccessorID | select(. != $current)' --arg current "$current" "$work/response" >"$work/former"
  while read -r accessor; do
    must consul "/v1/acl/token/$accessor" -X PUT -d '{"Description":"Ended: it may do nothing","Policies":[]}'
  done <"$work/former"
}

# shellcheck disable=SC2016
end_former_nomad_tokens() {
  must nomad /v1/acl/token/self
  current=$(field .AccessorID)
  must nomad /v1/acl/tokens
  json '.[] | select(.Name == "Bootstrap Token") | .AccessorID | select(. != $current)' --arg current "$current" \
    "$work/response" >"$work/former"
  while read -r accessor; do must nomad "/v1/acl/token/$accessor" -X DELETE; done <"$work/former"
}

# A request can fail just after a snapshot was loaded (seen with Nomad 1.11.3). So both restores repeat their later steps.
restore_consul() {
  require_token
  consul_nodes >"$work/living"
  at_leader send_to_consul
  require_token
  insist 60 end_former_consul_tokens
  insist 60 forget_former_consul_nodes
  within 150 all_registered || fail 'the agents of Consul did not come back'
}

# The agents of rebuilt machines have new ids. The restored entries of the old machines would block their names.
forget_former_consul_nodes() {
  consul_nodes >"$work/restored"
  grep -vxFf "$work/living" "$work/restored" | json '{Node: (split(" ")[1:] | join(" "))}' -R >"$work/gone"
  while IFS= read -r node; do must consul /v1/catalog/deregister -X PUT -d "$node"; done <"$work/gone"
}

all_registered() {
  consul_nodes >"$work/restored"
  ! grep -qvxFf "$work/restored" "$work/living"
}

nomad_nodes() {
  must nomad "/v1/nodes$1"
  field '.[].ID'
}

live_allocations() {
  must nomad '/v1/allocations?namespace=*&task_states=false'
  field '.[] | select(.DesiredStatus == "run" and (.ClientStatus == "running" or .ClientStatus == "pending")) | .ID'
}

# The agents must restart afterwards, because the restored servers reject nodes that they do not know.
# Key files are also read at that start, and the other servers fetch them from this one.
restore_nomad() {
  for key in "$work/state/keystore/"*.nks.json; do
    [ ! -e "$key" ] || [ -e "$keystore/${key##*/}" ] || { mkdir -p "$keystore" && cp "$key" "$keystore/"; }
  done
  nomad_nodes '' >"$work/living"
  live_allocations >"$work/running"
  # A client reports an allocation's end only once, so it must forget that. A node that is down cannot answer.
  while read -r node; do attempt must nomad "/v1/client/gc?node_id=$node"; done <"$work/living"
  must nomad /v1/operator/snapshot -T "$work/state/nomad.snap"
  insist 60 end_former_nomad_tokens
  insist 60 forget_former_nomad_nodes
  insist 60 replace_ended_allocations
}

forget_former_nomad_nodes() {
  nomad_nodes '' >"$work/restored"
  grep -vxFf "$work/living" "$work/restored" >"$work/gone" || :
  while read -r node; do must nomad "/v1/node/$node/purge" -X POST; done <"$work/gone"
}

# The restored servers list allocations as running that have ended since. No client starts those again.
replace_ended_allocations() {
  live_allocations >"$work/restored"
  grep -vxFf "$work/running" "$work/restored" >"$work/ended" || :
  while read -r allocation; do must nomad "/v1/allocation/$allocation/stop" -X POST; done <"$work/ended"
}

is_whole() { must nomad /v1/operator/autopilot/health; }

# Waits for CrateDB after Nomad was restored. Prints the reason if it cannot come back yet.
await_crate() {
  if ! (nomad_reaches_consul); then
    echo "Nomad's token for Consul is newer than the backup"
  elif ! has_crate || { must nomad /v1/job/crate && [ "$(field .Stop)" = true ]; }; then
    echo 'the backup has no running job crate'
  else
    within 900 crate_runs || fail 'CrateDB did not come back within 15 minutes: npx caravan status shows the reason'
  fi
}

# Only restored allocations on ready nodes count, because Nomad stops the containers that it no longer knows.
crate_runs() {
  nomad_nodes '?filter=Status%20==%20%22ready%22' >"$work/living"
  must nomad /v1/job/crate
  wanted=$(field '.TaskGroups[0].Count')
  must nomad /v1/job/crate/allocations
  running=$(field 'map(select(.DesiredStatus == "run" and .ClientStatus == "running") | .NodeID) | unique[]' | grep -cxFf "$work/living")
  [ "$running" = "$wanted" ] || return 1
  via=
  sql countNodes
  [ "$(field '.rows[0][0]')" = "$wanted" ]
}

# Without a valid token Nomad cannot register services, so the nodes of CrateDB cannot find each other.
nomad_reaches_consul() {
  sed -n 's/.*token *= *"\(.*\)"/header = "X-Consul-Token: \1"/p' /etc/nomad.d/consul.hcl >"$work/consul.curl"
  own=$work
  ask consul /v1/acl/token/self
  [ "$code" = 200 ]
}
