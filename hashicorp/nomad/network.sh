# shellcheck shell=sh
. ./container.sh

# Prints which packet rules of Nomad's bridge are missing. Only a new allocation gets its rules, so they stay missing.
# Source: CNI's plugins bridge (ipMasq), portmap and firewall; hashicorp/nomad, client/allocrunner/cni/bridge.go
print_lost_rules() {
  set -- /sys/class/net/nomad/brif/*
  [ -e "$1" ] || return 0
  grep -q '^nomad[[:blank:]]' /proc/net/route || { echo 'lost bridge'; return; }
  { iptables -w 5 -t nat -S && iptables -w 5 -S FORWARD; } 2>/dev/null | awk -v allocations=$# -f lost-rules.awk
}

# Prints the lines of container-ports.awk for all containers of Nomad.
print_container_ports() {
  docker_ids=$(container_ids '{"label":["com.hashicorp.nomad.alloc_id"]}') || return
  docker_list=''
  for docker_id in $docker_ids; do docker_list=$docker_list,$docker_id; done
  # curl sends a request for each word in the braces
  [ -z "$docker_list" ] || ask_docker "/containers/{${docker_list#,}}/json" | awk -f container-ports.awk | mark_routeless
}

# Copies its input, but replaces each line `pid N` with `no route` if that process has none. A restart of the container
# that holds an allocation's network leaves only loopback. Source: hashicorp/nomad, issue 19962
mark_routeless() {
  while IFS= read -r line; do
    case $line in
      'pid '*) { if read -r _ && read -r _; then :; else echo 'no route'; fi; } 2>/dev/null <"/proc/${line#pid }/net/route" || : ;;
      *) printf '%s\n' "$line" ;;
    esac
  done
}
