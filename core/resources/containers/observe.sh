# shellcheck shell=dash
# Each function prints the differences of one kind, as lines of a kind and a name. compose-state.ts explains them.
. ../common/newer.sh
. ./project.sh

# probe_project JOBS
# The caller defines `print_drift OUTLINE CONTAINERS` from the functions below.
probe_project() {
  local outline project containers why
  require_docker
  if ! read_project; then
    why=$(print_rejection) || exit
    printf 'rejected %s\n' "$why"
    return
  fi
  containers=$(describe_containers "$project" "$outline" "$1") || exit
  printf '%s\n' "$outline" "$containers"
  print_drift "$outline" "$containers"
}

# print_outdated CONTAINERS
# Compose itself compares configuration, images and replicas, because `config --hash` differs from the label of a
# container that shares the network of another. Source: docs.docker.com/reference/cli/docker/compose, "Use Dry Run mode"
print_outdated() {
  local events selected
  select_lines container "$1"
  [ -n "$selected" ] || return 0
  if events=$(run_compose --dry-run up --no-start --no-build --pull never 2>&1); then
    printf '%s\n' "$events" | sed -nE 's/.*Container ([^ ]+) +(Recreate|Creating|Removing) *$/outdated \1/p' || exit
  else
    printf '%s\n' "$events" | sed -n '$s/^/blocked /p' || exit
  fi
}

# print_stale CONTAINERS SERVICE INPUT…
# SERVICE is * for all that are not jobs.
print_stale() {
  local containers="$1" wanted="$2" kind name service state started
  shift 2
  while read -r kind name service state _ _ started; do
    case $kind:$state in container:created | container:exited) continue ;; container:*) ;; *) continue ;; esac
    case $wanted:$state in '*:done' | '*:working') continue ;; '*':* | "$service":*) ;; *) continue ;; esac
    if has_newer -newerct "$started" "$@"; then echo "stale $name"; fi
  done <<CARAVAN_LINES
$containers
CARAVAN_LINES
}

# print_superseded OUTLINE
# Asks the registries for the digest of each tag, and downloads nothing. Built images are in no registry.
print_superseded() {
  local selected kind service image config digest known
  select_lines built "$1"
  while read -r kind service image; do
    case $kind:$image in image:*@*) continue ;; image:*) ;; *) continue ;; esac
    case " $selected " in *" $service "*) continue ;; esac
    config=$(printf 'services: { only: { image: "%s" } }\n' "$image" |
      run_docker compose -p caravan -f - config --resolve-image-digests) || exit
    digest=${config#*@sha256:}
    known=$(run_docker image inspect -f '{{.RepoDigests}}' "$image" 2>/dev/null) || :
    case $known in *"@sha256:${digest%%[!0-9a-f]*}"*) ;; *) echo "superseded $service" ;; esac
  done <<CARAVAN_LINES
$1
CARAVAN_LINES
}
