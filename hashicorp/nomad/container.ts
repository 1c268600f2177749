/**
 * Defines the shell function `inside PROGRAM …`. It runs a host program in the network of a Nomad task's first local
 * container, so loopback is the container's. It returns 3 without a container. `$task_pid` is the container's process.
 * `task` must be a plain name.
 *
 * Any job may have a task with this name. A script that sends the container a secret must set `$allocations` to its own
 * job's allocations, as `id|id`. Nomad names a container TASK-ALLOCATION, and no job can change that.
 * Source: hashicorp/nomad, drivers/docker/driver.go; nsenter(1)
 */
export const insideTask = (task: string): string => `
[ -n "\${allocations+x}" ] || allocations='[0-9a-f-]{36}'
task=$(timeout 10 docker ps -q --filter "name=^/?${task}-($allocations)$" | head -n 1) || :
task_pid=
[ -z "$task" ] || task_pid=$(timeout 10 docker inspect -f '{{.State.Pid}}' "$task") || :
inside() {
  [ "\${task_pid:-0}" -gt 0 ] || return 3
  nsenter -t "$task_pid" -n -- "$@"
}`
